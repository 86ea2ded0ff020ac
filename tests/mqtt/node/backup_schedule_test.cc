// Tests when scheduled backups are due, and which are deleted.
#include "mqtt/node/backup_schedule.h"

#include <boost/test/unit_test.hpp>

namespace skald::node::backup_schedule_test {
namespace {

constexpr std::uint64_t kHour = 3600, kDay = 24 * kHour, kToday = 20'000 * kDay;
const config::BackupOptions kNightly{.directory = "d", .at = "02:00", .keep = 2};
using Times = std::vector<std::uint64_t>;

BOOST_AUTO_TEST_SUITE(backup_schedule)

BOOST_AUTO_TEST_CASE(times_of_day) {
  BOOST_TEST(*config::second_of_day("23:59") == kDay - 60);
  for (const char* wrong : {"", "2:00", "24:00", "02:60", "0a:00", "02-00", "-1:00"})
    BOOST_TEST(!config::second_of_day(wrong), wrong);
}

BOOST_AUTO_TEST_CASE(each_interval_gets_one_and_a_missed_one_is_caught_up) {
  BOOST_TEST(BackupSchedule(kNightly).next_s(kToday) == kToday);
  BackupSchedule schedule(kNightly);
  schedule.found({kToday - 22 * kHour});
  BOOST_TEST(schedule.next_s(kToday) == kToday + 2 * kHour);
  BOOST_TEST(schedule.next_s(kToday + 9 * kHour) == kToday + 9 * kHour);
  BOOST_TEST(schedule.succeeded(kToday + 9 * kHour).empty());
  BOOST_TEST(schedule.next_s(kToday + 9 * kHour) == kToday + 26 * kHour);
}

BOOST_AUTO_TEST_CASE(failures_are_retried_ever_more_rarely) {
  BackupSchedule schedule(kNightly);
  std::uint64_t now_s = kToday + 2 * kHour;
  for (const std::uint64_t pause_s : {15U, 30U, 60U}) {
    schedule.failed(now_s);
    BOOST_TEST(schedule.next_s(now_s) == now_s + pause_s);
    now_s += pause_s;
  }
  for (int more = 0; more < 100; ++more) schedule.failed(now_s);
  BOOST_TEST(schedule.next_s(now_s) == kToday + 26 * kHour);
}

BOOST_AUTO_TEST_CASE(files_from_the_future_neither_stop_nor_displace_backups) {
  BackupSchedule schedule(kNightly);
  schedule.found({1, 2, 3, kToday + 9 * kDay, kToday + 10 * kDay});
  BOOST_TEST(schedule.last_s(kToday) == 3U);
  BOOST_TEST(schedule.next_s(kToday) == kToday);
  BOOST_TEST((schedule.succeeded(kToday) == Times{1, 2}));
  BOOST_TEST(schedule.size() == 4U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::node::backup_schedule_test
