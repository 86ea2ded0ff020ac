#include "mqtt/state/journal/buffer.h"

#include <boost/test/unit_test.hpp>

namespace skald::journal {
namespace {

Batch write_all(Buffer& buffer) {
  Batch all;
  for (Batch next; !(next = buffer.take()).empty(); buffer.written(true)) {
    all.events.insert(all.events.end(), next.events.begin(), next.events.end());
    all.minutes.insert(all.minutes.end(), next.minutes.begin(), next.minutes.end());
  }
  return all;
}

BOOST_AUTO_TEST_CASE(a_batch_that_fails_comes_again) {
  Buffer buffer("n1");
  buffer.add({Kind::command, "kick"}, 5);
  BOOST_TEST(buffer.take().events.size() == 1U);
  buffer.add({Kind::command, "ban"}, 6);
  BOOST_TEST(buffer.take().empty());
  buffer.written(false);
  BOOST_TEST(write_all(buffer).events.size() == 2U);
}

BOOST_AUTO_TEST_CASE(a_full_buffer_marks_its_gap) {
  Buffer buffer("n1");
  std::uint64_t added = 0;
  for (; buffer.dropped() < 7; ++added)
    buffer.add({Kind::command, "kick", std::to_string(added / 50)}, added);
  const std::vector<Event> events = write_all(buffer).events;
  BOOST_TEST(events.size() == added - 7 + 1);
  const Event& gap = events.back();
  BOOST_CHECK(gap.kind == Kind::gap);
  BOOST_TEST(gap.count == 7U);
  std::uint64_t first_missing_ms = 0;
  while (events.at(first_missing_ms).at_ms == first_missing_ms &&
         first_missing_ms + 1 < events.size())
    ++first_missing_ms;
  BOOST_TEST(gap.at_ms == first_missing_ms);
}

BOOST_AUTO_TEST_CASE(floods_are_summed_and_hide_no_other_command) {
  Buffer buffer("n1");
  buffer.tick({}, kMinuteMs);
  for (int i = 0; i < 10'000; ++i) {
    buffer.add({Kind::command, "user-add " + std::to_string(i), "script"}, kMinuteMs);
    buffer.sum({Kind::refusal, "401", std::to_string(i)}, kMinuteMs);
  }
  buffer.add({Kind::command, "role set", "script"}, kMinuteMs);
  buffer.tick({}, 2 * kMinuteMs);
  const std::vector<Event> events = write_all(buffer).events;
  BOOST_TEST(events.size() == Buffer::kEventsPerMinute + Buffer::kSumsMax + 3);
  BOOST_TEST(std::ranges::count(events, "role set", &Event::text) == 1);
  std::uint64_t count = 0;
  for (const Event& one : events) count += one.count;
  BOOST_TEST(count == 20'001U);
}

BOOST_AUTO_TEST_CASE(a_minute_has_the_growth_of_counters_that_may_start_again) {
  Buffer buffer("n1");
  std::uint64_t now_ms = 0;
  for (const std::uint64_t received : {0, 10, 25, 4})
    buffer.tick({.counts = {received}}, now_ms += kMinuteMs);
  std::string growth;
  for (const Minute& one : write_all(buffer).minutes)
    growth += std::to_string(one.counts.received) + " ";
  BOOST_TEST(growth == "10 15 4 ");
}

}  // namespace
}  // namespace skald::journal
