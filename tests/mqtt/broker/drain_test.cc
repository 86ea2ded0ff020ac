// Tests the rate at which clients are disconnected while an operator drains the node.
#include "mqtt/broker/connections/drain.h"

#include <boost/test/unit_test.hpp>

namespace skald::broker::drain_test {
namespace {

constexpr mqtt::TimeMs kStart = 1'000'000;
constexpr mqtt::TimeMs kTick = 100;

/// Returns how many clients one loop disconnects within `seconds`, on a node with `loops` loops.
std::size_t leaves(std::uint32_t rate, std::uint16_t loops, std::uint64_t seconds) {
  Drain drain(loops);
  drain.due(kStart);
  drain.set(rate);
  std::size_t all = 0;
  for (mqtt::TimeMs now = kTick; now <= seconds * 1000; now += kTick) {
    all += drain.due(kStart + now);
  }
  return all;
}

BOOST_AUTO_TEST_SUITE(drain)

BOOST_AUTO_TEST_CASE(the_loops_share_the_rate) {
  BOOST_TEST(leaves(100, 1, 10) == 1000U);
  BOOST_TEST(leaves(100, 4, 10) == 250U);
  BOOST_TEST(leaves(1, 4, 10) == 2U);
  BOOST_TEST(leaves(0, 1, 10) == 0U);
  BOOST_TEST(leaves(Drain::kOff, 1, 10) == 0U);
}

BOOST_AUTO_TEST_CASE(a_standstill_is_not_made_up_for) {
  Drain drain(1);
  BOOST_TEST(drain.due(kStart) == 0U);
  drain.set(10);
  BOOST_TEST(drain.is_on());
  BOOST_TEST(drain.due(kStart + 60'000) == 10U);
  drain.set(Drain::kOff);
  BOOST_TEST(!drain.is_on());
  BOOST_TEST(drain.due(kStart + 61'000) == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::drain_test
