// The list of the cluster's problems, as one node knows it (docs/internals/problems.md).
//
// Each node tracks its own problems and gossips them, so the list needs no quorum and waits for no
// node. All nodes log its changes. Only the *reporter* writes them to the journal and publishes
// them: that is the longest-running node among those that can store and publish.
//
// A node without a lease may be the one that is cut off, so it is *in doubt* until kHandOverMs
// after the lease has returned. It reports the changes of that time only if no other node has kept
// its lease.
//
// One for each process; a pure core. Bound: a node gossips kReportBytes of problems, errors first.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "mqtt/access/auth/creations.h"
#include "mqtt/operations/problems/device_certificates.h"
#include "mqtt/operations/problems/readings.h"
#include "mqtt/operations/problems/refutations.h"

namespace skald::problem {

class Watch {
 public:
  static constexpr std::size_t kReportBytes = 32 << 10;
  /// A report is gossiped whole, so it changes at this pace, unless it has another kind.
  static constexpr std::size_t kBytesPerMs = 1;
  /// A report whose problems stay the same is gossiped this often, with their new details.
  static constexpr std::uint64_t kRefreshMs = 10'000;
  /// A new reporter repeats the changes of this time, which its predecessor may have missed.
  static constexpr std::uint64_t kHandOverMs = 10'000;
  static constexpr std::uint64_t kErasesMs = 4000;
  /// This many messages wait while the node cannot publish; older ones are dropped.
  static constexpr std::size_t kUnsentMax = 1024;

  struct Ready {
    std::vector<Change> changes;        ///< for the log
    std::vector<Change> reported;       ///< for the journal
    std::vector<Change> messages;       ///< to publish now
    std::vector<std::string> reloaded;  ///< the keys whose values have changed on this node
  };

  Watch(NodeId self, std::string name, std::uint64_t started_ms)
      : self_(self), name_(std::move(name)), started_ms_(started_ms) {}

  /// Takes the symptoms of a loop, a store or the cluster, for the next look().
  void add(std::vector<Symptom> symptoms);
  /// Takes the certificates with which clients have logged in at a loop.
  void add(std::vector<auth::ShownCertificate> certificates);
  DeviceCertificates& devices() { return devices_; }
  /// Call it once a second.
  Ready look(Readings now);
  /// True if this text of a tenant's problem quotes an erased name.
  using IsErased = std::function<bool(const std::string& tenant, std::string_view text)>;
  /// Replaces the details of such problems in all its copies. It goes on for kErasesMs, because
  /// symptoms and reports are under way.
  void erase_details(IsErased is_erased);
  /// Exchanges reports through a cluster::Cluster.
  void gossip_with(auto& cluster) {
    for (std::size_t i = 0; i < kEntries; ++i) {
      cluster.gossip().set(kKeys[i], own_[i]);
      hear(static_cast<Entry>(i), cluster.states().live_entries(kKeys[i]));
    }
  }

  std::uint64_t started_ms() const { return started_ms_; }
  /// By Problem::rank().
  const std::vector<Problem>& problems() const { return problems_; }
  /// The number of problems that other nodes have left out of their reports.
  std::uint64_t left_out() const;
  const DeviceCertificates& devices() const { return devices_; }
  bool has_other_settings(NodeId node) const;
  std::size_t nodes_with_other_settings() const;
  std::uint64_t messages_dropped() const { return messages_dropped_; }

 private:
  enum Entry : std::uint8_t { kProblems, kClients, kSettings, kRefuted, kDevices, kEntries };
  static constexpr std::array<std::string_view, kEntries> kKeys = {
      "watch.problems", "watch.clients", "watch.settings", "watch.refuted", "watch.devices"};

  struct Report {
    std::string name{};
    std::uint64_t started_ms = 0;  // 0: the node has not told yet
    bool is_sound = false;
    std::uint64_t leased_ms = 0;  // since when it has had its lease; 0: it has none
    std::uint64_t left_out = 0;
    std::vector<Problem> problems{};

    void fields(auto& f);
  };
  struct Other {
    std::array<std::string, kEntries> entries;
    Report report;
    std::vector<std::string> differing;  // keys of settings
  };

  /// Those of all nodes, beginning with its own.
  std::vector<std::string_view> entries(Entry entry) const;
  void compare(Other& other) const;
  void hear(Entry entry, const std::map<NodeId, std::string_view>& values);
  std::vector<std::string> take_settings(const Digests& digests);
  void follow_clock(Time now);
  void forget_ended_tenants(const records::Table& records);
  void apply_erasure(const IsErased& is_erased);
  void add_shared_symptoms(const Readings& now, Symptoms& to);
  void tell(std::vector<Problem> own, const Readings& now);
  std::vector<Change> merge(const std::vector<Problem>& own, const Readings& now);
  bool is_reporter() const;
  bool stays_in_doubt(const Readings& now);
  void report(Ready& ready, const Readings& now);

  const NodeId self_;
  const std::string name_;
  const std::uint64_t started_ms_;
  std::vector<Symptom> symptoms_;
  std::multimap<std::uint64_t, IsErased> erasures_;  // by the steady time at which they end
  Readings before_;
  auth::CreationWatch creations_;
  Tracker tracker_;
  Fleets fleets_;
  DeviceCertificates devices_;
  Refutations refutations_;
  std::array<std::string, kEntries> own_;
  Report told_;
  std::uint64_t told_ms_ = 0;
  std::uint64_t clock_set_until_ms_ = 0;  // until then, reports may have times from before a step
  std::uint64_t leased_ms_ = 0;           // see Report
  std::uint64_t doubted_ms_ = 0;          // the wall time at which its doubt began, or 0
  std::uint64_t unleased_ms_ = 0;         // the steady time at which it last had no lease
  std::map<NodeId, Other> others_;        // those that are not dead
  std::vector<Problem> problems_;
  std::deque<std::pair<std::uint64_t, Change>> unreported_;  // of the last kHandOverMs
  std::set<Key> reported_;                                   // it owes their ends, whoever reports
  std::deque<Change> unsent_;
  std::uint64_t messages_dropped_ = 0;
};

}  // namespace skald::problem
