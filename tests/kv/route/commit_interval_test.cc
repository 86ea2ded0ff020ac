#include "kv/route/commit_interval.h"

#include <boost/test/unit_test.hpp>

namespace skald::route::commit_interval_test {
namespace {

constexpr std::uint64_t kStartUs = 10'000'000;

CommitInterval of(std::uint64_t connections, CommitInterval::Stage stage = {},
                  std::uint64_t interval_us = 5000) {
  CommitInterval interval(interval_us, stage);
  // The first release begins the half second, and so forgets.
  interval.add(1);
  interval.release(kStartUs - 100'000);
  for (std::uint64_t number = 1; number <= connections; ++number) interval.count(number);
  return interval;
}

/// Adds work, and returns how long it has to wait.
std::uint64_t wait_of(CommitInterval& interval, std::uint64_t after_us, std::size_t bytes = 100) {
  interval.add(bytes);
  return interval.release(kStartUs + after_us);
}

BOOST_AUTO_TEST_SUITE(commit_interval)

BOOST_AUTO_TEST_CASE(work_of_a_crowd_leaves_once_in_each_interval_and_at_once_after_a_pause) {
  CommitInterval interval = of(100);
  BOOST_TEST(wait_of(interval, 1000) == 0U);
  BOOST_TEST(wait_of(interval, 1500) == 3500U);
  BOOST_TEST(interval.release(kStartUs + 4999) == 1U);
  BOOST_TEST((interval.release(kStartUs + 5000) == 0U && !interval.holds()));
  BOOST_TEST(wait_of(interval, 5001) == 4999U);
  BOOST_TEST(wait_of(interval, 5002, CommitInterval::kFullBytes) == 0U);
  BOOST_TEST(wait_of(interval, 23'000) == 0U);
}

BOOST_AUTO_TEST_CASE(a_stage_gathers_exactly_what_it_would_hold) {
  for (const std::uint64_t connections : {3, 100}) {
    CommitInterval interval = of(connections);
    for (const std::uint64_t after_us : {1000, 1500, 4999, 5000, 5001, 23'000}) {
      const CommitInterval::Gathering gathering = interval.gathering(kStartUs + after_us).value();
      CommitInterval filled = interval;
      BOOST_TEST(wait_of(filled, after_us, gathering.bytes) == 0U);
      BOOST_TEST(wait_of(interval, after_us) == gathering.us);
    }
    BOOST_TEST(!interval.gathering(kStartUs + 1'000'000));
  }
}

BOOST_AUTO_TEST_CASE(a_forwarder_is_ahead_of_the_leader) {
  CommitInterval interval = of(100, CommitInterval::Stage::forwarder);
  wait_of(interval, 0);
  BOOST_TEST(wait_of(interval, 1000) == 3000U);
}

BOOST_AUTO_TEST_CASE(a_handful_never_waits_and_nobody_does_if_it_is_off) {
  for (CommitInterval interval : {of(CommitInterval::kHandful), of(100, {}, 0)}) {
    for (std::uint64_t us = 0; us < 10; ++us) BOOST_TEST(wait_of(interval, us) == 0U);
  }
}

BOOST_AUTO_TEST_CASE(a_crowd_is_forgotten_within_a_second_and_passed_on_meanwhile) {
  CommitInterval interval = of(100), next = of(0);
  for (const std::uint64_t us : {0U, 1U}) {
    next.add(1, interval.senders());
    BOOST_TEST((next.release(kStartUs + us) > 0) == (us > 0));
  }
  for (const std::uint64_t us : {0U, 500'000U, 500'001U}) BOOST_TEST(wait_of(interval, us) == 0U);
}

BOOST_AUTO_TEST_CASE(a_clock_that_steps_back_holds_nothing_longer_than_an_interval) {
  CommitInterval interval = of(100);
  wait_of(interval, 400'000);
  BOOST_TEST(wait_of(interval, 0) == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::route::commit_interval_test
