// A client may repeat its oldest publish of QoS 1 on a live connection, as esp-mqtt does when a
// PUBACK is late. Until that PUBACK is sent, both are one message.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/broker/plain_client.h"

namespace skald::broker::duplicates_test {
namespace {

using session::testing::Lines;
using session::testing::Publish;

const Publish kOpen{"door", "open", QoS::at_least_once, 101};
const Publish kClosed{"door", "closed", QoS::at_least_once, 102};
const Publish kOpenAgain{"door", "open", QoS::at_least_once, 101, true};

BOOST_AUTO_TEST_SUITE(duplicates)

BOOST_AUTO_TEST_CASE(a_repeat_while_the_disk_holds_back_the_ack_is_the_same_message) {
  World world;
  PlainClient reader(world.node, {.id = "reader", .expiry_s = kHour});
  PlainClient device(world.node, {.id = "device", .version = codec::Version::v311});
  reader.subscribe("door");
  world.pass(kSecond);
  world.node.disk().stall(2 * kSecond);
  device.write({kOpen, kClosed});
  world.pass(kSecond);
  BOOST_REQUIRE(device.acks.empty());
  device.write({kOpenAgain});
  world.pass(3 * kSecond);
  BOOST_TEST(reader.payloads == (Lines{"open", "closed"}), boost::test_tools::per_element());
  BOOST_TEST(device.acks.size() == 2U);
  device.write({kOpenAgain});  // after its PUBACK, the id is free [MQTT-4.3.2-2]
  world.pass(kSecond);
  BOOST_TEST(reader.payloads.size() == 3U);
}

BOOST_AUTO_TEST_CASE(a_repeat_while_the_publisher_is_paused_is_the_same_message) {
  sim::MqttNodeOptions options;
  options.config.mqtt.max_queued_messages = 20;
  World world(options);
  PlainClient reader(world.node, {.id = "reader", .window = 1});
  PlainClient device(world.node, {.id = "device", .version = codec::Version::v311});
  reader.subscribe("#");
  world.pass(kSecond);
  reader.hangs = true;
  Publish oldest = kOpen;
  std::size_t sent = 0;
  for (; device.acks.size() == sent; ++sent) {
    BOOST_REQUIRE(sent < 20);
    oldest.packet_id = static_cast<std::uint16_t>(sent + 10);
    device.write({oldest});
    world.pass(20 * kMillisecond);
  }
  device.write({kClosed});
  world.pass(kSecond);
  oldest.dup = true;
  device.write({oldest});
  world.pass(kSecond);
  BOOST_REQUIRE_EQUAL(device.acks.size(), sent - 1);
  reader.hangs = false;
  reader.acknowledge();
  world.pass(kSecond);
  BOOST_TEST(reader.payloads.back() == "closed");
  BOOST_TEST(reader.payloads.size() == sent + 1);
  BOOST_TEST(device.acks.size() == sent + 1);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::duplicates_test
