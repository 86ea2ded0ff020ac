// One bulk deletion, and its steps (docs/internals/inboxes.md, "Bulk deletion").
//
// A Cleanup travels between the stores of one node in Ready::cleanups, and only the store that has
// it may touch it. The dist store (cleanups.h) sends it out for each step, which is one bounded
// command or read, and gets it back whether or not the step has succeeded.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "mqtt/state/inbox/types.h"
#include "mqtt/state/retain/types.h"

namespace skald::stores {

class Service;

/// The things to delete.
struct CleanupOrder {
  inbox::Selection selection{};
  /// If set, only the tenant's retained messages that match are deleted, and no sessions.
  std::string filter{};
  std::uint32_t older_s = 0;  ///< the least age of a retained message
  bool dry_run = false;
  /// If present, this is erased within the tenant, and the other conditions do not count.
  std::optional<inbox::ErasureTarget> erasure{};

  bool operator==(const CleanupOrder&) const = default;
};

/// The things deleted so far, or found by a dry run. A step whose reply was lost is missing.
struct CleanupCounts {
  std::uint64_t sessions = 0;
  std::uint64_t queues = 0;
  std::uint64_t messages = 0;  ///< in these sessions and queues
  std::uint64_t retained = 0;
  bool more = false;  ///< the deletion is not complete
  // Only for an erasure:
  std::uint64_t stream_messages = 0;
  std::uint64_t receipts = 0;
  std::uint64_t hits = 0;  ///< inbox::SearchAnswer::hits of the last round, with retained messages
  std::set<std::string> unsearched{};  ///< in words, for the operator; only the first few
  bool skips_rewrite = false;
  std::uint64_t rewrite_in_s = 0;  ///< the time until the nodes begin to rewrite their files
};

struct Cleanup {
  /// All that holds a tenant's or a device's data, in the order of stages_of().
  enum class Stage : std::uint8_t {
    // In the inbox store:
    queues,    ///< whole queues and streams, and receipts
    messages,  ///< single ones, in all kinds of records (erasure_search.h)
    sessions,
    // In the retain store:
    list_retained,   ///< takes a snapshot of the tenant's retained messages
    clear_retained,  ///< deletes those of the snapshot
    /// In the inbox store again. It comes late, so that a repeated erasure lists the same clients.
    end_clients,
    journal,  ///< the entries of problems that quote the target
    files,    ///< in the dist store, after the last round: orders all nodes to rewrite them
  };
  struct Retained;
  /// A stamp for each inbox range, by the range's first key. Later commands of that range, and of
  /// ranges split from it, have greater ones.
  using Stamps = std::map<std::string, std::uint64_t>;

  CleanupOrder order;
  std::deque<Stage> stages{};  ///< those that are left
  CleanupCounts counts{};
  std::string erased_topics{};   ///< for records::erased_topics_key()
  bool may_have_erased = false;  ///< a step of an erasure has found something, or has failed
  bool has_failed = false;       ///< the last step must be repeated
  bool is_busy = false;          ///< the last step's range asks for a pause
  bool is_unsettled = false;     ///< a range still has intents of the tenant

  Stamps born_before{{"", 0}};  ///< younger sessions and queues are only counted
  /// The stamp of the last step in each range. They become `born_before` of the next round.
  Stamps stamps{};
  std::string range_key{};  ///< a key of the inbox range that is next
  inbox::Clean::Cursor after{};
  std::shared_ptr<Retained> retained{};  ///< the snapshot; null if there is no message
};
using CleanupRef = std::shared_ptr<Cleanup>;

/// The stages of one round, at this level of the cluster.
std::deque<Cleanup::Stage> stages_of(const CleanupOrder& order, std::uint32_t level);

/// Takes one step. Requires: `service` is the store of the first of the stages.
void step_cleanup(Service& service, const CleanupRef& cleanup);

}  // namespace skald::stores
