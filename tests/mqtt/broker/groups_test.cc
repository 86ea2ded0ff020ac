// Tests shared groups, in particular that a message goes to another member if the first one cannot
// complete its delivery.
#include <boost/test/unit_test.hpp>
#include <numeric>
#include <set>

#include "tests/mqtt/broker/plain_client.h"

namespace skald::broker::groups_test {
namespace {

BOOST_AUTO_TEST_SUITE(groups)

BOOST_AUTO_TEST_CASE(unfinished_messages_of_a_member_that_goes_reach_the_others) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    World world({}, seed);
    MqttConnection& leaver = world.connect("leaver");
    MqttConnection& stayer = world.connect("stayer");
    for (MqttConnection* member : {&leaver, &stayer}) {
      world.subscribe(*member, "$share/g/a", QoS::at_least_once);
    }
    leaver.set_reading(false);
    MqttConnection& writer = world.connect("w");
    for (int i = 0; i < 10; ++i) writer.publish("a", QoS::at_least_once);
    world.pass(100 * kMillisecond);
    BOOST_TEST(world.delivered(stayer) == 5U);
    leaver.abort();
    world.pass(100 * kMillisecond);
    BOOST_TEST(world.delivered(stayer) == 10U);
    BOOST_TEST(world.node.unrest() == "");
  }
}

BOOST_AUTO_TEST_CASE(they_reach_a_persistent_member_that_is_away) {
  World world;
  MqttSession& away = world.stage.session("away", kHour);
  MqttConnection& before = world.connect(away);
  world.subscribe(before, "$share/g/a", QoS::at_least_once);
  before.disconnect();
  MqttConnection& member = world.connect("member");
  world.subscribe(member, "$share/g/a", QoS::at_least_once);
  member.set_reading(false);
  world.connect("w").publish("a", QoS::at_least_once);
  world.pass(100 * kMillisecond);
  BOOST_TEST(world.count("puback") == 1);
  member.abort();
  world.pass(100 * kMillisecond);
  BOOST_TEST(world.delivered(world.connect(away)) == 1U);
}

BOOST_AUTO_TEST_CASE(the_first_member_that_returns_gets_all_that_has_waited) {
  sim::MqttNodeOptions options;
  options.config.mqtt.max_queued_messages = 3;
  World world(options);
  MqttSession* members[] = {&world.stage.session("one", kHour), &world.stage.session("two", kHour)};
  for (MqttSession* member : members) {
    MqttConnection& connection = world.connect(*member);
    world.subscribe(connection, "$share/g/a", QoS::at_least_once);
    connection.disconnect();
  }
  MqttConnection& writer = world.connect("w");
  for (int i = 0; i < 7; ++i) writer.publish("a", QoS::at_least_once);
  world.pass(kSecond);
  BOOST_TEST(world.count("puback") == 7);
  BOOST_TEST(world.delivered(world.connect(*members[0])) == 7U);
  BOOST_TEST(world.delivered(world.connect(*members[1])) == 0U);
}

/// The members get each message by their own subscription, which takes the way through their
/// inboxes. The copy for the group must not take a shorter one.
BOOST_AUTO_TEST_CASE(qos_0_keeps_its_order_at_a_persistent_member_that_also_subscribes_by_itself) {
  for (const sim::MqttNodeOptions& options : {sim::MqttNodeOptions{}, kThreeUnsliced}) {
    World world(options);
    PlainClient one(world.node, {.id = "one", .expiry_s = kHour});
    PlainClient other(*world.cluster.nodes.back(), {.id = "other", .expiry_s = kHour, .loop = 1});
    for (PlainClient* member : {&one, &other}) {
      member->subscribe("$share/g/a");
      member->subscribe("a");
    }
    world.pass(kSecond);
    one.write({{"a", "1"}, {"a", "2"}, {"a", "3"}, {"a", "4"}});
    world.pass(kSecond);
    for (const PlainClient* member : {&one, &other}) {
      const std::string got =
          std::accumulate(member->payloads.begin(), member->payloads.end(), std::string());
      BOOST_TEST((got == "112334" || got == "122344"), got);
    }
  }
}

