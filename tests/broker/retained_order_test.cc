#include "mqtt/broker/subscriptions/retained_order.h"

#include <boost/test/unit_test.hpp>

namespace skald::broker::retained_order_test {
namespace {

constexpr mqtt::TimeMs kWindowMs = RetainedOrder::kWindowMs;

struct Order {
  void subscribe(std::uint64_t session, const std::string& filter, mqtt::TimeMs now_ms) {
    order.subscribed(session, {.filter = filter}, now_ms);
    order.begin(session, filter, 100);
  }
  void tick(mqtt::TimeMs now_ms) {
    order.tick(now_ms, [](std::uint64_t) { return false; });
  }

  RetainedOrder order;
};

BOOST_FIXTURE_TEST_SUITE(retained_order, Order)

BOOST_AUTO_TEST_CASE(a_snapshot_is_settled_one_window_after_its_last_publish) {
  constexpr mqtt::TimeMs kPublishedMs = 1'700'000'000'000;
  BOOST_TEST(RetainedOrder::is_settled(0, 0));
  BOOST_TEST(!RetainedOrder::is_settled(kPublishedMs * 1000, kPublishedMs - 1));
  BOOST_TEST(!RetainedOrder::is_settled(kPublishedMs * 1000, kPublishedMs + kWindowMs - 1));
  BOOST_TEST(RetainedOrder::is_settled(kPublishedMs * 1000, kPublishedMs + kWindowMs));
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

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::retained_order_test
