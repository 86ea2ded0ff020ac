#include "mqtt/broker/linger.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <utility>
#include <vector>

#include "mqtt/broker/read_pause.h"

namespace skald::broker::linger_test {
namespace {

/// A fixture in which publishes have just been sent, in close succession and without delay. So the
/// next ones may be held back for batching.
struct Lingering {
  explicit Lingering(bool is_alone = true) : linger(is_alone) {
    for (int i = 0; i < 20; ++i) BOOST_TEST(publish(1) == 0U);
  }

  std::uint64_t round(std::uint64_t after_us, bool is_answered = true) {
    const Linger::Plan plan = linger.end_round(now_us += after_us, is_answered);
    pause.end_round(now_us, plan);
    return plan.wait_us;
  }
  std::uint64_t publish(std::uint64_t silent_ms, bool is_answered = true,
                        std::uint64_t after_us = 100) {
    linger.add_publish(true);
    linger.add_burst(silent_ms);
    return round(after_us, is_answered);
  }

  /// Publishes of many clients arrive at equal distances, and each batch is answered at once.
  struct Steady {
    double batch_size = 0;
    std::uint64_t median_wait_us = 0;
    std::uint64_t longest_wait_us = 0;
    int alarms = 0;  // batches that left by a timer
  };
  Steady steady(std::uint64_t gap_us) {
    Steady found;
    std::vector<std::uint64_t> waiting, waits;
    int batches = 0;
    const auto sent = [&] {
      ++batches;
      for (const std::uint64_t us : std::exchange(waiting, {})) waits.push_back(now_us - us);
      round(0);
    };
    for (std::uint64_t next_us = now_us + gap_us; waits.size() < 3000; next_us += gap_us) {
      waiting.push_back(next_us);
      const std::uint64_t due_us = publish(1000, true, next_us - now_us);
      if (due_us >= gap_us) continue;
      if (due_us > 0) ++found.alarms;
      if (due_us == 0 || round(due_us) == 0) sent();
    }
    std::ranges::sort(waits);
    found.batch_size = static_cast<double>(waits.size()) / batches;
    found.median_wait_us = waits[waits.size() / 2];
    found.longest_wait_us = waits.back();
    return found;
  }