/// Each node numbers its sessions independently, so the three members have the same session number.
BOOST_AUTO_TEST_CASE(a_message_for_a_member_that_has_just_left_reaches_another_node) {
  World world(kThree);
  std::vector<MqttConnection*> members;
  for (const std::size_t number : {1U, 2U, 3U}) {
    const std::string client = "m" + std::to_string(number);
    members.push_back(&world.connect_to(number, world.stage.session(client, 0)));
    world.subscribe(*members.back(), "$share/g/a", QoS::at_least_once);
  }
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  for (int i = 0; i < 30; ++i) {
    writer.publish("a", QoS::at_least_once);
    if (i == 15) members[1]->abort();
    world.pass(kMillisecond / 2);
  }
  world.pass(kSecond);
  std::set<std::uint64_t> got;
  for (const MqttConnection* member : members) {
    for (const std::uint64_t message : world.messages(*member)) got.insert(message);
  }
  BOOST_TEST(got.size() == 30U);
}

/// The message moves to another member on the same node, and then that node dies.
BOOST_AUTO_TEST_CASE(a_message_that_has_moved_survives_the_node_that_has_it) {
  World world({.nodes = 3, .voters = 3});
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  MqttConnection& first = world.connect_to(2, world.stage.session("first", 0));
  world.subscribe(first, "$share/g/a", QoS::at_least_once);
  first.set_reading(false);
  writer.publish("a", QoS::at_least_once);
  world.pass(kSecond);
  BOOST_TEST(world.count("puback") == 1);
  MqttConnection& second = world.connect_to(2, world.stage.session("second", 0));
  world.subscribe(second, "$share/g/a", QoS::at_least_once);
  second.set_reading(false);
  first.abort();
  world.pass(kSecond);
  MqttConnection& third = world.connect_to(3, world.stage.session("third", 0));
  world.subscribe(third, "$share/g/a", QoS::at_least_once);
  world.cluster.nodes[1]->crash();
  world.pass(8 * kSecond);
  BOOST_TEST(world.delivered(third) == 1U);
}

/// Many group members lose their connections at once. The disks are slow, so their routes are
/// removed only a moment later.
BOOST_AUTO_TEST_CASE(the_last_member_gets_all_when_many_have_just_left) {
  constexpr std::size_t kMessages = 20;
  World world(kThree);
  std::vector<MqttConnection*> workers;
  for (std::size_t i = 0; i < 60; ++i) {
    workers.push_back(&world.connect_to(1 + i % 2, world.stage.session(std::to_string(i), 0)));
    world.subscribe(*workers.back(), "$share/g/a", QoS::at_least_once);
  }
  MqttConnection& last = world.connect_to(3, world.stage.session("last", 0));
  world.subscribe(last, "$share/g/a", QoS::at_least_once);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  for (const auto& node : world.cluster.nodes) node->disk().stall(200 * kMillisecond);
  for (MqttConnection* worker : workers) worker->abort();
  world.pass(10 * kMillisecond);
  for (std::size_t i = 0; i < kMessages; ++i) writer.publish("a", QoS::at_least_once);
  world.pass(2 * kSecond);
  BOOST_TEST(world.count("puback") == kMessages);
  BOOST_TEST(world.delivered(last) == kMessages);
}

constexpr std::uint16_t kWindow = 3;

MqttSession& narrow_session(World& world, const std::string& client, std::uint32_t expiry_s) {
  MqttSession& session = world.stage.session(client, expiry_s);
  session.receive_maximum = kWindow;
  return session;
}

/// Adds `count` group members with persistent sessions that stay connected, but stop reading.
void add_full_members(World& world, std::size_t count, QoS qos) {
  for (std::size_t i = 0; i < count; ++i) {
    MqttSession& session = narrow_session(world, "full" + std::to_string(i), kHour);
    MqttConnection& member = world.connect_to(2, session);
    world.subscribe(member, "$share/g/a", qos);
    member.set_reading(false);
  }
}

