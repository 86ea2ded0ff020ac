// Scripted cases with three nodes and MQTT clients. Each tests a numbered safety check from
// mqtt/broker/loop/guards.h or mqtt/state/queue/guards.h.
#include <algorithm>
#include <map>
#include <string>

#include "kv/timing.h"
#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

using broker::kHour;
using broker::kThree;
using codec::QoS;
using Cluster = broker::World;

void connect_with_will(Cluster& world, std::size_t number, MqttSession& session) {
  const MqttWill will{.message = world.stage.history.new_message(), .topic = "will"};
  world.begin_to_connect(number, session, will);
  world.pass(500 * kMillisecond);
}

/// Makes the node behave like the real process: when its peers declare it dead, it begins a new
/// liveness epoch.
void begin_anew_by_itself(MqttNode& node) {
  node.on_begin_anew = [] {};
}

EpochNumber newest_ended(const MqttNode& at, NodeId of) {
  std::map<NodeId, EpochNumber> newest;
  at.gather_ended(newest);
  return newest[of];
}

std::string got(std::size_t count) { return "delivered " + std::to_string(count) + " times"; }

}  // namespace

/// Guard 231: PUBACK must wait until the subscriber's node has received the message.
SKALD_MQTT_CASE(an_ack_waits_for_the_subscribers_node, 231) {
  Cluster world(kThree);
  MqttConnection& reader = world.connect_to(2, world.stage.session("r", 0));
  world.subscribe(reader, "a", QoS::at_least_once);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  world.cluster.nodes[1]->pause(300 * kMillisecond);
  writer.publish("a", QoS::at_least_once);
  world.pass(250 * kMillisecond);
  if (world.count("puback") != 0) return {"I1", "acked before the subscriber's node had it"};
  world.pass(kSecond);
  if (world.count("puback") != 1) return {"liveness", "never acked"};
  const std::size_t count = world.delivered(reader);
  return count == 1 ? Violation{} : Violation{"I1", got(count)};
}

/// Guard 232: when a client reconnects through another node, its old connection must be closed.
SKALD_MQTT_CASE(a_takeover_from_another_node_closes_the_earlier_connection, 232) {
  Cluster world(kThree);
  MqttSession& session = world.stage.session("c", kHour);
  const MqttConnection& first = world.connect_to(2, session);
  world.begin_to_connect(1, session);
  world.pass(5 * kSecond);
  return first.is_closed() ? Violation{} : Violation{"I6", "two connections of one client"};
}

/// Guards 233, 250: a node dies while it is being asked for a session's state and queue. The
/// request must be retried.
SKALD_MQTT_CASE(a_question_to_a_node_that_dies_is_asked_again, 233, 250) {
  for (const std::size_t number : {1U, 2U, 3U}) {
    for (Micros moment = 0; moment < 80 * kMillisecond; moment += 2 * kMillisecond) {
      Cluster world(kThree);
      MqttSession& session = world.stage.session("c", kHour);
      MqttConnection& before = world.connect_to(number, session);
      world.subscribe(before, "a", QoS::at_least_once);
      before.disconnect();
      MqttConnection& writer = world.connect_to(number, world.stage.session("w", 0));
      for (int i = 0; i < 3; ++i) writer.publish("a", QoS::at_least_once);
      world.pass(500 * kMillisecond);
      MqttConnection& again = world.begin_to_connect(number, session);
      world.pass(moment);
      world.cluster.nodes[number % 3]->crash();
      world.pass(9 * kSecond);
      if (!again.is_open()) return {"liveness", "no CONNACK"};
      if (world.delivered(again) < 3) return {"I1", "messages stay in the queue"};
    }
  }
  return {};
}

/// Guard 234: when a node dies for good, the other nodes must publish the wills of its clients.
SKALD_MQTT_CASE(a_node_that_never_returns_leaves_its_wills, 234) {
  Cluster world(kThree);
  MqttConnection& watcher = world.connect_to(1, world.stage.session("watcher", kHour));
  world.subscribe(watcher, "will", QoS::at_least_once);
  connect_with_will(world, 3, world.stage.session("c", 0));
  world.cluster.nodes[2]->crash();
  world.pass(10 * kSecond);
  const std::size_t count = world.delivered(watcher);
  return count == 1 ? Violation{} : Violation{"I8", "a will was " + got(count)};
}

