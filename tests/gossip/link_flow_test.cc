// The window of a link fills it, and keeps its queue short.
#include "gossip/link_flow.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <deque>
#include <utility>

#include "kv/timing.h"

namespace skald::gossip::link_flow_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000;

/// A sender that always has more, and a router with an endless queue.
struct Line {
  struct Seen {
    std::uint64_t bytes_per_s = 0;
    std::uint64_t queue_us = 0;
  };

  Seen run(std::uint64_t bytes_per_s, std::uint64_t round_trip_us) {
    Seen seen;
    for (int second = 0; second < 10; ++second) {
      flow.pinged(round_trip_us + free_us - std::min(free_us, now_us));
      for (const std::uint64_t end_us = now_us + kSecond; now_us < end_us; calls.pop_front()) {
        while (const std::uint64_t bytes = flow.room()) {
          free_us = std::max(free_us, now_us) + bytes * kSecond / bytes_per_s;
          calls.emplace_back(free_us + round_trip_us, flow.sent(bytes, now_us));
          seen.queue_us = std::max(seen.queue_us, free_us - now_us);
        }
        now_us = std::max(now_us, calls.front().first);
        flow.confirmed(calls.front().second, now_us);
        seen.bytes_per_s += calls.front().second.bytes / 10;
      }
    }
    return seen;
  }

  LinkFlow flow;
  std::deque<std::pair<std::uint64_t, LinkFlow::Call>> calls;
  std::uint64_t now_us = 0;
  std::uint64_t free_us = 0;
};

BOOST_AUTO_TEST_CASE(the_window_follows_each_change_of_the_link) {
  Line line;
  const std::uint64_t rows[][2] = {{125'000, 30'000},    {10'000'000, 200}, {10'000'000, 250'000},
                                   {1'250'000, 100'000}, {32'000, 1000},    {1'250'000, 100'000}};
  for (const auto& [bytes_per_s, round_trip_us] : rows) {
    line.run(bytes_per_s, round_trip_us);
    for (int again = 0; again < 5; ++again) {
      const Line::Seen seen = line.run(bytes_per_s, round_trip_us);
      BOOST_TEST_INFO_SCOPE(bytes_per_s << " bytes a second, " << round_trip_us << " us");
      BOOST_TEST(seen.bytes_per_s > bytes_per_s * 9 / 10);
      BOOST_TEST(seen.queue_us < timing::kElectionUs);
    }
  }
}

BOOST_AUTO_TEST_CASE(one_late_ping_is_no_distance) {
  LinkFlow flow;
  for (const std::uint64_t us : {100, 3'000'000, 150'000}) flow.pinged(us);
  BOOST_TEST(flow.allowance_us() == 200U);
  flow.pinged(150'000);
  BOOST_TEST(flow.allowance_us() == 300'000U);
}

BOOST_AUTO_TEST_CASE(a_long_delay_outlasts_its_frame) {
  PeakDelay delay;
  delay.add(80 * kSecond, 100 * kSecond);
  delay.add(1000, 101 * kSecond);
  BOOST_TEST(delay.at(190 * kSecond) == 80 * kSecond);
  BOOST_TEST(delay.at(260 * kSecond) == 0U);
}

}  // namespace
}  // namespace skald::gossip::link_flow_test
