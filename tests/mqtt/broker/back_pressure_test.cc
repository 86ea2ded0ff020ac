// Publishers wait for a receiver that does not read, but no longer than necessary. The tests run on
// one loop and on two, with publisher and receiver on the same loop or on different loops.
#include <boost/test/unit_test.hpp>
#include <functional>

#include "tests/mqtt/broker/plain_client.h"

namespace skald::broker::back_pressure_test {
namespace {

const std::string kTopic(500, 't');  // a long topic makes the messages large
constexpr int kBurst = 60;

struct Pair {
  Pair(std::uint16_t loops, std::uint64_t seed, std::int32_t timeout_ms)
      : world(options(loops, timeout_ms), seed) {
    world.subscribe(sink, kTopic, QoS::at_most_once);
  }
  static sim::MqttNodeOptions options(std::uint16_t loops, std::int32_t timeout_ms) {
    sim::MqttNodeOptions options;
    options.loops = loops;
    options.socket_bytes = 1000;
    options.config.mqtt.write_buffer_low = 2000;
    options.config.mqtt.write_buffer_high = 64'000;
    options.config.mqtt.publisher_credit = 4000;
    options.config.mqtt.slow_receiver_timeout_ms = timeout_ms;
    return options;
  }
  /// Publishes one message at a time. This keeps each of the broker's reads much smaller than
  /// `write_buffer_high`, as in a default configuration.
  void publish(int times) {
    for (int i = 0; i < times; ++i) {
      source.publish(kTopic, QoS::at_most_once);
      world.pass(5 * kMillisecond);
    }
    world.pass(kSecond / 2);
  }
  bool is_held() { return !world.node.unrest().empty(); }

  World world;
  MqttConnection& source = world.connect("source");
  MqttConnection& sink = world.connect("sink");
};

void on_all_loops(std::int32_t timeout_ms, const std::function<void(Pair&)>& test) {
  for (const std::uint16_t loops : {std::uint16_t{1}, std::uint16_t{2}}) {
    for (std::uint64_t seed = 1; seed <= 4; ++seed) {
      BOOST_TEST_CONTEXT(loops << " loops, seed " << seed) {
        Pair pair(loops, seed, timeout_ms);
        test(pair);
      }
    }
  }
}

BOOST_AUTO_TEST_SUITE(back_pressure)

BOOST_AUTO_TEST_CASE(nothing_is_lost_while_publishers_wait) {
  on_all_loops(60'000, [](Pair& pair) {
    pair.sink.set_reading(false);
    pair.publish(kBurst);
    BOOST_TEST(pair.is_held());
    pair.sink.set_reading(true);
    pair.world.pass(kSecond);
    BOOST_TEST(pair.world.delivered(pair.sink) == std::size_t{kBurst});
    BOOST_TEST(!pair.is_held());
  });
}

BOOST_AUTO_TEST_CASE(a_receiver_that_is_too_slow_holds_nobody_up) {
  on_all_loops(1000, [](Pair& pair) {
    pair.sink.set_reading(false);
    pair.publish(kBurst);
    BOOST_TEST(pair.is_held());
    pair.world.pass(3 * kSecond);
    BOOST_TEST(!pair.is_held());
    pair.sink.set_reading(true);
    pair.world.pass(kSecond);
    const std::size_t some = pair.world.delivered(pair.sink);
    BOOST_TEST(some > 0U);
    BOOST_TEST(some < std::size_t{kBurst});
    pair.publish(1);  // the receiver has caught up, so this message is not dropped
    BOOST_TEST(pair.world.delivered(pair.sink) == some + 1);
  });
}

/// The publishers are released long before their wait times out.
BOOST_AUTO_TEST_CASE(a_receiver_that_ends_lets_its_publishers_go) {
  on_all_loops(60'000, [](Pair& pair) {
    MqttConnection& other = pair.world.connect("other");
    pair.world.subscribe(other, kTopic, QoS::at_most_once);
    pair.sink.set_reading(false);
    pair.publish(kBurst);
    BOOST_TEST(pair.is_held());
    pair.sink.abort();
    pair.world.pass(kSecond);
    BOOST_TEST(!pair.is_held());
    BOOST_TEST(pair.world.delivered(other) == std::size_t{kBurst});
  });
}