BOOST_AUTO_TEST_CASE(a_message_passes_many_full_members_to_the_one_with_room) {
  constexpr std::size_t kFull = 20, kMessages = 100;
  for (const std::uint32_t expiry : {0U, kHour}) {
    World world(kThree);
    add_full_members(world, kFull, QoS::at_least_once);
    MqttConnection& healthy = world.connect_to(3, world.stage.session("healthy", expiry));
    world.subscribe(healthy, "$share/g/a", QoS::at_least_once);
    MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
    for (std::size_t i = 1; i <= kMessages; ++i) {
      writer.publish("a", QoS::at_least_once);
      for (int round = 0; round < 100 && world.count("puback") < i; ++round) {
        world.pass(100 * kMillisecond);
      }
    }
    world.pass(kSecond);
    // Each member that does not read is assigned one message. The healthy member gets the rest,
    // because the queue prefers the member with the fewest unacknowledged messages.
    BOOST_TEST(world.delivered(healthy) == kMessages - kFull);
  }
}

BOOST_AUTO_TEST_CASE(a_member_that_is_away_gets_what_the_connected_ones_never_take) {
  World world(kThree);
  add_full_members(world, 2, QoS::at_least_once);
  MqttSession& away = world.stage.session("away", kHour);
  MqttConnection& before = world.connect_to(3, away);
  world.subscribe(before, "$share/g/a", QoS::at_least_once);
  before.disconnect();
  world.pass(kSecond);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  for (int i = 0; i < 9; ++i) writer.publish("a", QoS::at_least_once);
  world.pass(20 * kSecond);
  BOOST_TEST(world.delivered(world.connect_to(3, away)) == 3U);
}

/// One member takes its messages in bursts; the others have taken none for a long time.
BOOST_AUTO_TEST_CASE(a_message_waits_for_the_one_member_that_moves) {
  constexpr std::size_t kFull = 8, kBurst = 40, kBursts = 6;
  World world(kThree);
  add_full_members(world, kFull, QoS::at_least_once);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  for (std::size_t i = 0; i < kFull * kWindow + kBurst; ++i)
    writer.publish("a", QoS::at_least_once);
  world.pass(10 * kSecond);
  MqttConnection& moves = world.connect_to(3, world.stage.session("moves", kHour));
  world.subscribe(moves, "$share/g/a", QoS::at_least_once);
  for (std::size_t burst = 0; burst < kBursts; ++burst) {
    moves.set_reading(false);
    for (std::size_t i = 0; i < kBurst; ++i) writer.publish("a", QoS::at_least_once);
    world.pass(500 * kMillisecond);
    moves.set_reading(true);
    world.pass(3 * kSecond);
  }
  BOOST_TEST(world.delivered(moves) == kBurst * (kBursts + 1));
}

/// A fixture with group members on node 2 that hold unacknowledged messages, and one healthy member
/// on node 3.
struct Backlog {
  static constexpr std::size_t kMessages = 200;

  Backlog() {
    for (std::size_t i = 0; i < 100; ++i) {
      workers.push_back(&world.connect_to(2, world.stage.session(std::to_string(i), 0)));
      world.subscribe(*workers.back(), "$share/g/a", QoS::at_least_once);
      workers.back()->set_reading(false);
    }
    MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
    for (std::size_t i = 0; i < kMessages; ++i) writer.publish("a", QoS::at_least_once);
    world.pass(kSecond);
    last = &world.connect_to(3, world.stage.session("last", 0));
    world.subscribe(*last, "$share/g/a", QoS::at_least_once);
  }

  World world{kThree};
  std::vector<MqttConnection*> workers;
  MqttConnection* last = nullptr;
};

BOOST_FIXTURE_TEST_CASE(members_leave_in_the_order_in_which_they_came, Backlog) {
  for (MqttConnection* worker : workers) {
    worker->abort();
    world.pass(20 * kMillisecond);
  }
  world.pass(kSecond);
  BOOST_TEST(world.delivered(*last) == kMessages);
}

BOOST_FIXTURE_TEST_CASE(a_member_that_is_away_gets_nothing_while_one_is_connected, Backlog) {
  MqttConnection& away = world.connect_to(3, world.stage.session("away", kHour));
  world.subscribe(away, "$share/g/a", QoS::at_least_once);
  away.disconnect();
  world.pass(kSecond);
  for (const auto& node : world.cluster.nodes) node->disk().stall(200 * kMillisecond);
  for (MqttConnection* worker : workers) worker->abort();
  world.pass(2 * kSecond);
  BOOST_TEST(world.delivered(*last) == kMessages);
}