/// Guard 235: the leader of the dist range declares a node dead by ending that node's liveness
/// epoch. The leader then dies before it has told the other ranges. They must still learn of it.
SKALD_MQTT_CASE(the_end_of_an_epoch_outlives_the_leader_that_decided_it, 235) {
  // Try both nodes that may lead the dist range after node 3 has died.
  for (const std::size_t leader : {0U, 1U}) {
    Cluster world(kThree);
    MqttConnection& watcher = world.connect_to(2 - leader, world.stage.session("watcher", kHour));
    world.subscribe(watcher, "will", QoS::at_least_once);
    connect_with_will(world, 3, world.stage.session("c", 0));
    MqttNode& node = *world.cluster.nodes[leader];
    const EpochNumber before = newest_ended(node, NodeId{3});
    world.cluster.nodes[2]->crash();
    for (int i = 0; i < 10'000 && newest_ended(node, NodeId{3}) == before; ++i) {
      world.pass(kMillisecond);
    }
    node.crash();
    world.pass(100 * kMillisecond);
    node.start();
    world.pass(15 * kSecond);
    const std::size_t count = world.delivered(watcher);
    if (count != 1) return {"I8", "a will was " + got(count)};
  }
  return {};
}

/// Guard 236: a connection between nodes breaks just when the inbox ranges are told to end a dead
/// node's liveness epoch. The epoch must still end in every range.
SKALD_MQTT_CASE(an_epoch_ends_in_every_range_though_a_connection_breaks, 236) {
  for (const std::size_t dead : {1U, 2U, 3U}) {
    Cluster world(kThree);
    const std::size_t one = dead % 3 + 1;
    const std::size_t other = one % 3 + 1;
    MqttConnection& watcher = world.connect_to(one, world.stage.session("watcher", kHour));
    world.subscribe(watcher, "will", QoS::at_least_once);
    for (int i = 0; i < 6; ++i) {
      connect_with_will(world, dead, world.stage.session("c" + std::to_string(i), 0));
    }
    const auto ended = [&] {
      return std::max(newest_ended(*world.cluster.nodes[one - 1], NodeId{dead}),
                      newest_ended(*world.cluster.nodes[other - 1], NodeId{dead}));
    };
    const EpochNumber before = ended();
    world.cluster.nodes[dead - 1]->crash();
    for (int i = 0; i < 10'000 && ended() == before; ++i) world.pass(kMillisecond);
    world.cluster.links.network().reset(static_cast<Machine>(one), static_cast<Machine>(other));
    world.pass(10 * kSecond);
    const std::size_t count = world.delivered(watcher);
    if (count != 6) return {"I8", std::to_string(count) + " of 6 wills came"};
  }
  return {};
}

/// Guard 237: a dead node's routes must be removed when its liveness epoch ends.
SKALD_MQTT_CASE(no_route_of_an_ended_epoch_is_left, 237) {
  Cluster world(kThree);
  MqttConnection& reader = world.connect_to(3, world.stage.session("r", 0));
  for (int i = 0; i < 10; ++i) {
    world.subscribe(reader, "a/" + std::to_string(i), QoS::at_least_once);
  }
  world.cluster.nodes[2]->crash();
  world.pass(8 * kSecond);
  std::map<NodeId, EpochNumber> ended;
  world.cluster.nodes[0]->gather_ended(ended);
  const std::string left = world.cluster.nodes[0]->left_of(ended);
  return left.empty() ? Violation{} : Violation{"ended liveness epochs", left};
}

/// Guard 238: a node is frozen for so long that the others end its liveness epoch. When it wakes
/// up, it must disconnect its clients.
SKALD_MQTT_CASE(a_node_whose_epoch_was_ended_closes_its_clients, 238) {
  Cluster world(kThree);
  const MqttConnection& client = world.connect_to(3, world.stage.session("c", kHour));
  begin_anew_by_itself(*world.cluster.nodes[2]);
  world.cluster.nodes[2]->pause(4 * kSecond);
  world.pass(6 * kSecond);
  return client.is_closed() ? Violation{} : Violation{"I6", "still connected"};
}

/// Guard 324: a member of a shared group is connected to a node that dies. Another member must get
/// the messages that were assigned to the lost member.
SKALD_MQTT_CASE(messages_of_a_member_whose_node_dies_go_to_another, 324) {
  Cluster world(kThree);
  MqttConnection& first = world.connect_to(2, world.stage.session("first", 0));
  world.subscribe(first, "$share/g/a", QoS::at_least_once);
  first.set_reading(false);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  for (int i = 0; i < 5; ++i) writer.publish("a", QoS::at_least_once);
  world.pass(kSecond);
  if (world.count("puback") != 5) return {"liveness", "not acked"};
  MqttConnection& second = world.connect_to(3, world.stage.session("second", 0));
  world.subscribe(second, "$share/g/a", QoS::at_least_once);
  world.cluster.nodes[1]->crash();
  world.pass(8 * kSecond);
  const std::size_t count = world.delivered(second);
  return count == 5 ? Violation{} : Violation{"I9", got(count) + ", not 5"};
}

/// Guard 240: a message is lost on its way to the subscriber's node, because the link breaks. The
/// session must fetch it from its queue, even though no later message reveals the gap.
SKALD_MQTT_CASE(a_message_whose_delivery_was_lost_is_read_from_the_queue, 240) {
  for (const std::size_t number : {1U, 2U, 3U}) {
    Cluster world(kThree);
    MqttConnection& reader = world.connect_to(number, world.stage.session("r", kHour));
    world.subscribe(reader, "a", QoS::at_least_once);
    MqttConnection& writer = world.connect_to(number % 3 + 1, world.stage.session("w", 0));
    for (std::size_t i = 1; i <= 30; ++i) {
      writer.publish("a", QoS::at_least_once);
      world.pass(i * kMillisecond);
      for (const Machine other : {1U, 2U, 3U}) {
        if (other != number)
          world.cluster.links.network().reset(static_cast<Machine>(number), other);
      }
      world.pass(6 * kSecond);
      if (world.delivered(reader) < i)
        return {"I1", "message " + std::to_string(i) + " is missing"};
    }
  }
  return {};
}

/// Guard 241: a session is taken over while the node of its old connection is cut off. The order to
/// close the old connection is lost, and must be repeated.
SKALD_MQTT_CASE(an_eviction_that_was_lost_is_repeated, 241) {
  Cluster world(kThree);
  MqttSession& session = world.stage.session("c", kHour);
  const MqttConnection& first = world.connect_to(2, session);
  world.cut_off(2, true);
  world.pass(100 * kMillisecond);
  MqttConnection& second = world.begin_to_connect(1, session);
  world.pass(1800 * kMillisecond);  // too short for node 2's liveness epoch to end
  world.cut_off(2, false);
  world.pass(6 * kSecond);
  if (!second.is_open()) return {"liveness", "the client is not let in"};
  return first.is_closed() ? Violation{} : Violation{"I6", "two connections of one client"};
}

/// Guard 240: the leader of the session's range commits a message, and dies before delivering it.
/// The new leader must notify the session, because no later message reveals the gap.
SKALD_MQTT_CASE(a_new_leader_tells_sessions_of_their_queues, 240) {
  for (const std::size_t dead : {1U, 2U, 3U}) {  // try each node, because any may be the leader
    for (Micros moment = 0; moment < 20 * kMillisecond; moment += kMillisecond) {
      Cluster world(kThree);
      MqttConnection& reader = world.connect_to(dead % 3 + 1, world.stage.session("r", kHour));
      world.subscribe(reader, "a", QoS::at_least_once);
      world.connect_to(dead % 3 + 1, world.stage.session("w", 0)).publish("a", QoS::at_least_once);
      world.pass(moment);
      world.cluster.nodes[dead - 1]->crash();
      world.pass(3 * kSecond);
      if (const std::size_t count = world.delivered(reader); count != 1) return {"I1", got(count)};
    }
  }
  return {};
}

/// Guard 241: the leader of a session's range grants a takeover, and dies before its order to close
/// the old connection has arrived. That connection must still be closed.
SKALD_MQTT_CASE(an_eviction_outlives_the_leader_that_ordered_it, 241) {
  // Try both nodes that may lead the session's range while node 2 is cut off.
  for (const std::size_t dead : {1U, 3U}) {
    Cluster world(kThree);
    MqttSession& session = world.stage.session("c", kHour);
    const MqttConnection& first = world.connect_to(2, session);
    world.cut_off(2, true);
    const MqttConnection& second = world.begin_to_connect(4 - dead, session);
    for (int i = 0; i < 280 && !second.is_open(); ++i) world.pass(10 * kMillisecond);
    if (!second.is_open()) return {"liveness", "the client is not let in"};
    world.cluster.nodes[dead - 1]->crash();
    world.cut_off(2, false);
    world.pass(6 * kSecond);
    if (!first.is_closed()) return {"I6", "two connections of one client"};
  }
  return {};
}

/// Guard 242: the publisher's node freezes while it still has a message to forward. The other nodes
/// declare it dead, and the client resends the message through one of them. When the frozen node
/// wakes up, its old copy must not be delivered.
SKALD_MQTT_CASE(nothing_comes_late_from_an_ended_epoch, 242) {
  // Allow time for elections. If the frozen node led the dist range, its liveness timeout starts
  // again under the new leader.
  constexpr Micros kPause = 4 * timing::kElectionUs + timing::kLivenessUs;
  for (Micros moment = 0; moment < 6 * kMillisecond; moment += kMillisecond / 4) {
    Cluster world(kThree);
    MqttConnection& reader = world.connect_to(2, world.stage.session("r", 0));
    world.subscribe(reader, "a", QoS::at_least_once);
    MqttSession& session = world.stage.session("w", kHour);
    MqttConnection& writer = world.connect_to(1, session);
    world.cut(1, 2, true);  // the first attempt to forward the message is lost
    world.scheduler.after(10 * kMillisecond, [&world] { world.cut(1, 2, false); });
    writer.publish("a", QoS::at_least_once);
    world.pass(moment);
    world.cluster.links.network().reset(1, 2);
    const EpochNumber ended_before = newest_ended(*world.cluster.nodes[1], NodeId{1});
    world.cluster.nodes[0]->pause(kPause);
    world.pass(100 * kMillisecond);
    writer.abort();
    world.pass(kSecond);
    world.begin_to_connect(3, session);
    world.pass(kPause - 1200 * kMillisecond);
    if (newest_ended(*world.cluster.nodes[1], NodeId{1}) == ended_before) {
      return {"liveness", "the liveness epoch of a node that stands still does not end"};
    }
    const std::size_t before = world.delivered(reader);
    world.pass(5 * kSecond);
    if (before == 0) return {"I1", "not delivered"};
    if (world.delivered(reader) != before)
      return {"I2", "a copy came after the end of the liveness epoch"};
  }
  return {};
}

/// Guard 243: a QoS 2 message must arrive exactly once, even if the publisher's node dies.
SKALD_MQTT_CASE(a_qos_2_publish_comes_once_though_its_node_dies, 243) {
  Cluster world(kThree);
  MqttConnection& reader = world.connect_to(2, world.stage.session("r", 0));
  world.subscribe(reader, "a", QoS::exactly_once);
  MqttSession& session = world.stage.session("w", kHour);
  world.connect_to(1, session).publish("a", QoS::exactly_once);
  for (int i = 0; i < 1000 && world.delivered(reader) == 0; ++i) world.pass(kMillisecond / 10);
  world.cluster.nodes[0]->crash();
  world.pass(5 * kSecond);
  world.connect_to(3, session);
  world.pass(kSecond);
  const std::size_t count = world.delivered(reader);
  return count == 1 ? Violation{} : Violation{"I2", got(count)};
}

/// Guard 243: a leader publishes a will, and dies before recording that it has done so. The next
/// leader publishes the will again. No subscriber may get it twice, even without a queue that
/// detects duplicates.
SKALD_MQTT_CASE(a_will_comes_once_though_the_next_leader_repeats_it, 243) {
  for (const std::size_t dead : {1U, 2U, 3U}) {  // try each node, because any may be the leader
    Cluster world(kThree);
    const std::size_t other = dead % 3 + 1;
    MqttConnection& transient = world.connect_to(other, world.stage.session("t", 0));
    world.subscribe(transient, "will", QoS::at_least_once);
    MqttConnection& persistent = world.connect_to(other, world.stage.session("p", kHour));
    world.subscribe(persistent, "will", QoS::at_most_once);
    MqttConnection& member = world.connect_to(other, world.stage.session("m", 0));
    world.subscribe(member, "$share/g/will", QoS::at_least_once);
    connect_with_will(world, other, world.stage.session("c", 0));
    world.placed.back()->abort();
    for (int i = 0; i < 1000 && world.delivered(transient) == 0; ++i) world.pass(100);
    world.cluster.nodes[dead - 1]->crash();
    world.pass(5 * kSecond);
    for (const MqttConnection* watcher : {&transient, &persistent, &member}) {
      const std::size_t count = world.delivered(*watcher);
      const bool may_miss = watcher == &persistent;  // it subscribes with QoS 0
      if (count > 1 || (count == 0 && !may_miss)) return {"I8", "a will was " + got(count)};
    }
  }
  return {};
}

/// Guard 227: a session drops an expired message and sends the next one. Its node dies 20 ms later,
/// which is enough for a commit. The expired message must not follow on the next connection.
SKALD_MQTT_CASE(a_dropped_message_does_not_follow_a_later_one, 227) {
  for (const QoS qos : {QoS::at_least_once, QoS::exactly_once}) {
    for (const std::size_t dead : {1U, 2U, 3U}) {
      Cluster world(kThree);
      const std::size_t other = dead % 3 + 1;
      // The message expires behind a full window. If it expired beyond the mark, which a first ack
      // raises, a sweep would drop it before the connection sees it.
      MqttSession& session = world.stage.session("r", kHour);
      session.receive_maximum = 1;
      MqttConnection& before = world.connect_to(dead, session);
      world.subscribe(before, "a", qos);
      MqttConnection& writer = world.connect_to(other, world.stage.session("w", 0));
      writer.publish("a", qos);
      world.pass(kSecond);
      before.set_hanging(true);
      writer.publish("a", qos);
      writer.publish("a", qos, false, false, 1);
      const std::uint64_t expired = world.stage.history.last_message();
      writer.publish("a", qos);
      world.pass(2 * kSecond);
      before.set_hanging(false);
      for (int i = 0; i < 10'000 && world.delivered(before) < 3; ++i) world.pass(100);
      if (world.messages(before) != std::vector{expired - 2, expired - 1, expired + 1})
        return {"I1", "nothing came"};
      world.pass(20 * kMillisecond);
      world.cluster.nodes[dead - 1]->crash();
      world.pass(5 * kSecond);
      if (std::ranges::count(world.messages(world.connect_to(other, session)), expired) > 0) {
        return {"I3", "an expired message came behind a later one"};
      }
    }
  }
  return {};
}

/// Guard 244: QoS 0 messages go through the Raft log so that they do not overtake earlier QoS 1
/// messages. The leader of the session's range freezes before delivering them. It must not deliver
/// them out of order when it wakes up. The test tries each node, because any may be the leader.
SKALD_MQTT_CASE(a_leader_that_stood_still_passes_nothing_old_on, 244) {
  for (const std::size_t still : {1U, 2U, 3U}) {
    for (Micros moment = 0; moment < 12 * kMillisecond; moment += kMillisecond) {
      Cluster world(kThree);
      MqttConnection& reader = world.connect_to(still % 3 + 1, world.stage.session("r", kHour));
      world.subscribe(reader, "a", QoS::at_least_once);
      MqttConnection& writer = world.connect_to((still + 1) % 3 + 1, world.stage.session("w", 0));
      for (int i = 0; i < 10; ++i) {
        writer.publish("a", QoS::at_least_once);
        writer.publish("a", QoS::at_most_once);
        world.pass(500);
      }
      world.pass(moment);
      world.cluster.nodes[still - 1]->pause(3500 * kMillisecond);
      world.pass(3 * kSecond);
      writer.publish("a", QoS::at_most_once);
      world.pass(3 * kSecond);
      if (!std::ranges::is_sorted(world.messages(reader, " q=0"))) {
        return {"I3", "a QoS 0 message came behind a later one"};
      }
    }
  }
  return {};
}

}  // namespace skald::sim
