// A new subscription gets its retained messages before all that comes later, and a burst of QoS 0
// waits for its reader (P16). Neither makes a publisher wait for long.
#include <boost/test/unit_test.hpp>
#include <functional>

#include "tests/mqtt/broker/plain_client.h"

namespace skald::broker::retained_first_test {
namespace {

constexpr QoS kQoS0 = QoS::at_most_once;
constexpr QoS kQoS1 = QoS::at_least_once;

struct Tree : World {
  using World::World;

  void await(const std::function<bool()>& is_done) {
    const sim::Micros end = scheduler.now() + 30 * kSecond;
    while (!is_done() && scheduler.now() < end) pass(kMillisecond);
    BOOST_REQUIRE(is_done());
  }
  void retain(std::size_t count, std::size_t bytes) {
    for (std::size_t i = 0; i < count; ++i)
      writer.publish("tree/" + std::to_string(i), std::string(bytes, 'x'), kQoS1, true);
    await([&] { return writer.acks.size() == count; });
  }
  /// How long the writer waits for the ack of one more message.
  sim::Micros wait_for_ack(const std::string& topic, std::size_t bytes) {
    const sim::Micros start = scheduler.now();
    const std::size_t before = writer.acks.size();
    writer.publish(topic, std::string(bytes, 'x'));
    await([&] { return writer.acks.size() > before; });
    return scheduler.now() - start;
  }