  Linger linger;
  ReadPause pause;
  std::uint64_t now_us = 1'000'000;
};

BOOST_FIXTURE_TEST_SUITE(lingering, Lingering)

BOOST_AUTO_TEST_CASE(publishes_in_close_succession_leave_together) {
  const std::uint64_t first_us = publish(1000);
  BOOST_TEST(publish(1000) == first_us - 100);
  BOOST_TEST(linger.holds());
  BOOST_TEST(round(first_us - 100) == 0U);
  BOOST_TEST(!linger.holds());
}

BOOST_AUTO_TEST_CASE(a_client_waits_half_of_its_own_pace_at_most) {
  BOOST_TEST(publish(3, false) == 1000U);
  BOOST_TEST(publish(1000, false) == 900U);
  BOOST_TEST(publish(1, false) == 0U);
}

BOOST_AUTO_TEST_CASE(a_request_waits_only_for_the_last_answer) {
  linger.add_request();
  BOOST_TEST(round(100, false) > 0U);
  BOOST_TEST(round(100) == 0U);
}

BOOST_AUTO_TEST_CASE(after_a_busy_batch_a_request_waits_for_a_period) {
  Lingering cluster(false);
  for (int i = 0; i < 10; ++i) cluster.linger.add_request();
  BOOST_TEST(cluster.round(100) == 0U);
  cluster.linger.add_request();
  BOOST_TEST(cluster.round(1000, false) > 0U);
  BOOST_TEST(cluster.round(1000) == 4000U);
  BOOST_TEST(cluster.round(4000) == 0U);
}

BOOST_AUTO_TEST_CASE(in_a_storm_a_request_waits_even_after_a_small_batch) {
  const auto wait_after_small_batch = [](bool is_alone, std::uint64_t later_us) {
    Lingering node(is_alone);
    for (int i = 0; i < 20; ++i) node.linger.add_request();
    BOOST_TEST(node.round(100) == 0U);
    node.linger.add_request();
    node.round(100, false);
    BOOST_TEST(node.round(node.round(100)) == 0U);  // the small batch leaves
    node.round(100);
    node.linger.add_request();
    if (later_us == 0) return node.round(100);
    BOOST_TEST(node.round(later_us) == 0U);
    node.round(100);
    node.linger.add_request();
    return node.round(100);
  };
  BOOST_TEST(wait_after_small_batch(false, 0) == 3450U);
  BOOST_TEST(wait_after_small_batch(false, 50'000) == 0U);
  BOOST_TEST(wait_after_small_batch(true, 0) == 0U);
}

BOOST_AUTO_TEST_CASE(the_steps_of_one_client_with_many_filters_never_wait) {
  Lingering cluster(false);
  for (int step = 0; step < 3; ++step) {
    for (int filter = 0; filter < 10; ++filter) cluster.linger.add_request();
    BOOST_TEST(cluster.round(1000) == 0U);
    cluster.round(100, false);
  }
}

BOOST_AUTO_TEST_CASE(a_steady_stream_is_batched_without_a_timer_and_with_short_waits) {
  const Steady alone = steady(500);
  BOOST_TEST(alone.batch_size > 3.3);
  BOOST_TEST(alone.median_wait_us <= 500U);
  BOOST_TEST(alone.alarms < 10);
  const Steady replicated = Lingering(false).steady(2000);
  BOOST_TEST(replicated.batch_size > 1.45);
  BOOST_TEST(replicated.median_wait_us == 0U);
  BOOST_TEST(replicated.longest_wait_us <= 3650U);
  BOOST_TEST(replicated.alarms < 10);
}

BOOST_AUTO_TEST_CASE(reading_pauses_under_dense_publishes_unless_a_client_is_answered_at_once) {
  const auto longest_pause_us = [this](std::uint64_t gap_us, int exchange_every) {
    std::uint64_t longest = 0;
    for (int i = 0; i < 400; ++i) {
      if (i % exchange_every == 0) pause.add_exchange();
      const std::uint64_t due_us = publish(1000, true, gap_us);
      BOOST_TEST(pause.us() <= due_us);
      longest = std::max(longest, pause.us());
    }
    return longest;
  };
  BOOST_TEST(longest_pause_us(100, 40) == 0U);
  BOOST_TEST(longest_pause_us(100, 400) == 1000U);
  BOOST_TEST(longest_pause_us(1000, 400) == 0U);
}

BOOST_AUTO_TEST_CASE(a_slow_stream_never_waits) {
  Lingering cluster(false);
  BOOST_TEST(cluster.steady(3850).longest_wait_us == 0U);
}

BOOST_AUTO_TEST_CASE(a_range_that_does_not_answer_holds_up_nobody_for_long) {
  linger.add_request();
  const std::uint64_t us = round(100, false);
  BOOST_TEST(us <= 20'000U);
  BOOST_TEST(round(us, false) == 0U);
}

BOOST_AUTO_TEST_CASE(urgent_work_and_a_full_batch_take_everything_along) {
  BOOST_TEST(publish(1000) > 0U);
  linger.add_urgent();
  BOOST_TEST(!linger.holds());
  BOOST_TEST(round(1, false) == 0U);
  for (int i = 0; i < 1000; ++i) linger.add_publish(true);
  BOOST_TEST(publish(1000, false) == 0U);
}

BOOST_AUTO_TEST_CASE(clients_that_take_turns_with_one_message_in_flight_keep_their_rate) {
  std::uint64_t waited_us = 0;
  for (int i = 0; i < 100'000; ++i) {
    const std::uint64_t us = publish(1000);
    waited_us += us;
    round(us);
  }
  BOOST_TEST(waited_us < now_us / 20);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::linger_test
