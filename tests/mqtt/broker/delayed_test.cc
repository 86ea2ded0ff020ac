// The order of delayed messages whose receiver has no room when they are due.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/broker/plain_client.h"
#include "tests/sim/nodes/shop.h"

namespace skald::broker::delayed_test {
namespace {

BOOST_AUTO_TEST_SUITE(delayed)

/// "open" is refused after 1, 2, 4 and 8 s, and tried again after 16 s. "close" is due before that.
BOOST_AUTO_TEST_CASE(a_later_message_waits_for_an_earlier_one_of_its_topic_only) {
  for (const sim::MqttNodeOptions& options : {sim::MqttNodeOptions{}, kThree}) {
    sim::Shop shop(options);
    shop.declare(sim::kGroup, {.ordered = true, .max_bytes = 4096});
    PlainClient writer(shop.node, {.id = "writer"});
    PlainClient other_writer(shop.node, {.id = "other writer"});
    PlainClient worker(shop.node, {.id = "worker"});
    PlainClient neighbour(shop.node, {.id = "neighbour"});
    neighbour.subscribe("b");
    do {
      writer.publish("a/door", std::string(writer.acks.size() < 3 ? 1000 : 1, 'x'));
      shop.pass(200 * kMillisecond);
    } while (writer.acks.back().reason == codec::ReasonCode::success);
    other_writer.publish("$delayed/14/a/door", "close");
    writer.publish("$delayed/1/a/door", "open");
    writer.publish("$delayed/5/b", "unrelated");
    shop.pass(6 * kSecond);
    BOOST_TEST(neighbour.payloads.size() == 1U);
    shop.pass(5 * kSecond);
    worker.subscribe(sim::kGroup);
    shop.pass(8 * kSecond);
    std::erase_if(worker.payloads, [](const std::string& one) { return one.front() == 'x'; });
    BOOST_TEST(worker.payloads == (session::testing::Lines{"open", "close"}),
               boost::test_tools::per_element());
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::delayed_test