  PlainClient writer{*cluster.nodes.back(), {.id = "writer"}};
};

/// The number of messages that came before the first one with this topic.
std::size_t before(const PlainClient& reader, const std::string& topic) {
  return std::ranges::find(reader.topics, topic) - reader.topics.begin();
}

sim::MqttNodeOptions with_queue(std::uint64_t bytes) {
  sim::MqttNodeOptions options;
  options.config.mqtt.write_buffer_low = 2000;
  options.config.mqtt.write_buffer_high = 8000;
  options.config.mqtt.max_queued_bytes = bytes;
  return options;
}

BOOST_AUTO_TEST_SUITE(retained_first)

BOOST_AUTO_TEST_CASE(a_marker_and_an_unsuback_come_last) {
  for (const sim::MqttNodeOptions& options : {sim::MqttNodeOptions(), kThree}) {
    for (const QoS qos : {kQoS0, kQoS1}) {
      Tree world(options);
      const std::size_t count = qos == kQoS0 ? 300 : 1000;
      world.retain(count, qos == kQoS0 ? 2000 : 1);
      std::deque<PlainClient> readers;
      for (int i = 0; i < 5; ++i) {
        const bool unsubscribes = i % 2 == 1;
        const std::uint32_t expiry_s = i < 2 ? 0 : kHour;
        BOOST_TEST_INFO_SCOPE(options.nodes << " nodes, " << count << " messages, reader " << i);
        const std::string id = std::to_string(i);
        PlainClient& reader = readers.emplace_back(
            world.node, PlainClient::Options{.id = id, .expiry_s = expiry_s, .window = 256});
        reader.subscribe("tree/#", qos);
        reader.subscribe("marker/" + id, qos);
        unsubscribes ? reader.unsubscribe("tree/#")
                     : reader.publish("marker/" + id, "", i < 4 ? qos : kQoS0);
        world.await([&] { return reader.topics.size() == count + 1; });
        BOOST_TEST(before(reader, unsubscribes ? "UNSUBACK" : "marker/" + id) == count);
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(live_messages_wait_from_the_subscribe_on) {
  Tree world(kThree);
  world.retain(200, 1);
  std::deque<PlainClient> readers;
  for (std::uint32_t i = 0; i < 4; ++i) {
    PlainClient& reader = readers.emplace_back(
        world.node, PlainClient::Options{.id = std::to_string(i), .expiry_s = i % 2 * kHour});
    world.pass(kSecond);
    reader.subscribe("tree/#", kQoS0);
    for (int step = 0; step < 200; ++step) {
      world.writer.publish("tree/live", "", kQoS0);
      world.pass(kMillisecond);
    }
    BOOST_TEST(before(reader, "tree/live") == 200U);
    BOOST_TEST(reader.count("live") > 0U);
  }
}

BOOST_AUTO_TEST_CASE(feeds_and_live_messages_come_in_the_order_of_their_causes) {
  Tree world;
  world.retain(20, 1);
  world.writer.publish("other", "x", kQoS1, true);
  PlainClient reader(world.node, {.id = "reader", .window = 1});
  reader.hangs = true;
  reader.subscribe("tree/#");
  world.pass(200 * kMillisecond);
  for (int i = 0; i < 20; ++i) world.writer.publish("tree/" + std::to_string(i), "", kQoS1, true);
  world.pass(200 * kMillisecond);
  reader.subscribe("other");
  world.pass(50 * kMillisecond);
  world.writer.publish("tree/last", "", kQoS1);
  world.pass(50 * kMillisecond);
  reader.hangs = false;
  reader.acknowledge();
  world.pass(2 * kSecond);
  BOOST_TEST(before(reader, "other") == 40U);  // each topic's old message, and then its clear
  BOOST_TEST(before(reader, "tree/last") == 41U);
}

BOOST_AUTO_TEST_CASE(a_feed_steps_back_before_a_publisher_waits) {
  for (const QoS qos : {kQoS0, kQoS1}) {
    Tree world(with_queue(160'000));
    world.retain(1000, 400);
    PlainClient reader(world.node, {.id = "reader", .window = 2});
    reader.hangs = true;
    reader.set_reading(qos == kQoS1);
    reader.subscribe("tree/#", qos);
    world.pass(kSecond);
    for (int i = 0; i < 200; ++i) {  // five times the queue's half, and less than the client takes
      reader.set_reading(true);
      reader.acknowledge();
      world.pass(200);
      reader.set_reading(qos == kQoS1);
      BOOST_TEST(world.wait_for_ack("tree/live", 400) < 50 * kMillisecond);
    }
    reader.hangs = false;
    reader.set_reading(true);
    reader.acknowledge();
    world.await([&] { return reader.topics.size() == 1200; });
    BOOST_TEST(before(reader, "tree/live") < 1000U);
  }
}

BOOST_AUTO_TEST_CASE(a_feed_without_a_quorum_holds_nothing_back_for_long) {
  Tree world(kThree);
  world.retain(1, 1);
  PlainClient reader(world.node, {.id = "reader"});
  PlainClient neighbour(world.node, {.id = "neighbour"});
  reader.subscribe("live", kQoS0);
  world.pass(kSecond);
  world.cut_off(1, true);
  reader.subscribe("tree/#", kQoS0);
  world.pass(20 * kMillisecond);
  neighbour.publish("live", "", kQoS0);
  world.pass(500 * kMillisecond);
  BOOST_TEST(reader.topics.empty());
  world.pass(kSecond);
  BOOST_TEST(reader.count("live") == 1U);
}

BOOST_AUTO_TEST_CASE(an_unsubscribe_ends_a_feed_that_takes_too_long) {
  Tree world;
  world.retain(20, 1);
  PlainClient reader(world.node, {.id = "reader", .window = 1});
  reader.hangs = true;
  reader.subscribe("tree/#");
  reader.unsubscribe("tree/#");
  world.pass(4 * kSecond);
  BOOST_TEST(reader.count("UNSUBACK") == 0U);
  world.pass(2 * kSecond);
  reader.acknowledge();
  world.pass(kSecond);
  BOOST_TEST(reader.count("UNSUBACK") == 1U);
  BOOST_TEST(reader.count("tree") == 1U);
}

BOOST_AUTO_TEST_CASE(qos_0_passes_the_feed_of_a_stalled_client) {
  Tree world;
  world.retain(20, 1);
  PlainClient reader(world.node, {.id = "reader", .window = 1});
  reader.hangs = true;
  reader.subscribe("tree/#");
  world.pass(kSecond);
  world.writer.publish("tree/live", "", kQoS0);
  world.pass(50 * kSecond);
  BOOST_TEST(reader.count("live") == 0U);
  world.pass(15 * kSecond);
  BOOST_TEST(reader.count("live") == 1U);
  world.writer.publish("tree/live", "", kQoS0);
  world.pass(kSecond);
  BOOST_TEST(reader.count("live") == 2U);
  reader.hangs = false;
  reader.acknowledge();
  world.await([&] { return reader.topics.size() == 22; });
}

BOOST_AUTO_TEST_CASE(qos_0_waits_for_a_reader_that_pauses_and_not_for_one_that_is_too_slow) {
  for (const std::uint32_t expiry_s : {0U, kHour}) {
    Tree world(with_queue(64 << 20));
    PlainClient reader(world.node, {.id = "reader", .expiry_s = expiry_s});
    reader.subscribe("#");
    world.pass(kSecond);
    const auto pause = [&](int seconds) {
      reader.topics.clear();
      reader.set_reading(false);
      for (int i = 0; i < 10 * seconds; ++i) {
        world.writer.publish("data", std::string(20'000, 'x'), kQoS0);
        world.pass(100 * kMillisecond);
      }
      world.writer.publish("end", "");
      world.pass(100 * kMillisecond);
      reader.set_reading(true);
      world.await([&] { return reader.count("end") == 1; });
      return before(reader, "end");
    };
    BOOST_TEST(pause(8) == 80U);
    BOOST_TEST(pause(8) == 80U);
    const std::size_t some = pause(20);
    BOOST_TEST((some >= 100 && some <= 105), some);
    BOOST_TEST(pause(8) == 80U);
  }
}

BOOST_AUTO_TEST_CASE(qos_0_has_a_queue_of_its_own_and_takes_nothing_from_qos_1) {
  Tree world(with_queue(400'000));
  PlainClient reader(world.node, {.id = "reader"});
  reader.subscribe("#");
  world.pass(kSecond);
  reader.set_reading(false);
  for (int i = 0; i < 100; ++i) world.writer.publish("data", std::string(10'000, 'x'), kQoS0);
  world.pass(2 * kSecond);
  for (int i = 0; i < 19; ++i)
    BOOST_TEST(world.wait_for_ack("command", 10'000) < 50 * kMillisecond);
  reader.set_reading(true);
  world.await([&] { return reader.count("command") == 19; });
  BOOST_TEST((reader.count("data") >= 40 && reader.count("data") <= 43), reader.count("data"));
}

BOOST_AUTO_TEST_CASE(a_second_feed_frees_nothing_that_waits_for_the_inbox) {
  Tree world;
  world.retain(1000, 1);
  world.writer.publish("other", "x", kQoS1, true);
  world.pass(kSecond);
  PlainClient reader(world.node, {.id = "reader", .expiry_s = kHour, .window = 256});
  reader.subscribe("tree/#");
  world.await([&] { return !reader.topics.empty(); });
  world.writer.publish("tree/live", "", kQoS0);
  world.pass(5 * kMillisecond);
  reader.subscribe("other");
  BOOST_REQUIRE(reader.topics.size() < 500U);
  world.await([&] { return reader.topics.size() == 1002; });
  BOOST_TEST(before(reader, "tree/live") >= 1000U);
}

BOOST_AUTO_TEST_CASE(qos_1_from_an_inbox_passes_no_queued_qos_0) {
  Tree world(with_queue(64 << 20));
  PlainClient reader(world.node, {.id = "reader", .expiry_s = kHour});
  reader.subscribe("#");
  world.pass(kSecond);
  reader.set_reading(false);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 20; ++i) world.writer.publish("data", std::string(5000, 'x'), kQoS0);
    world.writer.publish("end/" + std::to_string(round), "");
  }
  world.pass(2 * kSecond);
  reader.set_reading(true);
  world.await([&] { return reader.topics.size() == 63; });
  for (std::size_t round = 0; round < 3; ++round)
    BOOST_TEST(before(reader, "end/" + std::to_string(round)) >= 21 * round + 20);
}

BOOST_AUTO_TEST_CASE(qos_0_passes_a_feed_that_waits_behind_a_backlog) {
  Tree world;
  world.retain(1, 1);
  PlainClient reader(world.node, {.id = "reader", .window = 1});
  reader.hangs = true;
  reader.subscribe("jobs/#");
  world.pass(kSecond);
  for (int i = 0; i < 3; ++i) world.writer.publish("jobs/a", "");
  world.pass(kSecond);
  reader.subscribe("tree/#");
  world.pass(100 * kMillisecond);
  world.writer.publish("jobs/live", "", kQoS0);
  world.pass(100 * kMillisecond);
  BOOST_TEST(reader.count("live") == 1U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::retained_first_test
