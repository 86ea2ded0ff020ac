// Tests the end of a liveness epoch. Its sessions are detached in batches over several commands,
// but other operations must behave as if all were detached at once.
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::liveness_test {
namespace {

BOOST_AUTO_TEST_SUITE(liveness)

Name name_of_number(int i) { return {"t", "c" + std::to_string(i)}; }

BOOST_AUTO_TEST_CASE(an_ended_epoch_is_swept_in_slices) {
  Range range;
  for (int i = 0; i < 300; ++i) {
    Attach one = with_will(attach(i % 2 == 0 ? 0 : 60), "w" + std::to_string(i));
    one.name = name_of_number(i);
    one.owner = {.epoch = epoch(1, static_cast<std::uint64_t>(i % 3 + 1)),
                 .session = static_cast<std::uint64_t>(i)};
    range(one);
  }
  BOOST_TEST(!range.machine.next_due_us().has_value());
  const auto writes = range.apply(EndEpoch{epoch(1, 2)}).writes.size();
  BOOST_TEST(writes > 0U);
  BOOST_TEST(range.apply(EndEpoch{epoch(1, 2)}).writes.empty());
  BOOST_TEST(*range.machine.next_due_us() == 0U);
  std::size_t wills = 0;
  std::size_t ticks = 0;
  std::unique_ptr<StateMachine> other;
  for (; range.machine.next_due_us() == 0U; ++ticks) {
    if (ticks % 5 == 0) {
      other = std::make_unique<StateMachine>();
      BOOST_REQUIRE(rebuild(*other, {}, range.records).ok());
    }
    const Command tick{{}, {Tick{.limit = 10}}};
    const auto same = other->apply({.stamp_us = range.stamp_us + 1, .channel = {}}, tick);
    range.apply(tick);
    BOOST_REQUIRE((same.writes == range.last.writes));
    wills += range.effects<PublishWill>().size();
    BOOST_REQUIRE(range.effects<PublishWill>().size() <= 10);
  }
  BOOST_TEST(wills == 200U);
  BOOST_TEST(ticks > 20U);
  BOOST_TEST(range.usage().online == 100U);
  BOOST_TEST(range.usage().sessions == 200U);
  range.wait(61);
  BOOST_TEST(range.usage().sessions == 100U);
  for (const auto& [key, value] : range.records) BOOST_REQUIRE(!parse_key(key)->is_ended_epoch);
}

BOOST_AUTO_TEST_CASE(who_comes_before_the_sweep_sees_it_as_done) {
  for (const std::uint32_t expiry_s : {0U, 60U}) {
    Range range;
    range(with_will(attach(expiry_s), "w"));
    range(EndEpoch{epoch(1)});
    Attach again = attach(60);
    again.owner = owner(2, 5);
    const OperationResult result = range(again);
    BOOST_TEST(result.session_present == (expiry_s > 0));
    BOOST_TEST(!result.previous.has_value());
    BOOST_TEST(range.effects<Evict>().empty());
    BOOST_TEST(range.wills() == "w");
    range.tick();
    BOOST_TEST((range.machine.owner(kName) == owner(2, 5)));
    BOOST_TEST(range.usage().online == 1U);
  }
}

BOOST_AUTO_TEST_CASE(what_comes_before_the_sweep_was_never_sent) {
  Range range;
  range(attach(60));
  range.insert(kName, "sent, perhaps");
  range(EndEpoch{epoch(1)});
  range.insert(kName, "not sent");
  BOOST_TEST(range.effects<Deliver>().empty());
  range.tick();
  BOOST_TEST(range.machine.session_state(kName)->last == 2U);
  BOOST_TEST(range.machine.session_state(kName)->sent_up_to == 1U);
}

/// One command can allocate only a limited number of incarnations. An Insert needs some, because it
/// detaches any receiver whose liveness epoch has ended. The Insert must leave enough for a Detach
/// in the same command; otherwise the Detach would be lost.
BOOST_AUTO_TEST_CASE(inserts_leave_incarnations_for_who_detaches) {
  constexpr int kSessions = 4200;
  Range range;
  Insert insert;
  for (int i = 0; i < kSessions; ++i) {
    Attach one = with_will(attach(60), "w", 0);
    one.name.client_id = std::to_string(i);
    range(one);
    insert.targets.push_back(
        {.name = one.name, .subscription_ids = {}, .shared_group = {}, .shared_filter = {}});
  }
  range(EndEpoch{epoch(1)});
  Attach last = attach(60);
  last.owner = owner(2, 1);
  const Incarnation incarnation = range(last).incarnation;
  const Detach detach{.name = last.name, .incarnation = incarnation, .expiry_s = {}};
  range.apply(Command{.publications = {publication("m")}, .operations = {insert, detach}});
  BOOST_TEST(range.last.reply.results.empty());
}

BOOST_AUTO_TEST_CASE(deadlines_count_from_the_end_of_the_epoch) {
  Range range;
  range(with_will(attach(60), "w", 20));
  range.insert(kName, "a");
  range(EndEpoch{epoch(1)});
  range.stamp_us += 21 * kSecond;
  range.tick();
  BOOST_TEST(range.wills() == "w");
  BOOST_TEST(range.machine.session_state(kName)->sent_up_to == 1U);
  range.wait(40);
  BOOST_TEST(!range.machine.session_state(kName).has_value());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::liveness_test
