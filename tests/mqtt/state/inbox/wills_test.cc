// Tests whether and when a will is published.
#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::wills_test {
namespace {

using Why = Detach::Why;

BOOST_AUTO_TEST_SUITE(wills)

BOOST_AUTO_TEST_CASE(when_a_connection_ends) {
  struct {
    std::uint32_t expiry_s;
    std::uint32_t delay_s;
    Why why;
    // The will must still be unpublished this many seconds after the Detach; 0 skips the check.
    std::uint64_t before_s;
    // The will must have been published this many seconds after the Detach. ~0 means that it must
    // never be published.
    std::uint64_t at_s;
  } const cases[] = {
      {0, 0, Why::broken, 0, 0},       {0, 100, Why::broken, 0, 0},
      {60, 0, Why::broken, 0, 0},      {60, 20, Why::broken, 19, 21},
      {60, 100, Why::broken, 59, 61},  {kNeverExpires, 1000, Why::broken, 999, 1001},
      {60, 20, Why::clean, 59, ~0ULL}, {0, 0, Why::clean, 0, ~0ULL},
      {0, 0, Why::drain, 29, 31},      {60, 0, Why::drain, 29, 31},
      {60, 50, Why::drain, 49, 51},    {10, 50, Why::drain, 29, 31},
  };
  for (const auto& one : cases) {
    Range range;
    Attach mine = with_will(attach(one.expiry_s), "w", one.delay_s);
    mine.user = "me";
    const OperationResult attached = range(mine);
    range(detach(attached.incarnation, one.why));
    std::string published = range.wills();
    if (one.before_s > 0) {
      BOOST_TEST(published.empty());
      range.wait(one.before_s);
      BOOST_TEST(range.wills().empty());
    }
    if (one.at_s != ~0ULL) {
      if (one.at_s > 0) {
        range.wait(one.at_s - one.before_s);
        published = range.wills();
      }
      BOOST_TEST(published == "w");
      const auto intents = range.effects<PublishWill>();
      BOOST_REQUIRE_EQUAL(intents.size(), 1);
      BOOST_TEST(intents[0].user == "me");
      const mqtt::PublicationInfo& info = intents[0].publication->info();
      BOOST_TEST((info.publisher == mqtt::persistent_publisher("t", "c", attached.birth)));
      BOOST_TEST(info.sequence > attached.incarnation);
      BOOST_TEST(info.stamp_ms == range.stamp_us / 1000);
    }
    if (one.expiry_s != kNeverExpires) {
      range.wait(1000);
      BOOST_TEST(range.wills().empty());
      BOOST_TEST(range.usage().sessions == 0U);
    }
  }
}

BOOST_AUTO_TEST_CASE(when_the_client_comes_back) {
  enum class Before { online, broken, drained };
  struct {
    Before before;
    std::uint32_t expiry_s;
    std::uint32_t delay_s;
    bool clean;
    bool published;
  } const cases[] = {
      // [MQTT-3.1.4-3]: the server closes the previous connection, which has sent no DISCONNECT.
      {Before::online, 60, 0, false, true},   {Before::online, 60, 20, false, false},
      {Before::online, 60, 20, true, true},   {Before::online, 0, 20, false, true},
      {Before::broken, 60, 20, false, false}, {Before::broken, 60, 20, true, true},
      {Before::drained, 60, 0, false, false}, {Before::drained, 60, 0, true, false},
      {Before::drained, 0, 0, false, false},
  };
  for (const auto& one : cases) {
    Range range;
    const Incarnation me = range(with_will(attach(one.expiry_s), "w", one.delay_s)).incarnation;
    if (one.before == Before::broken) range(detach(me));
    if (one.before == Before::drained) range(detach(me, Why::drain));
    Attach again = attach(60, 2);
    again.clean_start = one.clean;
    range(again);
    BOOST_TEST(range.wills() == (one.published ? "w" : ""));
    range.wait(10'000);
    BOOST_TEST(range.wills().empty());
    BOOST_TEST(range.usage().wills == (one.published ? 1U : 0U));
  }
}

BOOST_AUTO_TEST_CASE(its_message_expires_from_when_it_is_published) {
  Range range;
  Attach mine = attach(0);
  mine.will = Will{.publication = publication("w", "t", expiring(5000)), .delay_s = 0};
  const Incarnation me = range(mine).incarnation;
  range(detach(me));
  const mqtt::PublicationInfo info = range.effects<PublishWill>().at(0).publication->info();
  BOOST_TEST(info.expiry_ms == info.stamp_ms + 5000);
}

BOOST_AUTO_TEST_CASE(it_keeps_the_time_at_which_it_was_due) {
  for (const std::uint32_t expiry_s : {0, 10, 60}) {
    Range range;
    Detach drain = detach(range(with_will(attach(expiry_s), "w", 20)).incarnation, Why::drain);
    drain.closed_ms = range.stamp_us / 1000 - 700;
    range(drain);
    BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
    range.wait(31);
    BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
    const auto will = std::get<PublishWill>(range.machine.leader_started(1, 0).at(0).second);
    BOOST_TEST(will.due_ms == drain.closed_ms + std::min(expiry_s, 20U) * 1000);
    BOOST_TEST(!will.node_died);
    BOOST_TEST(may_be_will(will.publication->info()));
  }
}

/// The records of a level never change, because replicas of two releases must stay equal.
BOOST_AUTO_TEST_CASE(it_has_no_due_time_below_level_4) {
  for (const std::uint32_t level : {3, 4}) {
    StateMachine machine;
    const auto apply = [&](std::uint64_t seconds, const Operation& operation) {
      return machine.apply({.stamp_us = kStart + seconds * kSecond, .level = level, .channel = {}},
                           Command{.publications = {}, .operations = {operation}});
    };
    apply(0, with_will(attach(60), "w", 5));
    apply(1, EndEpoch{epoch(1)});
    const auto record = read_session(apply(2, Tick{}).writes.at(0).value);
    const mqtt::TimeMs due_ms = level < 4 ? 0 : kStart / 1000 + 6000;
    BOOST_TEST(record.value().will->info().stamp_ms == due_ms);
    const auto will = std::get<PublishWill>(apply(9, Tick{}).effects.at(0).second);
    BOOST_TEST(will.due_ms == due_ms);
    BOOST_TEST(will.node_died == (level == 4));
  }
}

BOOST_AUTO_TEST_CASE(a_client_that_is_sent_away_hears_when_its_will_is_out) {
  for (const Why why : {Why::broken, Why::clean}) {
    Range range;
    Detach away = detach(range(with_will(attach(0), "w")).incarnation, why);
    away.reason = EndReason::server_shutting_down;
    range(away);
    if (why == Why::broken) {
      BOOST_TEST(range.effects<Settled>().empty());
      range(OutboxDone{{range.effects<PublishWill>().at(0).intent}});
    }
    BOOST_TEST((range.effects<Settled>().at(0).owner == owner(1, 1)));
  }
}

BOOST_AUTO_TEST_CASE(disconnect_changes_the_expiry) {
  Range range;
  const Incarnation me = range(with_will(attach(60), "w", 20)).incarnation;
  Detach ends = detach(me);
  ends.expiry_s = 0;
  range(ends);
  BOOST_TEST(range.wills() == "w");
  BOOST_TEST(range.usage().sessions == 0U);
}

BOOST_AUTO_TEST_CASE(intents_are_repeated_until_done) {
  Range range;
  const Incarnation me = range(with_will(attach(60), "w")).incarnation;
  range(Subscribe{kName, me, "a", {}, 0});
  const Incarnation route = range.last.reply.results[0].incarnation;
  Detach ends = detach(me);
  ends.expiry_s = 0;
  range(ends);
  const auto effects = range.last.effects;
  BOOST_REQUIRE_EQUAL(effects.size(), 2);
  BOOST_TEST((effects[0].first == range::EffectScope::outbox));
  StateMachine again;
  BOOST_REQUIRE(rebuild(again, {}, range.records).ok());
  for (StateMachine* machine : {&range.machine, &again}) {
    const auto outbox = machine->leader_started(1, range.stamp_us);
    BOOST_REQUIRE_EQUAL(outbox.size(), 2);
    const auto& published = std::get<PublishWill>(outbox[0].second);
    BOOST_TEST((published.name == kName));
    BOOST_TEST(published.publication->payload() == "w");
    const auto& remove = std::get<RemoveRoutes>(outbox[1].second);
    BOOST_TEST((remove.name == kName));
    BOOST_REQUIRE_EQUAL(remove.routes.size(), 1);
    BOOST_TEST(remove.routes[0].filter == "a");
    BOOST_TEST(remove.routes[0].incarnation == route);
  }
  const std::uint64_t first = std::get<PublishWill>(effects[0].second).intent;
  const std::uint64_t second = std::get<RemoveRoutes>(effects[1].second).intent;
  range(OutboxDone{{first, 12345}});
  BOOST_TEST(range.machine.leader_started(1, 0).size() == 1U);
  range(OutboxDone{{first, second}});
  BOOST_TEST(range.machine.leader_started(1, 0).empty());
  BOOST_TEST(range.records.empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::wills_test