/// Each new receiver would be worth a second of its own.
BOOST_AUTO_TEST_CASE(by_default_a_publisher_waits_one_second_for_all_receivers_of_qos_0) {
  on_all_loops(-1, [](Pair& pair) {
    const auto late_ms = [&pair](const std::string& name) {
      MqttConnection& stalled = pair.world.connect(name);
      pair.world.subscribe(stalled, kTopic, QoS::at_most_once);
      stalled.set_reading(false);
      int waited_ms = 0;
      for (int i = 0; i < 20; ++i) {
        const std::size_t before = pair.world.stage.history.acked;
        pair.source.publish(kTopic, QoS::at_least_once);
        for (pair.world.pass(20 * kMillisecond); pair.world.stage.history.acked == before;
             ++waited_ms)
          pair.world.pass(kMillisecond);
      }
      return waited_ms;
    };
    BOOST_TEST(late_ms("first") > 900);
    BOOST_TEST(late_ms("second") + late_ms("third") + late_ms("fourth") <= 200);
    pair.world.pass(60 * kSecond);
    const int rested = late_ms("fifth");
    BOOST_TEST((rested > 900 && rested <= 1200), rested);
    BOOST_TEST(pair.world.delivered(pair.sink) == 100U);
  });
}

BOOST_AUTO_TEST_CASE(a_publisher_may_end_while_it_waits) {
  on_all_loops(60'000, [](Pair& pair) {
    pair.sink.set_reading(false);
    pair.publish(kBurst);
    pair.source.abort();
    pair.world.pass(kSecond);
    pair.sink.set_reading(true);
    pair.world.pass(kSecond);
    BOOST_TEST(!pair.is_held());
  });
}

/// The writer is on the readers' loop, on another one, or on another node.
BOOST_AUTO_TEST_CASE(stalled_readers_stay_within_the_share_on_every_path) {
  constexpr std::uint64_t kBudget = 4 << 20;
  constexpr std::uint16_t kMessages = 60;
  const auto burst = [&](int distance, std::uint32_t expiry_s, QoS qos, bool retain) {
    BOOST_TEST_INFO_SCOPE("distance " << distance << ", expiry " << expiry_s << ", QoS "
                                      << static_cast<int>(qos) << ", retain " << retain);
    sim::MqttNodeOptions options = distance == 2 ? kThreeUnsliced : sim::MqttNodeOptions();
    options.delivery_bytes = kBudget * options.loops;
    World world(options);
    std::deque<PlainClient> readers;
    for (int i = 0; i < 100; ++i) {
      readers.emplace_back(world.node,
                           PlainClient::Options{.id = std::to_string(i), .expiry_s = expiry_s});
      readers.back().subscribe("t");
    }
    PlainClient writer(*world.cluster.nodes.back(),
                       {.id = "writer", .loop = static_cast<std::uint16_t>(distance % 2)});
    world.pass(2 * kSecond);
    for (std::size_t i = 1; i < readers.size(); ++i) readers[i].set_reading(false);
    std::vector<session::testing::Publish> packets;
    for (std::uint16_t id = 1; id <= kMessages; ++id)
      packets.push_back({"t", std::string(1500, 'x'), qos, id, false, retain});
    writer.write(packets);
    world.pass(2 * kSecond);
    BOOST_TEST(kBudget - world.node.broker_of(0).report().delivery_memory.free <=
               tenant::room_of(0, kBudget));
    BOOST_TEST(readers[0].topics.size() == kMessages);
    for (PlainClient& reader : readers) reader.set_reading(true);
    world.pass(5 * kSecond);
    // From another node, each persistent session gets a copy of its own, and those fill the share.
    if (distance < 2 || expiry_s == 0 || qos != QoS::at_most_once)
      BOOST_TEST(readers.back().topics.size() == kMessages);
  };
  for (const int distance : {0, 1, 2}) {
    for (const QoS qos : {QoS::at_most_once, QoS::at_least_once}) {
      burst(distance, 0, qos, false);
      burst(distance, 0, qos, true);
      burst(distance, kHour, qos, false);
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::back_pressure_test
