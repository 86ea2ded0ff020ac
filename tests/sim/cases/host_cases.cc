// Scripted cases that test stores through MQTT clients. They cover idle mode, silent peers, the
// hand-over of leaderships, and reopening after a storage failure. Guard numbers refer to
// kv/host/guards.h, except for 483 (mqtt/node/guards.h).
#include <algorithm>
#include <functional>
#include <string>

#include "kv/timing.h"
#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

using broker::kHour;
using broker::kThree;
using broker::World;
using codec::QoS;

/// The time after which the stores and the network have certainly entered idle mode.
constexpr Micros kUntilIdle = 3 * kSecond;

/// Runs the simulation until `is_so` returns true, but no longer than `most`. Returns the elapsed
/// time.
Micros time_until(World& world, Micros most, const std::function<bool()>& is_so) {
  Micros took = 0;
  for (; took < most && !is_so(); took += kMillisecond) world.pass(kMillisecond);
  return took;
}

Violation late(const std::string& what, Micros took) {
  return {"latency", what + " took " + std::to_string(took / kMillisecond) + " ms"};
}

Micros time_of_hand_over(World& world, MqttNode& node) {
  node.stop();
  return time_until(world, 10 * kSecond,
                    [&node] { return node.state().phase == node::Phase::closing_clients; });
}

/// A client that publishes to an offline persistent session. Each PUBACK therefore depends on the
/// leader of that session's range.
class SteadyWriter {
 public:
  explicit SteadyWriter(World& world) : world_(world) {
    MqttConnection& reader = world.connect_to(1, session_);
    world.subscribe(reader, "a", QoS::at_least_once);
    reader.disconnect();
    leader_ = world.node.leader_of("r").value;
    writer_ =
        &world.connect_to(leader_ % world.cluster.nodes.size() + 1, world.stage.session("w", 0));
    time_of_ack();
  }

  MqttNode& leader() { return *world_.cluster.nodes[leader_ - 1]; }
  Micros time_of_ack() {
    const std::size_t before = world_.count("puback");
    writer_->publish("a", QoS::at_least_once);
    ++published_;
    return time_until(world_, 10 * kSecond, [&] { return world_.count("puback") > before; });
  }
  /// Checks that the session gets each message exactly once.
  Violation read_all() {
    const MqttConnection& reader = world_.connect_to(leader_, session_);
    const std::size_t count = world_.delivered(reader);
    if (count == published_) return {};
    return {"I1", std::to_string(count) + " of " + std::to_string(published_) + " messages came"};
  }

 private:
  World& world_;
  MqttSession& session_ = world_.stage.session("r", kHour);
  std::size_t leader_ = 0;
  MqttConnection* writer_ = nullptr;
  std::size_t published_ = 0;
};

}  // namespace

/// Guards 401, 402: a loop reads from a range before it sends its first command there. That read
/// needs a round of Raft heartbeats, which must not wait for the slow idle tick.
SKALD_MQTT_CASE(a_request_to_idle_stores_does_not_wait_for_their_ticks, 401, 402) {
  for (const std::size_t number : {1U, 2U, 3U}) {  // covers the leader and the followers
    for (const Micros moment : {10 * kMillisecond, 120 * kMillisecond}) {
      World world(kThree);
      world.pass(kUntilIdle + moment);
      const MqttConnection& client =
          world.begin_to_connect(number, world.stage.session("c", kHour));
      const Micros took = time_until(world, kSecond, [&] { return client.is_open(); });
      if (took > 50 * kMillisecond) return late("CONNACK", took);
    }
  }
  return {};
}

/// Guards 403, 404: idle nodes delay their lease renewals, but must not lose their leases. The case
/// runs on a fast network, and on one so slow that a delayed renewal would come too late.
SKALD_MQTT_CASE(idle_nodes_keep_their_leases, 403, 404) {
  for (const Micros delay : {kMillisecond, 60 * kMillisecond}) {
    World world(kThree, 2, {.delay_min = delay});
    world.pass(kUntilIdle);
    const auto one_has_none = [&] {
      return !std::ranges::all_of(world.cluster.nodes, &MqttNode::may_act);
    };
    if (time_until(world, 10 * kSecond, one_has_none) < 10 * kSecond) {
      return {"liveness", "an idle node has lost its lease"};
    }
  }
  return {};
}

/// The first liveness lease of a node must not wait for a tick, neither its own nor the leader's.
SKALD_MQTT_CASE(a_node_that_starts_gets_its_lease_at_once) {
  for (const std::size_t index : {0U, 1U, 2U}) {
    World world(kThree);
    MqttNode& node = *world.cluster.nodes[index];
    node.crash();
    world.pass(2 * kUntilIdle + index * 70 * kMillisecond);
    node.start();
    time_until(world, 10 * kSecond, [&] { return node.serves(); });
    const Micros took = time_until(world, kSecond, [&] { return node.may_act(); });
    if (took > 10 * kMillisecond) return late("the first lease", took);
  }
  return {};
}

