// Tests that a publisher's QoS 0 messages to an inbox stay in order with its QoS 1 and 2 messages.
#include "mqtt/state/inbox/qos_order.h"

#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "mqtt/state/inbox/client.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::qos_order_test {
namespace {

constexpr QosOrder::Link kLink = 1;
constexpr QosOrder::Link kOther = 2;

Unlogged message(std::string_view payload, const char* client_id = "c") {
  Unlogged one{publication(payload), {}};
  one.target.name = {"t", client_id};
  one.target.qos = codec::QoS::at_most_once;
  return one;
}

std::string payloads(const std::vector<Unlogged>& messages) {
  std::string all;
  for (const Unlogged& one : messages) {
    if (!all.empty()) all += ' ';
    all += one.publication->payload();
  }
  return all;
}

BOOST_AUTO_TEST_SUITE(qos_order)

BOOST_AUTO_TEST_CASE(waits_for_inserts_of_its_publisher_only) {
  tenant::Budget memory(16 << 20);
  QosOrder order(memory);
  BOOST_TEST(order.pass(kLink, message("a")));
  BOOST_TEST(payloads(order.take_ready()) == "a");
  BOOST_TEST(order.begin(kLink).empty());
  BOOST_TEST(order.begin(kLink).empty());
  BOOST_TEST(order.pass(kLink, message("b")));
  BOOST_TEST(order.pass(kOther, message("of another")));
  BOOST_TEST(order.pass(kLink, message("c")));
  BOOST_TEST(payloads(order.take_ready()) == "of another");
  order.end(kLink);
  BOOST_TEST(order.take_ready().empty());
  BOOST_TEST(order.waiting_bytes() > 0U);
  order.end(kLink);
  BOOST_TEST(payloads(order.take_ready()) == "b c");
  BOOST_TEST(order.waiting_bytes() == 0U);
  BOOST_TEST(order.empty());
}

BOOST_AUTO_TEST_CASE(goes_in_front_of_the_next_insert) {
  tenant::Budget memory(16 << 20);
  QosOrder order(memory);
  order.begin(kLink);
  order.pass(kLink, message("a"));
  BOOST_TEST(payloads(order.begin(kLink)) == "a");
  order.end(kLink);
  order.end(kLink);
  BOOST_TEST(order.empty());
}

BOOST_AUTO_TEST_CASE(what_waits_is_bounded) {
  tenant::Budget memory(16 << 20);
  QosOrder order(memory);
  order.begin(kLink);
  std::size_t taken = 0;
  while (order.pass(kLink, message(std::string(100'000, 'x')))) ++taken;
  BOOST_TEST(taken > 100U);
  BOOST_TEST(memory.free() > 0U);
  BOOST_TEST(order.pass(kLink, {mqtt::Publication::make({}, "neighbour", "a", {}, "m"), {}}));
  BOOST_TEST(order.pass(kOther, message("of another")));
  order.end(kLink);
  BOOST_TEST(memory.held() == 0U);
}

/// The machine passes QoS 0 messages to the client in order, and stores none of them.
BOOST_AUTO_TEST_CASE(through_the_log) {
  Range range;
  Attach attach;
  attach.name = {"t", "c"};
  attach.owner = owner(1, 1);
  attach.expiry_s = 60;
  const Incarnation me = range(attach).incarnation;
  Command command;
  for (const char* payload : {"on", "off"}) {
    Insert insert;
    insert.publication = static_cast<std::uint32_t>(command.publications.size());
    insert.targets.push_back(message(payload).target);
    if (command.publications.empty()) insert.targets[0].qos = codec::QoS::at_least_once;
    command.publications.push_back(publication(payload));
    command.operations.emplace_back(insert);
  }
  range.apply(command);
  const std::vector<Deliver> told = range.effects<Deliver>();
  BOOST_REQUIRE_EQUAL(told.size(), 2);
  BOOST_TEST(told[0].seq == 1U);
  BOOST_TEST(told[1].seq == 0U);
  BOOST_TEST(told[1].publication->payload() == "off");
  BOOST_TEST(range.queue({"t", "c"}) == "on");
  range(Detach{{"t", "c"}, me, Detach::Why::broken, {}, 0});
  range.apply(command);
  BOOST_TEST(range.effects<Deliver>().empty());
  BOOST_TEST(range.queue({"t", "c"}) == "on on");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::qos_order_test
