// Brings the edits of this node's file into the cluster, and gives each sink and bridge its queues
// and routes (docs/internals/set-up.md).
//
// A part of the loop's broker. Only the first loop writes. It compares the file with the cluster
// whenever one of them has changed, and every write is a compare-and-set, so a failed one is simply
// computed again.
#pragma once

#include <set>
#include <utility>

#include "mqtt/access/auth/owner_listing.h"
#include "mqtt/broker/definitions/bridge_sessions.h"
#include "mqtt/broker/definitions/declared_states.h"
#include "mqtt/setup/edits.h"

namespace skald::broker {

class FileEdits {
 public:
  FileEdits(LoopState& loop, DeclaredQueues& queues, DeclaredStreams& streams,
            BridgeSessions& bridges)
      : loop_(loop),
        states_(loop, queues, streams, [this] { is_due_ = true; }),
        bridges_(bridges) {}

  /// Call this at startup and after a reload.
  void set(setup::FileRef file);
  void tick();
  /// Call this at the end of a round. Returns true if it has worked.
  bool go_on() { return is_due_ && (look(), true); }
  bool is_due() const { return is_due_; }
  /// The answer to Ready::records.
  void on_stored(bool is_stored);
  /// True at startup while the file's edits are under way, so that no publish misses a new queue
  /// or bridge.
  bool holds_clients();
  /// The edits that have taken effect, for the journal. Call it for each Ready::file_outcome.
  setup::Edits take_edits() { return std::exchange(edits_, {}); }

 private:
  /// The result of one comparison.
  struct Pass {
    setup::FileOutcome outcome;
    records::Changes changes{};
    bool waits = false;
    bool retries = false;  // a write that was refused
  };

  const records::Table& table() const { return *loop_.authority.directory().records(); }
  setup::Author author() const;
  bool is_pending(const setup::Id& id, const setup::Definition& said);
  void look();
  void merge(const setup::Id& id, const setup::State& said, Pass& pass);
  void declare_queues_of_sinks(Pass& pass);
  void await(const setup::Id& id, Pass& pass);
  void list_names(Pass& pass);
  bool has_listed_owners(bool forgets);

  LoopState& loop_;
  DeclaredStates states_;
  BridgeSessions& bridges_;
  setup::FileRef file_;
  std::vector<setup::Step> storing_;  // the steps of Ready::records
  setup::Edits edits_;
  auth::OwnerListing owners_;
  bool forgets_owners_ = false;  // its pass drops the listings of former members
  std::set<setup::Id> skipped_;  // whose edits in this file have conflicted
  std::uint64_t revision_ = 0;   // of the records at the last comparison
  std::uint64_t version_ = 0;    // likewise
  std::uint32_t level_ = 0;      // of the cluster at the last comparison
  std::set<NodeId> members_;
  std::optional<mqtt::TimeMs> forget_ms_;  // when the files of former members are forgotten
  mqtt::TimeMs looked_ms_ = 0;
  mqtt::TimeMs started_ms_ = 0;
  bool is_due_ = false;
  bool is_new_ = false;  // the file has had no outcome yet
  bool waits_ = false;   // the last comparison has left work
  bool is_storing_ = false;
  bool is_starting_ = true;
};

}  // namespace skald::broker
