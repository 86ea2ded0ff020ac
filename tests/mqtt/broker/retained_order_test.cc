#include "mqtt/broker/retained/retained_order.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "mqtt/broker/retained/newest_numbers.h"

namespace skald::broker::retained_order_test {
namespace {

constexpr mqtt::TimeMs kWindowMs = RetainedOrder::kWindowMs;

struct Order {
  void subscribe(std::uint64_t session, const std::string& filter, mqtt::TimeMs now_ms) {
    order.subscribed(session, {.filter = filter}, now_ms);
    order.begin(session, {.filter = filter}, 100, true, now_ms);
  }
  void tick(mqtt::TimeMs now_ms) {
    order.tick(now_ms, [](std::uint64_t) { return false; });
  }

  RetainedOrder order;
};

BOOST_FIXTURE_TEST_SUITE(retained_order, Order)

BOOST_AUTO_TEST_CASE(finding_nothing_is_remembered_only_while_live_copies_may_come) {
  const auto is_remembered = [this](std::uint64_t number, mqtt::TimeMs now_ms) {
    order.subscribed(1, {.filter = "a"}, now_ms);
    order.begin(1, {.filter = "a"}, number, false, now_ms);
    return order.watches(1);
  };
  BOOST_TEST(!is_remembered(0, 0));
  BOOST_TEST(is_remembered(100, 5));
  BOOST_TEST(is_remembered(100, 4 + kWindowMs));
  BOOST_TEST(!is_remembered(100, 5 + kWindowMs));
  BOOST_TEST(is_remembered(101, 6 + kWindowMs));
}

BOOST_AUTO_TEST_CASE(a_feed_is_remembered_though_an_overlapping_subscribe_found_nothing) {
  const retain::Feed::Wanted first{.filter = "a"}, second{.filter = "a", .replaces = true};
  order.subscribed(1, first, 0);
  order.subscribed(1, second, 0);
  order.begin(1, first, 0, false, 0);
  order.begin(1, second, 101, true, 0);
  mqtt::PublicationView late;
  late.topic = "a";
  late.info.retain_number = 100;
  BOOST_REQUIRE(order.watches(1));
  BOOST_TEST(order.judge(1, late, 1));
  BOOST_TEST(order.fed_up_to(1, "a") == 101U);
  BOOST_TEST(order.fed_up_to(1, "b") == 0U);
}

BOOST_AUTO_TEST_CASE(a_late_copy_does_not_bring_back_a_fed_message_that_was_overtaken) {
  order.begin(1, {.filter = "a", .replaces = true}, 100, true, 0);
  mqtt::PublicationView live;
  live.topic = "a";
  for (const std::uint64_t number : {101, 99}) {
    live.info.retain_number = number;
    BOOST_TEST(order.judge(1, live, 1));
    BOOST_TEST(order.is_overtaken(1, "a"));
  }
}

BOOST_AUTO_TEST_CASE(a_session_is_forgotten_with_its_last_subscription) {
  subscribe(1, "a", 0);
  subscribe(1, "b", 0);
  order.cancel(1, "a");
  BOOST_TEST(order.watches(1));
  order.cancel(1, "b");
  BOOST_TEST(!order.watches(1));
}

BOOST_AUTO_TEST_CASE(a_cancelled_subscription_does_not_shorten_the_window_of_the_next) {
  subscribe(1, "a", 0);
  subscribe(2, "a", 1);
  order.cancel(1, "a");
  subscribe(1, "b", kWindowMs - 1);
  tick(2 * kWindowMs - 2);
  BOOST_TEST(order.watches(1));
  BOOST_TEST(!order.watches(2));
  tick(2 * kWindowMs);
  BOOST_TEST(!order.watches(1));
}

BOOST_AUTO_TEST_CASE(the_newest_number_of_a_topic_is_never_too_low) {
  Random random(1);
  NewestNumbers table;
  std::uint64_t newest[4] = {};
  for (std::uint64_t base = 1; base < 1ULL << 40; base += random.below(100) == 0 ? 1ULL << 33 : 1) {
    const std::uint64_t topic = random.below(4), number = base + random.below(20);
    newest[topic] = std::max(newest[topic], number);
    BOOST_REQUIRE_GE(table.add(topic << 32, number), newest[topic]);  // all in one slot
  }
}

BOOST_AUTO_TEST_CASE(one_other_topic_in_the_slot_does_not_raise_the_newest_number) {
  constexpr std::uint64_t a = 1ULL << 32, b = 2ULL << 32;
  NewestNumbers table;
  BOOST_TEST(table.add(a, 9) == 9U);
  BOOST_TEST(table.add(b, 5) == 5U);
  BOOST_TEST(table.add(b, 4) == 5U);
  BOOST_TEST(table.add(a, 7) == 9U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::retained_order_test
