// Tests StartClock with five voters, nodes of 1.2.0, a disk that refuses the file, and the edges of
// the rules. tests/scripts/cluster/start_clock.txt has the other cases.
#include "mqtt/node/start_clock.h"

#include <boost/test/unit_test.hpp>

namespace skald::node {
namespace start_clock_test {

constexpr std::uint64_t kDay = 86'400'000;
constexpr std::uint64_t kStamp = kClockIsSetMs + 1000 * kDay;

/// The days that count, if the clocks show these days since the newest stamp.
std::uint64_t counted(const std::vector<std::uint64_t>& days, std::size_t voters) {
  std::vector<ClockReading> answers;
  for (const std::uint64_t one : days) answers.push_back({kStamp + one * kDay});
  return (time_at_start(kStamp, answers, voters) - kStamp) / kDay;
}

/// Node 1, which leads the dist range.
struct Leader {
  Leader(std::uint64_t wall, std::vector<NodeId> voters) : now{wall, wall * 1000, 0} {
    clock.on_stamp(kStamp * 1000);
    clock.on_voters(std::move(voters));
  }
  void hear(std::uint64_t node, std::uint64_t clock_ms, bool has_time = false) {
    clock.hear({NodeId{node}, "n", clock_ms, has_time, {.wall_ms = clock_ms}}, 0);
  }
  /// Returns node time in ms.
  std::uint64_t look(bool have_stores_started = true) {
    now.node_us += static_cast<std::uint64_t>(
        clock.look(now, have_stores_started, [this](const store::StoredClock& next) -> Status {
          if (refuses) return Error{"no space"};
          written.push_back(next);
          return {};
        }));
    return now.node_us / 1000;
  }

  StartClock clock{{.has_run = true}};
  StartClock::Now now;
  bool refuses = false;
  std::vector<store::StoredClock> written;
};

BOOST_AUTO_TEST_SUITE(start_clock)

BOOST_AUTO_TEST_CASE(thirty_days_count_and_no_more) {
  BOOST_TEST(counted({30}, 1) == 30U);
  BOOST_TEST(time_at_start(kStamp, {{kStamp + 30 * kDay + 1}}) == kStamp + kDay);
  BOOST_TEST(time_at_start(kStamp, {{kStamp - kDay}}) == kStamp);
  BOOST_TEST(time_at_start(0, {{kStamp}}) == kStamp);
}

BOOST_AUTO_TEST_CASE(a_witness_is_a_majority_of_all_voters) {
  BOOST_TEST(counted({60, 60}, 2) == 60U);
  BOOST_TEST(counted({60, 60, 900}, 5) == 1U);
  BOOST_TEST(counted({0, 60, 60, 60, 900}, 5) == 60U);
  BOOST_TEST(counted({3, 900, 900, 3}, 5) == 3U);
  BOOST_TEST(counted({3}, 3) == 0U);  // too few have answered
}

BOOST_AUTO_TEST_CASE(witnesses_agree_by_their_raw_clocks) {
  const ClockReading right{kStamp + 60 * kDay};
  const ClockReading set_back{right.wall_ms + 9 * kDay, std::int64_t{9 * kDay}};
  BOOST_TEST(time_at_start(kStamp, {right, set_back}, 3) == kStamp + kDay);
}

BOOST_AUTO_TEST_CASE(no_witness_dates_a_stamp_of_1970) {
  BOOST_TEST(time_at_start(kDay, {{kStamp}, {kStamp}}, 3) == kDay);
  BOOST_TEST(time_at_start(kDay, {{kStamp, 0, true}}) == kDay);
  // The clock was set in the run that made the stamp, three days ago.
  BOOST_TEST(time_at_start(kDay, {{kStamp + 3 * kDay, std::int64_t{kStamp - kDay}}}) == 4 * kDay);
}

BOOST_AUTO_TEST_CASE(a_voter_of_the_last_release_counts_and_a_learner_does_not) {
  const std::uint64_t right = kStamp + 60 * kDay;
  Leader leader(right, {NodeId{1}, NodeId{2}, NodeId{3}});
  leader.hear(2, right);
  leader.hear(4, kStamp);
  leader.hear(5, kStamp);
  BOOST_TEST(leader.look(false) == right);
  BOOST_TEST((leader.clock.is_settled() && !leader.clock.is_in_doubt()));
  BOOST_TEST(leader.written.empty());  // an ordinary start waits for no sync
}

BOOST_AUTO_TEST_CASE(the_only_voter_first_meets_the_nodes_that_serve) {
  Leader leader(kStamp + 2 * kDay, {NodeId{1}});
  leader.look(false);
  BOOST_TEST(!leader.clock.is_settled());
  leader.hear(2, kStamp + 7, true);
  BOOST_TEST(leader.look(false) == kStamp + 7);
}

BOOST_AUTO_TEST_CASE(nothing_is_stamped_until_the_rest_of_the_gap_is_on_disk) {
  Leader leader(kStamp + 60 * kDay, {NodeId{1}});
  leader.refuses = true;
  leader.look();
  BOOST_TEST(!leader.clock.is_settled());
  leader.refuses = false;
  BOOST_TEST(leader.look() == kStamp + kDay);
  BOOST_TEST((leader.clock.is_settled() && leader.clock.is_in_doubt()));
  const store::StoredClock wanted{std::int64_t{59 * kDay}, kStamp + 2 * kDay};
  BOOST_CHECK(leader.written == std::vector{wanted});
}

BOOST_AUTO_TEST_CASE(the_lag_is_the_upper_median_of_the_differences) {
  Leader leader(kStamp, {NodeId{1}, NodeId{2}, NodeId{3}});
  const auto lag_after = [&leader](std::uint64_t node, std::int64_t ahead_ms) {
    leader.clock.hear({NodeId{node}, "n", kStamp, true, {.stored_ahead_ms = ahead_ms}}, 0);
    leader.look();
    return leader.written.back().lag_ms;
  };
  BOOST_TEST(lag_after(2, 9000) == 9000);
  BOOST_TEST(lag_after(3, 0) == 0);
  BOOST_TEST(lag_after(3, 5000) == 5000);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace start_clock_test
}  // namespace skald::node
