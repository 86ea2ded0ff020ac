// Scripted cases of replicas that discard their data, because a snapshot does not fit beside it
// (range::StoreHost::discard()).
#include "tests/sim/cases/cases.h"
#include "tests/sim/cases/scripted_stores.h"

namespace skald::sim {
namespace {

/// Three stores, of which `late` lacks the log that it would need to catch up.
struct LateFollower : ScriptedStores {
  LateFollower() : ScriptedStores(3, 3) {}

  void fall_behind(const std::string& key = "k50") {
    for (int i = 0; i < 12; ++i) must_write(key);
    run(kSecond);  // the older log entries are truncated
  }
  bool has_data(RangeId range = kFirstRange) {
    const range::Range* there = replica(late, range);
    return there == nullptr || there->initialised();
  }
  void await_discard(RangeId range = kFirstRange) {
    node(late).set_full(true);
    if (!run_until([&] { return !has_data(range); }))
      checks().report("P9", "a replica keeps its outdated data");
  }
  void discard() {
    isolate(late);
    fall_behind();
    heal();
    await_discard();
  }
  /// Forges a message about the first range, whose replicas have the ids of their stores.
  void tell(Machine from, Machine to, raft::Term term, raft::Body body,
            std::uint64_t conf_ver = 1) {
    range::Packet packet{range::StoreId{from}, range::StoreId{to}, true, {}};
    packet.bodies.emplace_back(range::RaftMessage{
        kFirstRange, conf_ver, {ReplicaId{from}, ReplicaId{to}, term, std::move(body)}});
    node(to).receive(packet);
    run(10 * kMillisecond);
  }

