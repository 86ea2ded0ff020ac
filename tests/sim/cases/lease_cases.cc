// Cases about serve leases (kv/range/serve_lease.h). Some test only the holder and the granter with
// their clocks; others use whole stores.
#include "kv/range/serve_lease.h"
#include "kv/timing.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/cases/scripted_stores.h"

namespace skald::sim {
namespace {

using range::LeaseGranter;
using range::LeaseHolder;
using timing::kServeLeaseUs;

constexpr ReplicaId kReplica{1};
constexpr ReplicaId kOther{2};

Violation stale(const char* what) { return {"no stale match", what}; }

/// Asks `granter` to renew the lease of `holder`, without any network delay. Returns true if the
/// holder may serve afterwards.
bool renew(LeaseHolder& holder, LeaseGranter& granter, ReplicaId who, Micros anchor, Micros now) {
  const LeaseHolder::Report report = holder.report(now);
  const std::uint64_t duration = granter.on_report(who, report, anchor, now);
  holder.granted(report.number, duration);
  return holder.may_serve(now);
}

}  // namespace

/// The leader is paused. Another is elected and answers a command. The old leader wakes up,
/// believes that it still leads, and grants leases based on its last acked heartbeat round. These
/// leases must not let a replica serve stale data.
SKALD_STORES_CASE(serve_lease_after_a_paused_leader) {
  LeaseHolder replica;
  replica.published(10);
  LeaseGranter old_leader(0, 10);
  const Micros anchor = 5 * kSecond;  // time of the old leader's last acked heartbeat round
  if (!renew(replica, old_leader, kReplica, anchor, anchor + kMillisecond)) {
    return {"liveness", "no lease from a healthy leader"};
  }
  // The old leader is now paused. The new leader is elected as early as possible, and assumes that
  // every replica still holds a lease.
  const Micros elected = anchor + 500 * kMillisecond;
  LeaseGranter new_leader(elected, 11);
  if (new_leader.may_reply(12, elected + kMillisecond) &&
      replica.may_serve(elected + kMillisecond)) {
    return stale("a new leader answers while an old grant runs");
  }
  // The old leader wakes up and grants another lease, counted from its last acked heartbeat round
  // (`anchor`).
  const Micros awake = anchor + 900 * kMillisecond;
  renew(replica, old_leader, kReplica, anchor, awake);
  for (Micros now = awake; now < elected + 3 * kSecond; now += 10 * kMillisecond) {
    if (new_leader.may_reply(12, now) && replica.may_serve(now) && replica.visible() < 12) {
      return stale("served behind a reply, by the grace of a deposed leader");
    }
  }
  if (!new_leader.may_reply(12, elected + 2 * kSecond)) return {"liveness", "no reply ever leaves"};
  // Much later the old leader still believes that it leads, but its last acked heartbeat round is
  // too old to grant a lease.
  if (renew(replica, old_leader, kReplica, anchor, anchor + 3 * kSecond)) {
    return stale("a grant from an anchor that is too old");
  }
  return {};
}

/// A replica that holds a serve lease is cut off. The leader must delay its replies until that
/// lease has expired, allowing for a slow clock on the replica. The replica gets no new lease until
/// it has caught up.
SKALD_STORES_CASE(serve_lease_after_a_cut_off_replica) {
  LeaseHolder near;
  LeaseHolder cut_off;
  near.published(10);
  cut_off.published(10);
  LeaseGranter leader(0, 10);
  const Micros start = 5 * kSecond;
  renew(near, leader, kReplica, start, start);
  renew(cut_off, leader, kOther, start, start);
  // The time at which entry 11 commits. The replica `cut_off` never gets this entry.
  const Micros committed = start + 100 * kMillisecond;
  near.published(11);
  renew(near, leader, kReplica, committed, committed);
  Micros left = 0;
  for (Micros now = committed; now < start + 5 * kSecond && left == 0; now += kMillisecond) {
    if (now % (200 * kMillisecond) == 0) renew(near, leader, kReplica, now, now);
    if (leader.may_reply(11, now)) left = now;
  }
  if (left == 0) return {"liveness", "the reply never leaves"};
  // The replica's clock runs 1 % slow, so it is the last to see its grant expire.
  const Micros by_its_clock = start + (left - start) * 99 / 100;
  if (cut_off.may_serve(by_its_clock)) return stale("the cut-off replica still serves");
  if (left < start + kServeLeaseUs) return stale("the reply did not wait for the grant");
  if (renew(cut_off, leader, kOther, left, left)) return stale("a grant to one that is behind");
  cut_off.published(11);
  if (!renew(cut_off, leader, kOther, left + kMillisecond, left + kMillisecond)) {
    return {"liveness", "no grant to one that has caught up"};
  }
  return {};
}

/// Like serve_lease_after_a_paused_leader(), but with whole stores. The new leader must not answer
/// a command until the paused leader's serve lease has expired by that store's own clock. After
/// waking, the old leader may serve only once it has applied the command.
SKALD_STORES_CASE(paused_leader_beside_its_successor) {
  ScriptedStores stores(3, 3, true);
  const Machine old = stores.leads(kFirstRange);
  stores.run(2 * kSecond);
  if (!stores.may_serve(old, kFirstRange)) return {"liveness", "a healthy leader does not serve"};
  const raft::Index known = stores.replica(old, kFirstRange)->applier().applied().index;
  stores.node(old).pause(6 * kSecond);
  if (!stores.may_serve(old, kFirstRange)) return {"sanity", "a lease ends with a pause"};
  stores.must_write("k50");
  if (!stores.node(old).paused()) return {"sanity", "nobody took over"};
  if (stores.replica(old, kFirstRange)->applier().applied().index != known) {
    return {"sanity", "a paused store applies"};
  }
  if (stores.may_serve(old, kFirstRange)) return stale("the paused leader still serves");
  stores.run_until([&stores, old] { return !stores.node(old).paused(); });
  while (stores.clean() && !stores.may_serve(old, kFirstRange) && stores.step()) {
  }
  const auto seen = stores.node(old).published().find(kFirstRange);
  if (seen == stores.node(old).published().end()) return stale("serves before it published");
  const range::Range* leads = stores.leader(kFirstRange)->host().find(kFirstRange);
  if (stores.replica(old, kFirstRange)->applier().applied().index <= known || leads == nullptr) {
    return stale("serves again what was overtaken");
  }
  return stores.finish();
}

/// A follower that is cut off keeps serving until its lease expires. The leader must delay the
/// reply to a write until then.
SKALD_STORES_CASE(cut_off_replica_beside_a_reply) {
  ScriptedStores stores(3, 3, true);
  const Machine away = stores.leads(kFirstRange) == 3 ? 2 : 3;
  stores.run(2 * kSecond);
  if (!stores.may_serve(away, kFirstRange)) return {"liveness", "a healthy replica does not serve"};
  stores.isolate(away);
  const Micros asked = stores.now();
  const std::uint64_t op = stores.write("k50");
  Micros served = asked;
  stores.run_until([&] {
    if (stores.may_serve(away, kFirstRange)) served = stores.now();
    return stores.acked(op);
  });
  if (!stores.acked(op)) return {"liveness", "the reply never leaves"};
  if (stores.may_serve(away, kFirstRange)) return stale("the cut-off replica still serves");
  if (served < asked + 500 * kMillisecond) return {"sanity", "there was no lease to wait for"};
  const Micros next = stores.now();
  stores.must_write("k60");  // the grant has expired, so this does not wait
  if (stores.now() > next + 500 * kMillisecond) return {"liveness", "replies wait for nobody"};
  stores.heal();
  if (!stores.run_until([&stores, away] { return stores.may_serve(away, kFirstRange); })) {
    return {"liveness", "it never serves again"};
  }
  return stores.finish();
}

}  // namespace skald::sim
