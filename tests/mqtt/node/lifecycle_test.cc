// Tests the paths of a node's lifecycle that the simulator does not cover (see
// tests/sim/cases/operator_cases.cc).
#include "mqtt/node/lifecycle.h"

#include <boost/test/unit_test.hpp>

#include "kv/timing.h"

namespace skald::node::lifecycle_test {
namespace {

std::vector<Step> steps_of(Lifecycle& lifecycle) {
  std::vector<Step> steps;
  while (const auto step = lifecycle.next_step()) steps.push_back(*step);
  return steps;
}

landscape::NodeStatus of_cluster(std::uint64_t cluster, bool founds) {
  landscape::NodeStatus status;
  status.cluster = ClusterId{cluster};
  status.founds = founds;
  return status;
}

void begin(Lifecycle& lifecycle) {
  lifecycle.stores_opened();
  for (int i = 0; i < 3; ++i) lifecycle.store_started(EpochNumber{500});
  // The new epoch number must exceed the stored one (500), even though the clock says only 100.
  BOOST_TEST(lifecycle.begin_epoch(100).value == 502U);
  for (int i = 0; i < 3; ++i) lifecycle.last_epoch_ended();
}

BOOST_AUTO_TEST_CASE(a_node_that_was_alone_empties_its_directory_to_join_another_cluster) {
  Lifecycle lifecycle({true, ClusterId{1}, true});
  lifecycle.on_status(of_cluster(2, false));
  BOOST_CHECK(steps_of(lifecycle) == std::vector{Step::empty_directory});
}

BOOST_AUTO_TEST_CASE(a_node_that_was_alone_founds_with_the_ranges_that_it_has) {
  Lifecycle lifecycle({true, ClusterId{1}, true});
  lifecycle.on_status(of_cluster(1, true));
  BOOST_CHECK(steps_of(lifecycle) == (std::vector{Step::settle, Step::open_stores}));
  BOOST_TEST(!lifecycle.state().founds);
}

BOOST_AUTO_TEST_CASE(a_stop_without_a_majority_gives_up_commits_and_does_not_blame_the_disk) {
  Lifecycle lifecycle({true, {}, false});
  lifecycle.on_status(of_cluster(1, false));
  begin(lifecycle);
  lifecycle.tick(timing::kWaitForVotersUs, {});
  BOOST_CHECK(steps_of(lifecycle).back() == Step::open_listeners);
  BOOST_TEST(lifecycle.take_notices().size() == 1U);  // a notice about too few voters
  lifecycle.serves();
  lifecycle.stop();
  const std::uint64_t closing_us = timing::kWaitForVotersUs + timing::kAwaitHandOverUs;
  lifecycle.tick(closing_us, {});
  BOOST_CHECK(steps_of(lifecycle) == (std::vector{Step::hand_over, Step::close_clients}));
  BOOST_TEST(!lifecycle.state().cannot_commit);
  lifecycle.tick(closing_us + timing::kAwaitCommitsUs, {});
  BOOST_TEST(lifecycle.state().cannot_commit);
  BOOST_TEST(!lifecycle.state().disk_full);
}

BOOST_AUTO_TEST_CASE(the_loops_start_with_the_first_lease_or_after_a_tick_without_one) {
  const std::uint64_t rows[][2] = {{1000, timing::kLivenessUs}, {timing::kTickUs, 0}};
  for (const auto& [now_us, leases_until_us] : rows) {
    Lifecycle lifecycle({true, {}, false});
    lifecycle.listens();
    lifecycle.tick(now_us - 1, {.leases_until_us = 0});
    BOOST_TEST(steps_of(lifecycle).empty());
    lifecycle.tick(now_us, {.leases_until_us = leases_until_us});
    lifecycle.tick(now_us, {.leases_until_us = leases_until_us});
    BOOST_CHECK(steps_of(lifecycle) == std::vector{Step::serve});
  }
}

BOOST_AUTO_TEST_CASE(clients_leave_at_a_pace_that_keeps_time_for_the_stop) {
  constexpr std::uint64_t kSecond = 1'000'000;
  const std::uint32_t rows[][5] = {{60, 50'000, 1, 1000, 50}, {10, 50'000, 1, 10'000, 5},
                                   {60, 400, 1, 100, 4},      {60, 0, 1, 100, 3},
                                   {2, 0, 1, 100, 1},         {60, 40'000, 2, 1000, 20}};
  for (const auto& [grace_s, clients, time_scale, rate, seconds] : rows) {
    Lifecycle lifecycle({true, {}, false, time_scale});
    lifecycle.leave(grace_s * kSecond, clients);
    lifecycle.on_status(of_cluster(1, false));  // the status says that the node is not drained
    BOOST_CHECK(lifecycle.state().drain_rate == rate);
    lifecycle.tick(seconds * kSecond - 1, {});
    BOOST_TEST(!lifecycle.has_left());
    lifecycle.tick(seconds * kSecond, {});
    BOOST_TEST(lifecycle.has_left());
  }
  Lifecycle alone({});
  alone.leave(60 * kSecond, 50'000);
  BOOST_TEST(alone.has_left());
  Lifecycle cut_off({true, {}, false});
  cut_off.leave(60 * kSecond, 50'000);
  cut_off.tick(timing::kUnreadyUs, {.leases_until_us = 0});
  BOOST_TEST(cut_off.has_left());
}

BOOST_AUTO_TEST_CASE(a_low_disk_keeps_nothing_more_but_still_commits) {
  Lifecycle lifecycle({});
  lifecycle.tick(0, {.disk_is_low = true});
  BOOST_TEST((lifecycle.state().disk_full && !lifecycle.state().cannot_commit));
  lifecycle.tick(0, {.disk_fails = true});
  BOOST_TEST((lifecycle.state().disk_full && lifecycle.state().cannot_commit));
  lifecycle.tick(0, {});
  BOOST_TEST(why_not_ready(lifecycle.state()).empty());
}

}  // namespace
}  // namespace skald::node::lifecycle_test
