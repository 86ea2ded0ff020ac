// Tests the ownership of sessions: attach, takeover, access by other users, and tenant limits.
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::session_test {
namespace {

using Why = Detach::Why;

Attach clean(Attach one) {
  one.clean_start = true;
  return one;
}

BOOST_AUTO_TEST_SUITE(attaching)

BOOST_AUTO_TEST_CASE(a_session_is_present_when_it_outlived_its_connection) {
  struct {
    std::uint32_t expiry_s;
    bool clean;
    std::uint64_t away_s;
    bool present;
  } const cases[] = {
      {60, false, 59, true},
      {60, false, 61, false},
      {60, true, 1, false},
      {0, false, 0, false},
      {kNeverExpires, false, 1'000'000'000, true},
  };
  for (const auto& one : cases) {
    Range range;
    const OperationResult first = range(attach(one.expiry_s));
    BOOST_TEST(!first.session_present);
    BOOST_TEST(first.birth == first.incarnation);
    BOOST_TEST(!first.previous.has_value());
    range(detach(first.incarnation));
    range.wait(one.away_s);
    const OperationResult second = range(one.clean ? clean(attach(60)) : attach(60));
    BOOST_TEST(second.session_present == one.present);
    BOOST_TEST((second.birth == first.birth) == one.present);
    BOOST_TEST(second.incarnation > first.incarnation);
  }
}

BOOST_AUTO_TEST_CASE(taking_over_fences_at_once) {
  for (const std::uint32_t expiry_s : {0U, 60U}) {
    Range range;
    const OperationResult first = range(attach(expiry_s, 1));
    Attach taker = attach(expiry_s, 2);
    taker.owner = owner(2, 2);
    const OperationResult second = range(taker);
    BOOST_TEST(second.session_present == (expiry_s > 0));
    BOOST_TEST((second.previous == owner(1, 1)));
    const auto evicted = range.effects<Evict>();
    BOOST_REQUIRE_EQUAL(evicted.size(), 1);
    BOOST_TEST((evicted[0].owner == owner(1, 1)));
    BOOST_TEST((evicted[0].to == owner(2, 2)));
    BOOST_TEST((range.machine.owner(kName) == owner(2, 2)));
    const Incarnation old = first.incarnation;
    if (expiry_s > 0) range(Subscribe{kName, second.incarnation, "a", {}, 0});
    for (const Operation& late : std::vector<Operation>{
             detach(old), Subscribe{kName, old, "a", {}, 0}, Unsubscribe{kName, old, "a"},
             Accept{kName, old, 1, 1}, Release{kName, old, 1}, Received{kName, old, 1}}) {
      BOOST_TEST((range.result(late) == Result::fenced));
      BOOST_TEST(range.last.writes.empty());
    }
    BOOST_TEST(range.usage().online == 1U);
    BOOST_TEST(range.usage().sessions == 1U);
  }
}

/// The old connection's operations may arrive after a forced takeover. Its UNSUBSCRIBE still
/// applies, unless the new connection has subscribed to that filter. Its SUBSCRIBE is refused,
/// because the new connection would not know of the subscription and could not undo it.
BOOST_AUTO_TEST_CASE(subscriptions_of_the_connection_before) {
  for (const bool resumes : {true, false}) {
    Range range;
    const Incarnation old = range(attach(60, 1)).incarnation;
    for (const char* filter : {"gone", "again"}) range(Subscribe{kName, old, filter, {}, 0});
    Attach taker = attach(60, 2);
    if (!resumes) taker = clean(taker);
    const Incarnation now = range(taker).incarnation;
    range(Subscribe{kName, now, "again", {}, 0});
    BOOST_TEST((range.result(Subscribe{kName, old, "late", {}, 0}) == Result::fenced));
    BOOST_TEST((range.result(Subscribe{kName, old, "gone", {}, 0}) == Result::fenced));
    BOOST_TEST((range.result(Unsubscribe{kName, old, "gone"}) ==
                (resumes ? Result::done : Result::fenced)));
    BOOST_TEST((range.result(Unsubscribe{kName, old, "again"}) == Result::fenced));
    const auto there = range.machine.session_state(kName);
    BOOST_TEST(there->subscriptions.size() == 1U);
  }
}

/// The session belongs to a deleted user. An Attach by another user is refused, and the reply names
/// the owner. A retry may then replace exactly that session, but not a newer one with the same
/// client id.
BOOST_AUTO_TEST_CASE(sessions_that_nobody_can_come_back_to) {
  Range range;
  Attach gone = attach(60, 1);
  gone.user = "gone";
  const Incarnation old = range(gone).incarnation;
  const OperationResult refused = range(attach(60, 2));
  BOOST_TEST((refused.result == Result::foreign));
  BOOST_TEST(refused.user == "gone");
  BOOST_TEST(refused.incarnation == old);
  Attach taker = attach(60, 2);
  taker.take_from = old + 1;
  BOOST_TEST((range.result(taker) == Result::foreign));
  taker.take_from = old;
  const OperationResult taken = range(taker);
  BOOST_TEST((taken.result == Result::done));
  BOOST_TEST(!taken.session_present);
  Attach late = gone;
  late.take_from = old;
  BOOST_TEST((range.result(late) == Result::foreign));
}

/// When a tenant is at its connection limit, only a client that replaces a connection is admitted.
BOOST_AUTO_TEST_CASE(connections_in_the_place_of_others) {
  Range range;
  const auto without_place = [](Attach one) {
    one.may_connect = false;
    return one;
  };
  BOOST_TEST((range.result(without_place(attach(60, 1))) == Result::no_place));
  BOOST_TEST(range.records.empty());
  const Incarnation first = range(attach(60, 1)).incarnation;
  const Incarnation second = range(without_place(attach(60, 2))).incarnation;
  BOOST_TEST(second > first);
  range(detach(second));
  // The session is offline, so no connection is replaced.
  BOOST_TEST((range.result(without_place(attach(60, 3))) == Result::no_place));
}

/// When a tenant has its maximum number of persistent sessions, existing ones may still resume or
/// start clean. New ones are refused before anything changes.
BOOST_AUTO_TEST_CASE(totals_of_a_tenant) {
  Range range;
  const auto without_room = [](Attach one) {
    one.may_begin = false;
    return one;
  };
  BOOST_TEST((range.result(without_room(attach(60))) == Result::over_total));
  BOOST_TEST(range.records.empty());
  // A transient session does not count against the limit.
  BOOST_TEST((range.result(without_room(attach(0, 7))) == Result::done));
  BOOST_TEST((range.result(without_room(attach(60))) == Result::over_total));
  BOOST_TEST((range.machine.owner(kName) == owner(1, 7)));
  BOOST_TEST(range.usage().persistent == 0U);
  BOOST_TEST((range.result(attach(60)) == Result::done));
  BOOST_TEST(range(without_room(attach(60))).session_present);
  const Incarnation me = range(clean(without_room(attach(60)))).incarnation;
  BOOST_TEST(range.usage().persistent == 1U);

  const auto subscribe = [me](const char* filter, bool may_add) {
    return Subscribe{kName, me, filter, {}, 0, may_add};
  };
  BOOST_TEST((range.result(subscribe("a", false)) == Result::over_total));
  BOOST_TEST((range.result(subscribe("a", true)) == Result::done));
  BOOST_TEST(range(subscribe("a", false)).replaced);
  BOOST_TEST((range.result(subscribe("$share/g/a", true)) == Result::done));
  BOOST_TEST(range.usage().subscriptions == 2U);
  BOOST_TEST(range.usage().shared == 1U);

  Insert insert{.has_room = false, .targets = {}};
  insert.targets.push_back(
      {.name = kName, .subscription_ids = {}, .shared_group = {}, .shared_filter = {}});
  range.apply(Command{.publications = {publication("x")}, .operations = {insert}});
  BOOST_TEST((range.last.reply.results.at(0).result == Result::full));
  BOOST_TEST(range.usage().dropped_full == 1U);
  BOOST_TEST(range.queue(kName).empty());

  // Even when the node's total limit for queues is reached, a connected session with a short queue
  // still gets messages.
  insert.has_room = true;
  insert.share = queue::kNoShare;
  range.apply(Command{.publications = {publication("x")}, .operations = {insert}});
  BOOST_TEST(range.queue(kName).size() == 1U);

  range(Unsubscribe{kName, me, "$share/g/a"});
  BOOST_TEST(range.usage().shared == 0U);
  BOOST_TEST((range.result(subscribe("$share/g/b", true)) == Result::done));
  range(Detach{kName, me, Why::clean, 0, 0});
  BOOST_TEST(range.usage().persistent == 0U);
  BOOST_TEST(range.usage().subscriptions == 0U);
  BOOST_TEST(range.usage().shared == 0U);
}

BOOST_AUTO_TEST_CASE(what_only_persistent_sessions_may_ask) {
  Range range;
  const Incarnation me = range(attach(0)).incarnation;
  for (const Operation& one : std::vector<Operation>{
           Subscribe{kName, me, "a", {}, 0}, Unsubscribe{kName, me, "a"}, Accept{kName, me, 1, 1},
           HandedOut{kName, me, 1, 1}, Release{kName, me, 1}, Finish{kName, me, {1}},
           Received{kName, me, 1}}) {
    BOOST_TEST((range.result(one) == Result::invalid));
  }
  BOOST_TEST((range.insert(kName, "x") == Result::no_inbox));
  BOOST_TEST(!range.machine.session_state(kName).has_value());
  range(detach(me));
  BOOST_TEST(range.records.empty());
}

BOOST_AUTO_TEST_CASE(an_offline_session_and_a_pending_will_belong_to_their_user) {
  for (const std::uint32_t expiry_s : {0U, 60U}) {
    Range range;
    Attach mine = with_will(attach(expiry_s), "w", 50);
    mine.user = "me";
    Detach drained = detach(range(mine).incarnation);
    drained.why = Detach::Why::drain;
    range(drained);
    Attach other = attach(0, 2);
    other.clean_start = mine.clean_start = true;
    BOOST_TEST((range.result(other) == Result::foreign));
    BOOST_TEST(range.last.writes.empty());
    BOOST_TEST((range.result(mine) == Result::done));
    BOOST_TEST(range.machine.take_lost().empty());
  }
}

BOOST_AUTO_TEST_CASE(sessions_of_another_user) {
  for (const bool online : {true, false}) {
    for (const std::uint32_t expiry_s : {0U, 60U}) {
      Range range;
      Attach mine = with_will(attach(expiry_s), "w", 50);
      mine.user = "me";
      const Incarnation first = range(mine).incarnation;
      if (expiry_s > 0) range(Subscribe{kName, first, "a", {}, 0});
      if (!online) range(detach(first));
      Attach other = attach(60, 2);
      other.user = "other";
      const bool exists = online || expiry_s > 0;
      BOOST_TEST((range.result(other) == (exists ? Result::foreign : Result::done)));
      if (!exists) continue;
      BOOST_TEST(range.last.writes.empty());
      other.take_from_others = true;
      const OperationResult taken = range(other);
      BOOST_TEST(!taken.session_present);
      BOOST_TEST(taken.previous.has_value() == online);
      BOOST_TEST(range.wills() == "w");
      BOOST_TEST(range.effects<PublishWill>()[0].user == "me");
      BOOST_TEST(range.effects<RemoveRoutes>().size() == (expiry_s > 0 ? 1U : 0U));
      BOOST_TEST(range.machine.session_state(kName)->subscriptions.empty());
    }
  }
}

BOOST_AUTO_TEST_CASE(what_makes_no_sense_is_refused) {
  Range range;
  Attach nobody = attach(60);
  nobody.name.client_id.clear();
  BOOST_TEST((range.result(nobody) == Result::invalid));
  Attach dead = attach(60);
  dead.owner.epoch = {};
  BOOST_TEST((range.result(dead) == Result::invalid));
  const Command foreign{{}, {attach(60)}};
  const auto refused =
      range.machine.apply({.stamp_us = kStart + 50, .channel = {.epoch = epoch(2)}}, foreign);
  BOOST_TEST((refused.reply.results[0].result == Result::invalid));
  BOOST_TEST(range.machine.invalid_operations() == 3U);
  range.machine.boundary_changed({.start = "\xff\xff", .end = {}});
  BOOST_TEST((range.result(attach(60)) == Result::wrong_range));
  BOOST_TEST((range.insert(kName, "x") == Result::wrong_range));
}

BOOST_AUTO_TEST_CASE(numbers_grow_and_never_run_over) {
  Range range;
  Command storm;
  for (std::uint64_t i = 0; i < 5000; ++i) storm.operations.emplace_back(attach(60, i + 1));
  range.apply(storm);
  Incarnation before = 0;
  std::size_t refused = 0;
  for (const OperationResult& one : range.last.reply.results) {
    if (one.result == Result::invalid) ++refused;
    if (one.result != Result::done) continue;
    BOOST_REQUIRE(one.incarnation > before);
    before = one.incarnation;
  }
  BOOST_TEST(refused > 0U);
  BOOST_TEST(refused <= 5000 - kMaxLifecycleOperations);
  BOOST_TEST(range(attach(60)).incarnation > before);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::session_test