/// Guard 405: a delayed will must be published on time, even if the node is in idle mode.
SKALD_MQTT_CASE(an_idle_node_publishes_a_delayed_will_in_time, 405) {
  World world;
  MqttConnection& watcher = world.connect("watcher");
  world.subscribe(watcher, "will", QoS::at_least_once);
  for (std::size_t i = 0; i < 4; ++i) {
    const MqttWill will{
        .message = world.stage.history.new_message(), .topic = "will", .delay_s = 2};
    MqttConnection& client =
        world.begin_to_connect(1, world.stage.session(std::to_string(i), kHour), will);
    world.pass((i + 2) * 50 * kMillisecond);
    client.abort();
    const Micros took =
        time_until(world, 3 * kSecond, [&] { return world.delivered(watcher) > i; });
    if (took > 2050 * kMillisecond) return late("a will with a delay of 2 s", took);
  }
  return {};
}

/// Guard 406: a request to a frozen leader must be retried early. Otherwise the publisher would
/// wait for the full request timeout.
SKALD_MQTT_CASE(a_request_to_a_leader_that_stands_still_is_asked_again, 406) {
  // Vary the timing of the election.
  for (Micros moment = 0; moment < kSecond; moment += 270 * kMillisecond) {
    World world(kThree);
    SteadyWriter writer(world);
    world.pass(moment);
    writer.leader().pause(2900 * kMillisecond);
    const Micros took = writer.time_of_ack();
    if (took >= timing::kRequestTimeoutUs) return late("PUBACK", took);
  }
  return {};
}

/// Guard 406: the leader's inbox store fails, while its node still answers on the network. A
/// request to that store must be retried.
SKALD_MQTT_CASE(a_request_to_a_store_that_has_failed_is_asked_again, 406) {
  World world(kThree);
  SteadyWriter writer(world);
  writer.leader().break_data(StoreKind::inbox, 10 * kSecond);
  const Micros took = writer.time_of_ack();
  return took < timing::kRequestTimeoutUs ? Violation{} : late("PUBACK", took);
}

/// Guards 407, 408, 483: a node hands over its leaderships, and then freezes. Publishers must not
/// have to wait for an election.
SKALD_MQTT_CASE(no_ack_waits_for_an_election_after_a_hand_over, 407, 408, 483) {
  World world(kThree);
  SteadyWriter writer(world);
  MqttNode& node = writer.leader();
  time_of_hand_over(world, node);
  node.pause(2900 * kMillisecond);
  const Micros took = writer.time_of_ack();
  if (took < timing::kElectionUs / 2) return {};
  return {"hand-over", late("PUBACK", took).what};
}

/// Guard 409: a node's attempt to hand over its leaderships must end even if no peer is reachable.
SKALD_MQTT_CASE(a_hand_over_ends_though_the_other_nodes_are_gone, 409) {
  World world(kThree);
  MqttNode& node = SteadyWriter(world).leader();
  world.cut_off(static_cast<Machine>(node.id().value), true);
  const Micros took = time_of_hand_over(world, node);
  return took < timing::kAwaitHandOverUs ? Violation{}
                                         : Violation{"liveness", late("a hand-over", took).what};
}

SKALD_MQTT_CASE(a_store_whose_data_fails_reopens_it_and_loses_nothing) {
  for (const MqttNodeOptions& options : {MqttNodeOptions{}, kThree}) {
    World world(options);
    SteadyWriter writer(world);
    writer.leader().break_data(StoreKind::inbox, 1500 * kMillisecond);
    for (int i = 0; i < 3; ++i) writer.time_of_ack();
    world.pass(3 * kSecond);
    if (world.count("puback") != 4) return {"liveness", "a publish is not acked"};
    if (Violation lost = writer.read_all(); !lost.none()) return lost;
  }
  return {};
}

/// Guard 410: on a node alone, retained publishes of QoS 0 wait for a later sync. One of QoS 1
/// among them must still be on disk when it is acked, and the others within a second.
SKALD_MQTT_CASE(only_retained_qos_0_waits_for_a_later_sync, 410) {
  World world;
  MqttConnection& writer = world.connect("w");
  const std::uint64_t syncs = world.node.disk().counters().syncs;
  for (int i = 0; i < 20; ++i) {
    writer.publish("home/" + std::to_string(i), QoS::at_most_once, true);
    world.pass(20 * kMillisecond);
  }
  if (world.node.disk().counters().syncs > syncs + 2) return {"cost", "QoS 0 was synced at once"};
  world.pass(kSecond);
  writer.publish("home/0", QoS::at_most_once, true);
  writer.publish("home/promised", QoS::at_least_once, true);
  time_until(world, 2 * kSecond, [&writer] { return writer.acked == 1; });
  world.node.crash();
  world.node.start();
  world.pass(3 * kSecond);
  MqttConnection& reader = world.connect("r");
  world.subscribe(reader, "home/#", QoS::at_most_once);
  if (reader.retained_topics.size() == 21) return {};
  return {"P1", std::to_string(reader.retained_topics.size()) + " of 21 topics are left"};
}

}  // namespace skald::sim
