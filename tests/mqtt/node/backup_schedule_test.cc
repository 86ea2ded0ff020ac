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

BOOST_AUTO_TEST_CASE(a_clock_in_doubt_deletes_and_sends_nothing) {
  constexpr std::uint64_t kAhead = kToday + 3650 * kDay;
  for (const bool is_at_start : {true, false}) {
    BackupSchedule schedule({.directory = "d", .keep = 1, .command = "send"});
    schedule.found({kToday - kDay});
    if (!is_at_start) schedule.tick(kToday, false);
    schedule.tick(kAhead, is_at_start);
    BOOST_TEST(schedule.succeeded(kAhead).empty());
    BOOST_TEST(schedule.to_send_s(kAhead, {}) == 0U);
    schedule.tick(kToday + kDay, false);
    BOOST_TEST(schedule.next_s(kToday + kDay) == kToday + kDay);
    BOOST_TEST((schedule.succeeded(kToday + kDay) == Times{kToday - kDay}));
    BOOST_TEST(schedule.to_send_s(kToday + kDay, {}) == kToday + kDay);
  }
}

BOOST_AUTO_TEST_CASE(doubt_ends_when_an_unset_clock_is_set_or_a_day_after_a_leap) {
  BackupSchedule schedule(kNightly);
  schedule.tick(5, true);
  schedule.tick(kToday, false);
  BOOST_TEST(!schedule.is_in_doubt());
  for (const std::uint64_t hours : {0U, 23U, 24U}) {
    schedule.tick(kToday + 99 * kDay + hours * kHour, false);
    BOOST_TEST(schedule.is_in_doubt() == (hours < 24));
  }
}

BOOST_AUTO_TEST_CASE(notes_tell_other_data_and_spare_nothing_of_the_future) {
  BackupNotes notes{.origin = 7, .spared_s = kToday + 3650 * kDay};
  BOOST_TEST(notes.are_of_other_data(0, 8));
  BOOST_TEST(!notes.are_of_other_data(9, 7));  // a single node has founded a cluster
  BOOST_TEST(!BackupNotes().are_of_other_data(0, 8));
  notes.continue_with(0, 7, kToday - kDay, kToday);
  BOOST_TEST(notes.spared_s == kToday - kDay);
}

BOOST_AUTO_TEST_CASE(notes_follow_a_node_into_a_cluster_and_out_of_it) {
  BackupNotes notes{.origin = 7};
  BOOST_TEST((!notes.follow(0, 8) && !notes.follow(9, 8) && !BackupNotes().follow(0, 7)));
  BOOST_TEST((notes.follow(9, 7) && !notes.follow(9, 7)));
  BOOST_TEST(notes.follow(9, 8));  // it is rebuilt
  BOOST_TEST(!notes.follow(0, 6));
  BOOST_TEST((notes.follow(0, 8) && !notes.are_of_other_data(0, 8)));
  BOOST_TEST(!notes.continue_with(0, 8, kToday - kDay, kToday));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::node::backup_schedule_test
