// A few healthy stores under virtual time. A test advances them step by step, and cuts off, delays
// or crashes them. The checkers of the store world run after every event.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "kv/route/router.h"
#include "tests/sim/engine/history.h"
#include "tests/sim/stores/store_checks.h"
#include "tests/sim/stores/store_node.h"

namespace skald::sim {

inline constexpr RangeId kFirstRange{1};

class ScriptedStores : private StoreObserver {
 public:
  /// Starts idle stores, with the first range on stores 1 to `voters`. Log entries are discarded
  /// once they are flushed, so a lagging replica soon needs a snapshot.
  explicit ScriptedStores(std::uint32_t stores, std::uint32_t voters, bool serve_leases = false);

  // Functions that advance time. Each stops at the first violation.

  /// Runs one event. Returns false if a checker has found a violation.
  bool step();
  void run(Micros duration);
  /// Runs events until `done` returns true. Returns false if that does not happen within `limit`.
  bool run_until(const std::function<bool()>& done, Micros limit = 60 * kSecond);

  // Actions.

  /// Starts a write through the router, and returns its number for acked().
  std::uint64_t write(const std::string& key);
  bool acked(std::uint64_t op) const { return acked_.contains(op); }
  /// Writes `key` and waits for the ack. Reports a liveness violation if no ack comes.
  void must_write(const std::string& key);
  /// Sends a management request to `range`, and repeats it until the leader reports success.
  /// Reports a liveness violation after 50 attempts.
  void must_manage(RangeId range, decltype(range::ManageRequest::body) body);
  void ask_manage(RangeId range, decltype(range::ManageRequest::body) body);
  /// Cuts the links between `machine` and all other stores, in both directions.
  void isolate(Machine machine);
  void heal();
  /// Messages about `range` do not reach `machine` until let_through().
  void block(Machine machine, RangeId range) { blocked_.insert({machine, range}); }
  void block_snapshots(Machine machine, RangeId range) { no_snapshots_.insert({machine, range}); }
  void let_through(Machine machine, RangeId range);
  void crash(Machine machine);
  void restart(Machine machine);
  /// Observes each arriving packet; deliver() can replay one.
  std::function<void(const range::Packet&)> on_delivery;
  void deliver(const range::Packet& packet) { on_packet(packet); }
  /// Reads `key` from the replica of `range` on `machine`, and records the result for the
  /// linearizability check.
  void read_at(Machine machine, RangeId range, const std::string& key);
  /// Ends all faults, and checks that the stores come to rest.
  Violation finish();

  StoreNode& node(Machine machine) { return *nodes_.at(machine); }
  range::Range* replica(Machine machine, RangeId range);
  /// Whether the replica may serve now, by its store's own clock.
  bool may_serve(Machine machine, RangeId range);
  StoreNode* leader(RangeId range);
  Machine leads(RangeId range);
  const StoreChecks::Nodes& nodes() const { return nodes_; }
  StoreChecks& checks() { return checks_; }
  Micros now() const { return scheduler_.now(); }
  bool clean() const { return checks_.violation().none(); }

 private:
  void on_ready(StoreNode& node, const range::HostReady& ready) override {
    checks_.on_ready(node, ready);
  }
  void on_durable(StoreNode& node, const store::WriteSet& set) override {
    checks_.on_durable(node, set);
  }
  void on_applied(StoreNode& node, RangeId range) override { checks_.on_applied(node, range); }
  void on_served(StoreNode& node) override { checks_.on_served(node); }
  void on_reply(StoreNode& node, const range::RangeReady::Answer& answer) override;
  void on_packet(const range::Packet& packet) override;
  void on_broken(StoreNode& node, const std::string& why) override;
  void on_failed(StoreNode& node) override { on_broken(node, "the data engine failed"); }

  void schedule_client();
  void pump();

  struct Read {
    RangeId range;
    std::string key;
    Micros asked = 0;
  };

  StoreOptions options_;
  Scheduler scheduler_;
  Trace trace_;
  Random random_;
  Network network_;
  StoreChecks::Nodes nodes_;
  StoreChecks checks_;
  route::Router router_;
  History history_;
  std::uint64_t next_op_ = 1;
  std::uint64_t next_id_ = 1;
  std::set<std::uint64_t> acked_;
  std::map<std::uint64_t, Read> reads_;
  std::map<std::uint64_t, range::Outcome> managed_;
  std::set<std::pair<Machine, RangeId>> blocked_;
  std::set<std::pair<Machine, RangeId>> no_snapshots_;
};

/// Returns a membership change that makes exactly these stores the voters of a range.
inline range::ChangeReplicas voters(std::initializer_list<std::uint64_t> stores) {
  range::ChangeReplicas change;
  for (const std::uint64_t store : stores) change.voters.insert(range::StoreId{store});
  return change;
}

}  // namespace skald::sim
