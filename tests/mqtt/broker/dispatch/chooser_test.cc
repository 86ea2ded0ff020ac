// Tests how the broker chooses the member of a shared group that gets a QoS 0 message.
#include "mqtt/broker/dispatch/chooser.h"

#include <boost/test/unit_test.hpp>
#include <map>
#include <vector>

#include "config/base/random.h"

namespace skald::dispatch {
namespace {

constexpr auto kAllReady = [](std::size_t) { return true; };

BOOST_AUTO_TEST_CASE(takes_turns) {
  Chooser chooser(1);
  const std::size_t first = chooser.choose(7, 4, kAllReady);
  for (std::size_t i = 1; i < 40; ++i) {
    // Passing the turn number 6 selects member 6 % 4, and leaves the round-robin position
    // unchanged.
    BOOST_CHECK_EQUAL(chooser.choose(7, 4, kAllReady, 6), 2U);
    BOOST_CHECK_EQUAL(chooser.choose(7, 4, kAllReady), (first + i) % 4);
  }
}

BOOST_AUTO_TEST_CASE(who_comes_first) {
  const auto shares = [](const std::vector<bool>& ready) {
    Chooser chooser(5);
    std::vector<int> count(ready.size());
    for (int i = 0; i < 60; ++i)
      ++count.at(chooser.choose(7, ready.size(), [&](std::size_t k) { return ready.at(k); }));
    return count;
  };
  BOOST_TEST(shares({true, false, true}) == (std::vector{30, 0, 30}));
  BOOST_TEST(shares({false, true, false}) == (std::vector{0, 60, 0}));
  BOOST_TEST(shares({false, false, false}) == (std::vector{20, 20, 20}));
}

BOOST_AUTO_TEST_CASE(starts_differ_by_seed) {
  std::map<std::size_t, int> starts;
  for (std::uint64_t seed = 0; seed < 1000; ++seed)
    ++starts[Chooser(seed).choose(7, 10, kAllReady)];
  BOOST_CHECK_EQUAL(starts.size(), 10U);
  for (const auto& [start, count] : starts) BOOST_CHECK_GT(count, 50);
}

BOOST_AUTO_TEST_CASE(groups_have_their_own_turn_and_are_forgotten) {
  Chooser chooser(3, 100);
  const std::uint64_t group = group_hash("t", "$share/g/a");
  const std::size_t first = chooser.choose(group, 5, kAllReady);
  chooser.choose(group_hash("t", "$share/g/b"), 5, kAllReady);
  chooser.choose(group_hash("t", "$share/h/a"), 5, kAllReady);
  chooser.choose(group_hash("u", "$share/g/a"), 5, kAllReady);
  BOOST_CHECK_EQUAL(chooser.groups(), 4U);
  BOOST_CHECK_EQUAL(chooser.choose(group, 5, kAllReady), (first + 1) % 5);
  chooser.age();
  // age() keeps the round-robin position of a group that was used recently.
  BOOST_CHECK_EQUAL(chooser.choose(group, 5, kAllReady), (first + 2) % 5);
  BOOST_CHECK_EQUAL(chooser.groups(), 4U);
  chooser.age();
  BOOST_CHECK_EQUAL(chooser.groups(), 1U);
  for (std::uint64_t i = 0; i < 10'000; ++i) {
    chooser.choose(i, 5, kAllReady);
    BOOST_REQUIRE_LE(chooser.groups(), 200U);
  }
}

BOOST_AUTO_TEST_CASE(members_that_come_and_go) {
  Chooser chooser(9);
  Random random(9);
  for (int i = 0; i < 10'000; ++i) {
    const std::uint64_t size = random.between(1, 7);
    const std::uint64_t ready = random.below(1U << size);
    const auto is_ready = [ready](std::size_t k) { return (ready >> k & 1) == 1; };
    const std::size_t chosen = chooser.choose(7, size, is_ready);
    BOOST_REQUIRE(chosen < size && (ready == 0 || is_ready(chosen)));
  }
}

}  // namespace
}  // namespace skald::dispatch
