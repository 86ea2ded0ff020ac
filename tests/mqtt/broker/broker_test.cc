// Tests acks, takeovers, crashes and retained messages with the real broker, on one node and on
// several.
#include "mqtt/broker/broker.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <sstream>
#include <string>

#include "tests/mqtt/broker/world.h"

namespace skald::broker::broker_test {
namespace {

/// Counts the messages on `topic` that clients have received.
std::size_t delivered(const World& world, const std::string& topic) {
  std::size_t n = 0;
  std::istringstream lines(world.stage.history.text());
  for (std::string line; std::getline(lines, line);) {
    n += line.contains(" deliver ") && line.find(" t=" + topic + " ") != std::string::npos;
  }
  return n;
}

BOOST_AUTO_TEST_SUITE(broker)

BOOST_AUTO_TEST_CASE(a_publish_reaches_subscribers_of_both_loops) {
  World world;
  for (int i = 0; i < 6; ++i) {  // enough readers to land on both loops
    MqttConnection& reader = world.connect(world.stage.session("r" + std::to_string(i), 0));
    world.subscribe(reader, "a/+", QoS::exactly_once);
  }
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  writer.publish("a/b", QoS::at_least_once);
  world.pass(100 * kMillisecond);
  BOOST_TEST(world.count("deliver") == 6);
  BOOST_TEST(world.count("puback") == 1);
}

BOOST_AUTO_TEST_CASE(a_publish_reaches_subscribers_of_all_nodes) {
  World world({.nodes = 3, .voters = 3});
  for (int i = 0; i < 12; ++i) {
    MqttConnection& reader = world.connect(world.stage.session("r" + std::to_string(i), 0));
    world.subscribe(reader, "a/+", QoS::exactly_once);
  }
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  writer.publish("a/b", QoS::at_least_once);
  world.pass(200 * kMillisecond);
  BOOST_TEST(world.count("deliver") == 12);
  BOOST_TEST(world.count("puback") == 1);
}

/// [MQTT-3.3.2-5]
BOOST_AUTO_TEST_CASE(a_message_that_expires_between_nodes_is_dropped) {
  World world(kThree);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  for (const QoS qos : {QoS::at_most_once, QoS::at_least_once}) {
    const std::string client = "r" + std::to_string(static_cast<int>(qos));
    world.subscribe(world.connect_to(3, world.stage.session(client, 0)), "#", qos);
  }
  writer.publish("instant", QoS::at_least_once, false, false, 0);
  world.pass(100 * kMillisecond);
  BOOST_TEST(delivered(world, "instant") == 2U);
  world.cluster.nodes[2]->pause(1500 * kMillisecond);
  writer.publish("brief", QoS::at_least_once, false, false, 1);
  writer.publish("lasting", QoS::at_least_once, false, false, 10);
  world.pass(4 * kSecond);
  BOOST_TEST(delivered(world, "brief") == 0U);
  BOOST_TEST(delivered(world, "lasting") == 2U);
}

BOOST_AUTO_TEST_CASE(a_small_window_overtakes_a_backlog_that_keeps_expiring) {
  World world(kThree);
  MqttSession& session = world.stage.session("r", kHour);
  session.receive_maximum = 1;
  MqttConnection& before = world.connect_to(3, session);
  world.subscribe(before, "a", QoS::at_least_once);
  before.disconnect();
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  const auto write_for = [&](sim::Micros time) {
    for (; time > 0; time -= kMillisecond) {
      for (std::size_t n = std::min<std::size_t>(writer.room(), 5); n > 0; --n)
        writer.publish("a", QoS::at_least_once, false, false, 1);
      world.pass(kMillisecond);
    }
  };
  write_for(1500 * kMillisecond);
  const MqttConnection& reader = world.begin_to_connect(3, session);
  write_for(kSecond);
  BOOST_TEST(world.delivered(reader) > 0U);
}

BOOST_AUTO_TEST_CASE(other_nodes_answer_to_many_qos_0_messages_at_once) {
  World world(kThree);
  MqttConnection& reader = world.connect_to(1, world.stage.session("r", 0));
  world.subscribe(reader, "a", QoS::at_least_once);
  MqttConnection& writer = world.connect_to(2, world.stage.session("w", 0));
  const auto sent_for = [&](QoS qos) {
    const auto& counters = world.cluster.links.network().counters();
    const std::uint64_t before = counters.sent;
    for (int i = 0; i < 100; ++i) {
      writer.publish("a", qos);
      world.pass(5 * kMillisecond);
    }
    return counters.sent - before;
  };
  sent_for(QoS::at_most_once);  // warm up, because new nodes exchange extra messages
  // Both counts include about the same amount of background traffic between the nodes.
  BOOST_TEST(sent_for(QoS::at_most_once) + 70 < sent_for(QoS::at_least_once));
  BOOST_TEST(world.delivered(reader) == 300);
}

/// The publisher's node freezes during a publish, and wakes only after its liveness epoch has
/// ended. The test varies the moment of the freeze.
BOOST_AUTO_TEST_CASE(what_an_ended_epoch_sends_late_comes_once) {
  for (sim::Micros moment = 0; moment < 24 * kMillisecond; moment += 2 * kMillisecond) {
    World world({.nodes = 3, .voters = 3});
    MqttConnection* reader = nullptr;
    MqttConnection* writer = nullptr;
    for (int i = 0; reader == nullptr || writer == nullptr; ++i) {
      MqttConnection& one = world.connect(world.stage.session("c" + std::to_string(i), 0));
      (&one.node() == &world.node ? writer : reader) = &one;
    }
    MqttSession& session = world.stage.session("w", kHour);
    do {
      writer = &world.connect(session);
    } while (&writer->node() != &world.node);
    world.subscribe(*reader, "t", QoS::exactly_once);
    writer->publish("t", QoS::exactly_once);
    world.pass(moment);
    world.node.pause(8 * kSecond);
    world.pass(kSecond);
    writer->abort();
    do {
      writer = &world.stage.connect(session);
    } while (&writer->node() == &world.node);
    world.pass(15 * kSecond);
    BOOST_TEST_CONTEXT("stopped after " << moment << " us") {
      BOOST_TEST(world.delivered(*reader) == 1U);
    }
  }
}

/// The client's node freezes at varying moments of a SUBSCRIBE. The client then unsubscribes
/// through another node.
BOOST_AUTO_TEST_CASE(a_late_subscribe_of_a_node_that_stood_still_brings_no_route_back) {
  for (sim::Micros moment = 0; moment < 100 * kMillisecond; moment += 4 * kMillisecond) {
    World world({.nodes = 3, .voters = 3});
    MqttSession& session = world.stage.session("c", kHour);
    MqttConnection& before = world.connect_to(2, session);
    world.subscribe(before, "a/+", QoS::at_least_once);
    before.subscribe("a/+", {.qos = QoS::exactly_once});
    world.pass(moment);
    world.cluster.nodes[1]->pause(2500 * kMillisecond);
    world.pass(100 * kMillisecond);
    before.abort();
    world.pass(1300 * kMillisecond);
    MqttConnection& now = world.connect_to(1, session);
    const std::uint32_t operation = now.unsubscribe("a/+");
    world.pass(5 * kSecond);
    BOOST_TEST(now.answer(operation).has_value());
    world.connect_to(3, world.stage.session("w", 0)).publish("a/b", QoS::at_least_once);
    world.pass(kSecond);
    BOOST_TEST_CONTEXT("stood still after " << moment << " us") {
      BOOST_TEST(world.delivered(now) == 0U);
    }
  }
}

/// When a node's liveness epoch ends during a SUBSCRIBE or UNSUBSCRIBE, it must not answer with an
/// error. The change may already have been applied, and the node can no longer undo it.
BOOST_AUTO_TEST_CASE(an_ended_epoch_refuses_no_subscribe_and_no_unsubscribe) {
  for (sim::Micros moment = 0; moment < 40 * kMillisecond; moment += 2 * kMillisecond) {
    World world({.nodes = 3, .voters = 3});
    MqttConnection& client = world.connect_to(2, world.stage.session("c", kHour));
    world.subscribe(client, "old", QoS::at_least_once);
    const std::uint32_t removal = client.unsubscribe("old");
    const std::uint32_t addition = client.subscribe("new", {.qos = QoS::at_least_once});
    world.pass(moment);
    world.cut_off(2, true);
    world.pass(5 * kSecond);
    world.cut_off(2, false);
    world.pass(5 * kSecond);
    for (const std::uint32_t operation : {removal, addition}) {
      const auto answer = client.answer(operation);
      BOOST_TEST((!answer || !codec::is_error(*answer)), "cut off after " << moment << " us");
    }
  }
}

/// A new subscriber is still receiving its retained messages when one of them is replaced. The
/// publisher's node stores the new message, but dies before delivering it live. The subscriber must
/// still get a message for that topic.
BOOST_AUTO_TEST_CASE(a_new_subscriber_learns_a_retained_message_whose_node_has_died) {
  for (sim::Micros moment = 0; moment < 12 * kMillisecond; moment += kMillisecond / 2) {
    World world({.nodes = 3, .voters = 3});
    MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
    for (const char* topic : {"a/1", "a/2", "a/3", "a/4"}) {
      writer.publish(topic, QoS::at_least_once, true);
    }
    MqttSession& session = world.stage.session("r", 0);
    session.receive_maximum = 1;
    MqttConnection& reader = world.connect_to(2, session);
    reader.subscribe("a/+", {.qos = QoS::at_least_once});
    reader.set_reading(false);
    world.pass(500 * kMillisecond);
    writer.publish("a/4", QoS::at_least_once, true);
    world.pass(moment);
    world.cluster.nodes[0]->crash();
    world.pass(2 * kSecond);
    reader.set_reading(true);
    world.pass(10 * kSecond);
    MqttConnection& later = world.connect_to(3, world.stage.session("later", 0));
    world.subscribe(later, "a/4", QoS::at_least_once);
    world.pass(2 * kSecond);
    BOOST_TEST_CONTEXT("died after " << moment << " us") {
      const auto got = world.messages(reader, " t=a/4 "), newest = world.messages(later, " t=a/4 ");
      BOOST_REQUIRE(!got.empty());
      BOOST_REQUIRE(!newest.empty());
      BOOST_TEST(got.back() == newest.back());
    }
  }
}

/// The publisher has seen no PUBREC, and resends the message through another node. The PUBREC races
/// with the delivery, so several moments are tried, and some must leave the publisher without it.
BOOST_AUTO_TEST_CASE(a_qos_2_publish_comes_once_though_its_node_dies) {
  int resent = 0;
  for (sim::Micros moment = 0; moment < 500 * kMillisecond; moment += 70 * kMillisecond) {
    World world({.nodes = 3, .voters = 3});
    world.pass(moment);
    MqttConnection& reader = world.connect_to(2, world.stage.session("r", 0));
    world.subscribe(reader, "a", QoS::exactly_once);
    MqttSession& writer = world.stage.session("w", kHour);
    world.connect_to(1, writer).publish("a", QoS::exactly_once);
    for (int i = 0; i < 1000 && world.delivered(reader) == 0; ++i) world.pass(kMillisecond / 10);
    world.cluster.nodes[0]->crash();
    BOOST_TEST(world.delivered(reader) == 1U);
    resent += world.count("pubrec") == 0 ? 1 : 0;
    world.pass(5 * kSecond);
    world.connect_to(3, writer);
    world.pass(kSecond);
    BOOST_TEST(world.count("pubcomp") == 1U);
    BOOST_TEST(world.delivered(reader) == 1U);
  }
  BOOST_TEST(resent > 0);
}

BOOST_AUTO_TEST_CASE(the_ranges_of_one_leader_spare_the_same_follower_its_syncs) {
  World world(kThreeUnsliced);
  for (std::uint64_t byte = 16; byte < 256; byte += 16) {
    for (const auto& node : world.cluster.nodes) node->split_inbox(byte << 56, RangeId{byte});
    world.pass(2 * kSecond);
  }
  const NodeId leader = world.node.leader_of("r0");
  for (int i = 0; i < 60; ++i) {
    const std::string name = "r" + std::to_string(i);
    if (world.node.leader_of(name) != leader) continue;
    MqttConnection& reader = world.connect_to(1, world.stage.session(name, kHour));
    world.subscribe(reader, "a", QoS::at_least_once);
    reader.disconnect();
  }
  MqttConnection& writer = world.connect_to(leader.value, world.stage.session("w", 0));
  const auto syncs_of_followers = [&] {
    std::vector<std::uint64_t> syncs;
    for (std::size_t i = 0; i < 3; ++i) {
      if (i + 1 != leader.value) syncs.push_back(world.cluster.nodes[i]->disk().counters().syncs);
    }
    return syncs;
  };
  const auto before = syncs_of_followers();
  constexpr std::uint64_t kMessages = 200;
  for (std::size_t i = 0; i < kMessages; ++i) {
    world.publish_all(writer, "a", 1);
    world.pass(5 * kMillisecond);
  }
  const auto after = syncs_of_followers();
  BOOST_TEST(after[0] - before[0] + after[1] - before[1] < kMessages * 3 / 2);
}

BOOST_AUTO_TEST_CASE(an_ack_waits_until_the_disk_has_the_message) {
  World world;
  MqttSession& away = world.stage.session("away", kHour);
  world.subscribe(world.connect(away), "t", QoS::at_least_once);
  world.stage.connections().back()->disconnect();
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  world.node.disk().stall(kSecond);
  writer.publish("t", QoS::at_least_once);
  world.pass(kSecond / 2);
  BOOST_TEST(world.count("puback") == 0);
  world.pass(kSecond);
  BOOST_TEST(world.count("puback") == 1);
  world.connect(away);
  BOOST_TEST(world.count("deliver") == 1);
}

BOOST_AUTO_TEST_CASE(a_takeover_closes_the_earlier_connection_first) {
  World world;
  MqttSession& session = world.stage.session("c", kHour);
  const MqttConnection& first = world.connect(session);
  const MqttConnection& second = world.connect(session);
  BOOST_TEST(first.is_closed());
  BOOST_TEST(second.is_open());
  BOOST_TEST(second.session_present());
  BOOST_TEST(world.count("srv=1 rc=142") == 1);  // 142 = 0x8E, Session taken over
}

/// The later of the two connections wins, whichever loops they are on.
BOOST_AUTO_TEST_CASE(a_device_that_returns_within_a_millisecond_gets_in) {
  World world;
  world.pass(kMillisecond - world.scheduler.now() % kMillisecond);
  std::vector<const MqttConnection*> second;
  for (int i = 0; i < 100; ++i) {
    MqttSession& device = world.stage.session("d" + std::to_string(i), 0);
    MqttConnection& first = world.stage.connect(device);
    world.pass(4);  // microseconds
    first.abort();
    second.push_back(&world.stage.connect(device));
    world.pass(4);
  }
  world.pass(3 * kSecond);
  for (const MqttConnection* one : second) BOOST_TEST(one->is_open());
}

BOOST_AUTO_TEST_CASE(a_clean_session_does_not_wait_for_the_disk) {
  World world;
  world.node.disk().stall(kSecond);
  const MqttConnection& persistent = world.connect(world.stage.session("p", kHour));
  MqttConnection& clean = world.connect(world.stage.session("c", 0));
  world.subscribe(clean, "t", QoS::at_least_once);
  world.connect(world.stage.session("w", 0)).publish("t", QoS::at_least_once);
  world.pass(100 * kMillisecond);
  BOOST_TEST(world.count("deliver") == 1);
  BOOST_TEST(!persistent.is_open());
  world.pass(kSecond);
  BOOST_TEST(persistent.is_open());
}

/// Takeover must work whether or not the old and the new session have a record in the inbox range.
BOOST_AUTO_TEST_CASE(clean_and_persistent_sessions_take_over_from_each_other) {
  World world;
  MqttSession& clean = world.stage.session("c", 0);
  MqttSession& persistent = world.stage.session("c", kHour);
  const MqttConnection* before = nullptr;
  for (MqttSession* session : {&clean, &clean, &persistent, &persistent, &clean, &clean}) {
    const MqttConnection& next = world.connect(*session);
    BOOST_TEST(next.is_open());
    if (before != nullptr) BOOST_TEST(before->is_closed());
    before = &next;
  }
  BOOST_TEST(world.count("srv=1 rc=142") == 5);  // 142 = 0x8E, Session taken over
}

BOOST_AUTO_TEST_CASE(what_was_acked_outlives_a_crash) {
  World world;
  MqttSession& away = world.stage.session("away", kHour);
  world.subscribe(world.connect(away), "t", QoS::exactly_once);
  world.stage.connections().back()->abort();
  world.connect(world.stage.session("w", 0)).publish("t", QoS::exactly_once);
  world.pass(100 * kMillisecond);
  BOOST_REQUIRE(world.count("pubcomp") == 1);
  world.node.crash();
  world.node.start();
  world.pass(2 * kSecond);
  BOOST_TEST(world.connect(away).session_present());
  BOOST_TEST(world.count("deliver") == 1);
}

/// A client subscribes while a retained message is being published. It must get the message either
/// live or as retained, but not both. With `in_group`, it gets one more copy through a shared
/// subscription.
void subscribe_while_retained(std::uint32_t expiry_s, QoS qos, bool in_group) {
  World world;
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  for (int i = 0; i < 60; ++i) {
    const std::string topic = "t" + std::to_string(i);
    MqttConnection& reader = world.connect(world.stage.session("r" + std::to_string(i), expiry_s));
    if (in_group) world.subscribe(reader, "$share/g/" + topic, qos);
    writer.publish(topic, QoS::at_least_once, true);
    world.pass(static_cast<sim::Micros>(i) * 100);
    reader.subscribe(topic, {.qos = qos});
    world.pass(300 * kMillisecond);
    BOOST_TEST(delivered(world, topic) == (in_group ? 2U : 1U),
               topic << ", expiry " << expiry_s << ", QoS " << static_cast<int>(qos) << ", group "
                     << in_group << ": " << delivered(world, topic));
  }
}

BOOST_AUTO_TEST_CASE(a_new_subscription_gets_a_retained_message_once) {
  for (const std::uint32_t expiry_s : {0U, kHour}) {
    for (const QoS qos : {QoS::at_most_once, QoS::at_least_once}) {
      for (const bool in_group : {false, true}) subscribe_while_retained(expiry_s, qos, in_group);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_retained_will_is_published_when_no_more_can_be_retained) {
  sim::MqttNodeOptions options;
  options.config.mqtt.max_retained_messages = 1;
  World world(options);
  world.connect("w").publish("kept", QoS::at_least_once, true);
  MqttConnection& watcher = world.connect("watcher");
  world.subscribe(watcher, "will", QoS::at_least_once);
  const sim::MqttWill will{
      .message = world.stage.history.new_message(), .topic = "will", .retain = true};
  MqttConnection& device = world.begin_to_connect(1, world.stage.session("d", 0), will);
  world.pass(kSecond);
  device.abort();
  world.pass(kSecond);
  BOOST_TEST(world.delivered(watcher) == 1U);
  MqttConnection& later = world.connect("later");
  world.subscribe(later, "will", QoS::at_least_once);
  BOOST_TEST(world.delivered(later) == 0U);
}

/// Checks that a client gets its retained messages even while it has a constant backlog of live
/// messages.
void subscribe_behind(std::uint32_t expiry_s) {
  constexpr std::size_t kRetained = 20;
  World world;
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  for (std::size_t i = 0; i < kRetained; ++i) {
    writer.publish("kept/" + std::to_string(i), QoS::at_least_once, true);
    world.pass(10 * kMillisecond);
  }
  MqttSession& slow = world.stage.session("slow", expiry_s);
  slow.receive_maximum = 1;
  MqttConnection& reader = world.connect(slow);
  world.subscribe(reader, "live", QoS::at_least_once);
  std::size_t published = 0;
  std::size_t live = 0;
  for (int i = 0; i < 2000 && world.delivered(reader) - live < kRetained; ++i) {
    for (; published < live + 100; ++published) writer.publish("live", QoS::at_least_once);
    if (i == 20) reader.subscribe("kept/#", {.qos = QoS::at_least_once});
    world.pass(kMillisecond);
    live = delivered(world, "live");
  }
  BOOST_TEST(world.delivered(reader) - live == kRetained);
}

BOOST_AUTO_TEST_CASE(retained_messages_come_between_live_ones) {
  subscribe_behind(0);
  subscribe_behind(kHour);
}

/// The broker's write to a closed socket may fail before it has read the client's DISCONNECT. The
/// DISCONNECT must still discard the will [MQTT-3.14.4-3].
BOOST_AUTO_TEST_CASE(a_disconnect_counts_though_a_write_fails_first) {
  World world;
  MqttConnection& watcher = world.connect(world.stage.session("watcher", 0));
  world.subscribe(watcher, "will", QoS::at_most_once);
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  for (int i = 0; i < 30; ++i) {
    MqttSession& session = world.stage.session("leaver" + std::to_string(i), 0);
    const sim::MqttWill will{.message = world.stage.history.new_message(), .topic = "will"};
    MqttConnection& leaver = world.stage.connect(session, true, will);
    world.pass(100 * kMillisecond);
    world.subscribe(leaver, "news", QoS::at_most_once);
    for (int n = 0; n < 20; ++n) {
      writer.publish("news", QoS::at_most_once);
      world.pass(100);
      if (n == 5) leaver.disconnect();
    }
    world.pass(300 * kMillisecond);
  }
  BOOST_TEST(delivered(world, "will") == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::broker_test