BOOST_AUTO_TEST_CASE(a_qos_2_publish_comes_once_though_a_member_is_full_and_its_node_dies) {
  for (sim::Micros moment = 0; moment < 40 * kMillisecond; moment += 2 * kMillisecond) {
    World world(kThree);
    add_full_members(world, 3, QoS::exactly_once);
    MqttSession& writer = world.stage.session("w", kHour);
    MqttConnection& connection = world.connect_to(1, writer);
    for (int i = 0; i < 9; ++i) connection.publish("a", QoS::exactly_once);
    world.pass(kSecond);
    MqttConnection& healthy = world.connect_to(3, world.stage.session("healthy", kHour));
    world.subscribe(healthy, "$share/g/a", QoS::exactly_once);
    connection.publish("a", QoS::exactly_once);
    world.pass(moment);
    world.cluster.nodes[0]->crash();
    world.pass(5 * kSecond);
    world.connect_to(3, writer);
    world.pass(10 * kSecond);
    BOOST_TEST_CONTEXT("crashed after " << moment << " us") {
      BOOST_TEST(world.delivered(healthy) == 1U);
    }
  }
}

/// The publisher has seen no PUBREC, and resends the message through another node.
BOOST_AUTO_TEST_CASE(a_qos_2_publish_comes_once_to_a_group_though_its_node_dies) {
  for (sim::Micros moment = 0; moment < 12 * kMillisecond; moment += kMillisecond) {
    World world({.nodes = 3, .voters = 3});
    std::vector<MqttConnection*> members;
    for (const std::size_t number : {2U, 3U, 2U}) {
      const std::string client = "m" + std::to_string(members.size());
      members.push_back(&world.connect_to(number, world.stage.session(client, 0)));
      world.subscribe(*members.back(), "$share/g/a", QoS::exactly_once);
    }
    MqttSession& writer = world.stage.session("w", kHour);
    world.connect_to(1, writer).publish("a", QoS::exactly_once);
    world.pass(moment);
    world.cluster.nodes[0]->crash();
    world.pass(5 * kSecond);
    world.connect_to(3, writer);
    world.pass(3 * kSecond);
    std::size_t count = 0;
    for (const MqttConnection* member : members) count += world.delivered(*member);
    BOOST_TEST_CONTEXT("crashed after " << moment << " us") { BOOST_TEST(count == 1U); }
  }
}

/// A fixture with a group member that does not read. Its in-flight window is full, and more
/// messages of the same topic wait in the group's queue.
struct Stalled {
  static constexpr std::size_t kMessages = 20;

  Stalled(const std::string& filter, std::uint32_t expiry_s, QoS qos)
      : member(world.connect(narrow_session(world, "member", expiry_s))) {
    world.subscribe(member, filter, qos);
    member.set_reading(false);
    MqttConnection& writer = world.connect("w");
    for (std::size_t i = 0; i < kMessages; ++i) writer.publish("a", qos);
    world.pass(kSecond);
  }
  /// True if the client has received exactly the last `count` messages, in order.
  bool has_last(const MqttConnection& client, std::size_t count) const {
    std::vector<std::uint64_t> last(count);
    std::iota(last.begin(), last.end(), kMessages - count + 1);
    return world.messages(client) == last;
  }

  World world;
  MqttConnection& member;
};

constexpr std::pair<std::uint32_t, QoS> kKindsOfMembers[] = {{0, QoS::at_least_once},
                                                             {0, QoS::exactly_once},
                                                             {kHour, QoS::at_least_once},
                                                             {kHour, QoS::exactly_once}};

BOOST_AUTO_TEST_CASE(a_connection_that_holds_up_a_queue_is_closed_after_300_s) {
  for (const bool ordered : {true, false}) {
    const std::string filter = ordered ? "$oshare/g/a" : "$share/g/a";
    Stalled scene(filter, 0, QoS::at_least_once);
    MqttConnection& other = scene.world.connect("other");
    scene.world.subscribe(other, filter, QoS::at_least_once);
    scene.world.pass(295 * kSecond);
    BOOST_TEST(scene.has_last(other, ordered ? 0 : Stalled::kMessages - kWindow));
    scene.world.pass(10 * kSecond);
    BOOST_TEST(scene.world.delivered(other) == Stalled::kMessages);
    BOOST_TEST(scene.has_last(other, Stalled::kMessages) == ordered);
    scene.member.set_reading(true);
    scene.world.pass(kSecond);
    BOOST_TEST(scene.member.is_closed());
    BOOST_TEST(other.is_open());
  }
}