  const Machine first = leads(kFirstRange);
  const Machine late = first == 3 ? 2 : 3;
  const Machine other = 6 - first - late;
};

}  // namespace

SKALD_STORES_CASE(crash_at_every_step_of_a_discard) {
  for (std::uint64_t after = 0;; ++after) {
    LateFollower stores;
    stores.isolate(stores.late);
    stores.fall_behind();
    stores.heal();
    stores.node(stores.late).set_full(true);
    stores.run_until([&] { return stores.node(stores.late).host().counters().discarded > 0; });
    for (std::uint64_t event = 0; event < after; ++event) stores.step();
    const bool is_over = !stores.node(stores.late).data().flushed(kFirstRange) && after > 40;
    stores.crash(stores.late);
    stores.restart(stores.late);
    stores.await_discard();
    if (Violation found = stores.finish(); !found.none() || is_over) return found;
    if (after > 1000) return {"sanity", "the old data stays"};
  }
}

/// The leader dies, so the range needs the replica's vote, and then its acks.
SKALD_MQTT_CASE(a_replica_without_data_votes_only_for_a_complete_log, 48) {
  LateFollower stores;
  stores.discard();
  stores.crash(stores.late);
  stores.restart(stores.late);
  stores.crash(stores.first);
  const raft::Raft& raft = stores.replica(stores.late, kFirstRange)->raft();
  const raft::Term term = raft.term() + 1;
  const raft::VoteRequest shorter{
      .forced = true, .last_index = raft.last_index() - 1, .last_term = raft.log().last_term()};
  stores.tell(stores.first, stores.late, term, shorter);
  if (raft.term() != term || raft.vote()) return {"leader completeness", "a vote for a short log"};
  stores.run(5 * kSecond);
  stores.node(stores.late).set_full(false);
  stores.must_write("k50");
  stores.restart(stores.first);
  return stores.finish();
}

/// The leader sends a snapshot because the follower's acks are delayed. When they arrive,
/// the leader's log would be enough for that follower, had it kept its own.
SKALD_MQTT_CASE(a_late_ack_of_a_replica_without_data, 49) {
  LateFollower stores;
  stores.isolate(stores.late);
  stores.fall_behind();
  const raft::Raft& leader = stores.replica(stores.first, kFirstRange)->raft();
  const raft::Index base = leader.log().first_index() - 1;
  for (const auto& [machine, node] : stores.nodes()) node->hold_flush(true);
  for (int i = 0; i < 3; ++i) stores.must_write("k50");
  stores.heal();
  stores.await_discard();
  stores.tell(stores.late, stores.first, leader.term(), raft::AppendResponse{.index = base});
  stores.run(3 * kSecond);
  stores.node(stores.late).set_full(false);
  if (!stores.run_until([&] { return stores.has_data(); }, 10 * kSecond))
    return {"liveness", "the leader sends no snapshot"};
  return stores.finish();
}

/// The leader dies, and the other follower forgets in a crash that the snapshot's last
/// entry is committed.
SKALD_MQTT_CASE(a_new_leader_lacks_the_commit_of_a_discard, 50) {
  LateFollower stores;
  stores.isolate(stores.late);
  stores.fall_behind();
  stores.node(stores.other).hold_flush(true);
  stores.must_write("k50");
  stores.heal();
  stores.await_discard();
  stores.crash(stores.first);
  stores.crash(stores.other);
  stores.restart(stores.other);
  if (stores.replica(stores.other, kFirstRange)->raft().commit() >=
      stores.replica(stores.late, kFirstRange)->raft().commit())
    return {"sanity", "the follower knows of the commit"};
  stores.node(stores.late).set_full(false);
  stores.must_write("k50");
  return stores.finish();
}

/// A replica ignores the other side of a forced recovery, with or without its data.
SKALD_MQTT_CASE(a_replica_without_data_keeps_its_generation) {
  LateFollower stores;
  stores.discard();
  for (const bool restarts : {false, true}) {
    if (restarts) stores.crash(stores.late);
    stores.restart(stores.late);
    const raft::Raft& raft = stores.replica(stores.late, kFirstRange)->raft();
    const raft::Term term = raft.term() + 100;
    stores.tell(stores.first, stores.late, term, raft::Heartbeat{},
                std::uint64_t{1} << range::kGenerationShift);
    if (raft.term() == term) return {"one leader a term", "it follows another generation"};
  }
  return stores.finish();
}

/// The head of a snapshot arrives again, after the replica has acked later entries.
SKALD_MQTT_CASE(a_late_snapshot_discards_nothing, 138) {
  LateFollower stores;
  stores.isolate(stores.late);
  stores.fall_behind();
  range::Packet head;
  stores.on_delivery = [&head](const range::Packet& packet) {
    const auto* chunk = std::get_if<range::SnapshotChunk>(&packet.bodies.front());
    if (chunk != nullptr && chunk->number == 0) head = packet;
  };
  stores.heal();
  stores.run(3 * kSecond);
  stores.on_delivery = nullptr;
  if (head.bodies.empty()) return {"sanity", "no snapshot was sent"};
  for (const auto& [machine, node] : stores.nodes()) node->hold_flush(true);
  stores.isolate(stores.other);
  stores.must_write("k50");
  stores.node(stores.late).set_full(true);
  stores.deliver(head);
  stores.run(kSecond);
  if (!stores.has_data()) return {"committed never lost", "only the leader has an acked entry"};
  return stores.finish();
}

/// The child gets a snapshot and discards it, before its parent applies the split.
SKALD_MQTT_CASE(a_late_split_spares_a_child_without_data, 139) {
  constexpr RangeId kChild{2};
  LateFollower stores;
  stores.node(stores.late).hold_apply(true);
  stores.must_manage(kFirstRange, range::SplitAt{"k50", kChild});
  stores.run_until([&] { return stores.node(stores.late).counters().snapshots > 0; });
  stores.run(kSecond);
  stores.block(stores.late, kChild);
  stores.fall_behind("k70");
  stores.let_through(stores.late, kChild);
  stores.await_discard(kChild);
  stores.node(stores.late).hold_apply(false);
  stores.run(kSecond);
  if (stores.has_data(kChild)) return {"committed never lost", "the child begins at index 1 again"};
  return stores.finish();
}

}  // namespace skald::sim