/// Repeating a SUBSCRIBE must not disturb the flow of messages [MQTT-3.8.4-4]. The second repeat
/// comes while messages are assigned to the member but not yet sent.
BOOST_AUTO_TEST_CASE(subscribing_again_during_a_backlog_keeps_the_order) {
  for (const char* filter : {"$share/g/a", "$oshare/g/a"}) {
    for (const auto& [expiry_s, qos] : kKindsOfMembers) {
      Stalled scene(filter, expiry_s, qos);
      for (int i = 0; i < 4; ++i) {
        scene.member.set_reading(i >= 2);
        scene.member.subscribe(filter, {.qos = qos});
        scene.world.pass(i < 2 ? 100 * kMillisecond : 5 * kMillisecond);
      }
      scene.world.pass(2 * kSecond);
      BOOST_TEST_CONTEXT(filter << ", expiry " << expiry_s << ", QoS " << static_cast<int>(qos)) {
        BOOST_TEST(scene.has_last(scene.member, Stalled::kMessages));
        BOOST_TEST(scene.world.node.unrest() == "");
      }
    }
  }
}

/// Deliveries that began before the UNSUBSCRIBE must be completed [MQTT-3.10.4-3].
BOOST_AUTO_TEST_CASE(after_unsubscribe_a_member_keeps_what_was_sent_while_it_is_connected) {
  for (const bool finishes : {true, false}) {
    for (const auto& [expiry_s, qos] : kKindsOfMembers) {
      Stalled scene("$oshare/g/a", expiry_s, qos);
      MqttConnection& other = scene.world.connect("other");
      scene.world.subscribe(other, "$oshare/g/a", qos);
      scene.member.unsubscribe("$oshare/g/a");
      scene.world.pass(kSecond);
      BOOST_TEST_CONTEXT(finishes << ", expiry " << expiry_s << ", QoS " << static_cast<int>(qos)) {
        BOOST_TEST(scene.world.delivered(other) == 0U);
        finishes ? scene.member.set_reading(true) : scene.member.abort();
        scene.world.pass(2 * kSecond);
        const bool they_return = !finishes && qos == QoS::at_least_once;
        BOOST_TEST(scene.has_last(other, Stalled::kMessages - (they_return ? 0 : kWindow)));
        BOOST_TEST(scene.world.delivered(scene.member) == (finishes ? kWindow : 0U));
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(backlogs_of_groups_and_of_the_session_share_a_window_of_one) {
  constexpr std::size_t kEach = 30;
  for (const std::uint32_t expiry_s : {0U, kHour}) {
    World world;
    MqttSession& session = world.stage.session("member", expiry_s);
    session.receive_maximum = 1;
    MqttConnection& member = world.connect(session);
    for (const char* filter : {"$share/g/a", "$share/g/b", "c"})
      world.subscribe(member, filter, QoS::at_least_once);
    member.set_reading(false);
    MqttConnection& writer = world.connect("w");
    for (const char* topic : {"a", "b", "c"}) world.publish_all(writer, topic, kEach);
    // The client reads more slowly than the queues assign messages to it, so one assigned message
    // is always waiting to be sent.
    for (std::size_t got = 0; got < kEach; ++got) {
      member.set_reading(true);
      for (int i = 0; i < 1000 && world.delivered(member) <= got; ++i) world.pass(10);
      member.set_reading(false);
      world.pass(100 * kMillisecond);
    }
    std::size_t shares[3] = {};
    for (const std::uint64_t message : world.messages(member)) ++shares[(message - 1) / kEach];
    BOOST_TEST_CONTEXT("expiry " << expiry_s) {
      for (const std::size_t share : shares) BOOST_TEST(share >= kEach / 6);
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::groups_test
