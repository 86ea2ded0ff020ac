// The dist state machine: its rules, case by case. Random scripts are in model_test.cc.
#include "mqtt/dist/state_machine.h"

#include <boost/test/unit_test.hpp>
#include <set>
#include <string>
#include <vector>

#include "mqtt/dist/keys.h"
#include "mqtt/publication.h"
#include "tests/dist/matches_text.h"

namespace skald::dist {
namespace {

using testing::context_of;
using testing::epoch;
using testing::kQos1;
using testing::texts;

RouteResult change(StateMachine& machine, RouteChange::Kind kind, const Route& route) {
  const auto applied =
      machine.apply(context_of(epoch(1)), Command{ChangeRoutes{{RouteChange{kind, route}}}});
  BOOST_REQUIRE_EQUAL(applied.reply.results.size(), 1U);
  BOOST_CHECK_EQUAL(applied.writes.size(), applied.reply.results[0] == RouteResult::done ? 1U : 0U);
  return applied.reply.results[0];
}

RouteResult add(StateMachine& machine, const Route& route) {
  return change(machine, RouteChange::Kind::add, route);
}
RouteResult remove(StateMachine& machine, const Route& route) {
  return change(machine, RouteChange::Kind::remove, route);
}

Route inbox(std::uint64_t incarnation, codec::QoS qos = kQos1) {
  return {"t", "a", InboxReceiver{"c", incarnation, qos}};
}
Route session_member(std::uint64_t session, std::uint64_t incarnation) {
  return {"t", "a", GroupReceiver{"g", SessionMember{epoch(1), session, incarnation, 2, kQos1}}};
}
Route inbox_member(const std::string& name, std::uint64_t incarnation) {
  return {"t", "a", GroupReceiver{"g", InboxMember{{name, incarnation, kQos1}, {}, 0}}};
}

BOOST_AUTO_TEST_SUITE(state_machine)

BOOST_AUTO_TEST_CASE(a_tombstone_refuses_a_late_add_also_after_a_restart) {
  const Command removal = ChangeRoutes{
      {{.kind = RouteChange::Kind::remove, .route = inbox(5), .leaves_tombstone = true}}};
  const auto applied = StateMachine().apply(context_of(epoch(1)), removal);
  BOOST_REQUIRE_EQUAL(applied.writes.size(), 1U);
  StateMachine machine;
  const range::Record record{applied.writes[0].key, applied.writes[0].value};
  machine.rebuild_start();
  BOOST_REQUIRE(machine.rebuild_chunk({&record, 1}).ok());
  machine.rebuild_finish();
  BOOST_CHECK(add(machine, inbox(5)) == RouteResult::newer_present);
  BOOST_CHECK(add(machine, inbox(6)) == RouteResult::done);
}

BOOST_AUTO_TEST_CASE(tombstones_with_long_keys_are_bounded_in_bytes) {
  const auto key = [](char c) { return std::string(mqtt::Tombstones::kBytesMax / 2, c); };
  mqtt::Tombstones tombstones;
  for (const char c : {'a', 'b', 'c'}) tombstones.add(key(c), static_cast<std::uint64_t>(c), {});
  BOOST_TEST(!tombstones.outdates(key('a'), 1));
  BOOST_TEST((tombstones.outdates(key('b'), 1) && tombstones.outdates(key('c'), 1)));
}

BOOST_AUTO_TEST_CASE(node_routes) {
  StateMachine machine;
  const Route route{"t", "a/+", NodeReceiver{epoch(1)}};
  BOOST_CHECK(add(machine, route) == RouteResult::done);
  BOOST_CHECK(add(machine, route) == RouteResult::unchanged);
  Matches matches;
  machine.snapshot().match("t", "a/b", matches);
  BOOST_CHECK(matches.nodes == std::vector<LivenessEpoch>{epoch(1)});
  machine.snapshot().match("u", "a/b", matches);
  BOOST_CHECK(matches.empty());
  BOOST_CHECK(remove(machine, route) == RouteResult::done);
  BOOST_CHECK(remove(machine, route) == RouteResult::unchanged);
  machine.snapshot().match("t", "a/b", matches);
  BOOST_CHECK(matches.empty());
  BOOST_CHECK_EQUAL(machine.snapshot().version("t"), 0U);
}

BOOST_AUTO_TEST_CASE(incarnations) {
  using Make = Route (*)(std::uint64_t);
  for (const Make make : {Make{[](std::uint64_t i) { return inbox(i); }},
                          Make{[](std::uint64_t i) { return session_member(7, i); }},
                          Make{[](std::uint64_t i) { return inbox_member("c", i); }}}) {
    StateMachine machine;
    BOOST_CHECK(remove(machine, make(9)) == RouteResult::unchanged);
    BOOST_CHECK(add(machine, make(5)) == RouteResult::done);
    BOOST_CHECK(add(machine, make(5)) == RouteResult::unchanged);
    BOOST_CHECK(add(machine, make(4)) == RouteResult::newer_present);
    BOOST_CHECK(remove(machine, make(4)) == RouteResult::newer_present);
    BOOST_CHECK(machine.table().find(make(0)) == make(5));
    BOOST_CHECK(add(machine, make(6)) == RouteResult::done);
    BOOST_CHECK(machine.table().find(make(0)) == make(6));
    BOOST_CHECK(remove(machine, make(6)) == RouteResult::done);
    BOOST_CHECK(add(machine, make(6)) == RouteResult::done);
    BOOST_CHECK(remove(machine, make(9)) == RouteResult::done);
    BOOST_CHECK_EQUAL(machine.table().size(), 0U);
  }
  StateMachine machine;
  BOOST_CHECK(add(machine, inbox(5, kQos1)) == RouteResult::done);
  BOOST_CHECK(add(machine, inbox(5, codec::QoS::exactly_once)) == RouteResult::done);
}

/// Liveness epochs have times as numbers: the end of one is that of all before it, and of none
/// after.
BOOST_AUTO_TEST_CASE(earlier_epochs_end_too) {
  StateMachine machine;
  for (const std::uint64_t number : {100U, 250U, 900U}) {
    const LivenessEpoch one = epoch(1, number);
    const Command command =
        ChangeRoutes{{RouteChange{RouteChange::Kind::add, {"t", "a", NodeReceiver{one}}}}};
    BOOST_TEST(machine.apply(context_of(one), command).writes.size() == 1U);
  }
  add(machine, {"t", "a", NodeReceiver{epoch(1)}});
  const auto applied = machine.apply(context_of(epoch(9)), Command{EndEpoch{epoch(1, 899), 2}});
  BOOST_TEST(applied.writes.size() == 2U);
  BOOST_TEST(applied.reply.more);
  BOOST_TEST(!machine.apply(context_of(epoch(9)), Command{EndEpoch{epoch(1, 899), 2}}).reply.more);
  BOOST_TEST(machine.table().size() == 1U);
  BOOST_TEST(machine.table().has_routes(epoch(1, 900)));
}

/// A session that may not have a topic is none of its receivers; what old routes do not say is
/// left to the delivery.
BOOST_AUTO_TEST_CASE(inboxes_are_judged) {
  StateMachine machine;
  for (const char* user : {"alice", "bob", ""}) {
    InboxReceiver inbox{std::string("of ") + user, 1, kQos1};
    inbox.user = user;
    add(machine, {"t", "a", inbox});
  }
  add(machine, {"t", "a", InboxReceiver{"old", 1, kQos1}});
  Matches matches;
  machine.snapshot().match("t", "a", matches,
                           [](std::string_view, std::string_view user) { return user == "alice"; });
  BOOST_TEST(texts(matches.inboxes.get()).size() == 2U);
  machine.snapshot().match("t", "a", matches);
  BOOST_TEST(matches.inboxes->inboxes.size() == 4U);
}

BOOST_AUTO_TEST_CASE(members_online) {
  StateMachine machine;
  const auto member = [](std::uint64_t incarnation, LivenessEpoch owner, std::uint64_t attached) {
    return Route{"t", "a", GroupReceiver{"g", InboxMember{{"c", incarnation}, owner, attached}}};
  };
  BOOST_CHECK(add(machine, member(5, epoch(1), 5)) == RouteResult::done);
  BOOST_CHECK(add(machine, member(5, epoch(1), 5)) == RouteResult::unchanged);
  BOOST_CHECK(add(machine, member(5, epoch(2), 6)) == RouteResult::foreign_epoch);
  BOOST_CHECK(add(machine, member(5, {}, 5)) == RouteResult::done);           // detached
  BOOST_CHECK(add(machine, member(5, epoch(1), 8)) == RouteResult::done);     // attached again
  BOOST_CHECK(add(machine, member(5, {}, 5)) == RouteResult::newer_present);  // late
  BOOST_CHECK(add(machine, member(4, {}, 9)) == RouteResult::newer_present);
  BOOST_CHECK(add(machine, member(6, epoch(1), 8)) == RouteResult::done);  // subscribed again
  BOOST_CHECK(remove(machine, member(5, {}, 9)) == RouteResult::newer_present);
  // The end of the owner's epoch makes it offline; it stays a member.
  BOOST_CHECK(machine.table().has_routes(epoch(1)));
  const auto applied = machine.apply(context_of(epoch(9)), Command{EndEpoch{epoch(1)}});
  BOOST_CHECK(!applied.reply.more);
  BOOST_REQUIRE_EQUAL(applied.writes.size(), 1U);
  BOOST_CHECK(*decode_route(applied.writes[0].key, applied.writes[0].value) == member(6, {}, 8));
  BOOST_CHECK(machine.table().find(member(0, {}, 0)) == member(6, {}, 8));
  BOOST_CHECK(remove(machine, member(6, {}, 0)) == RouteResult::done);  // whoever is attached
  // No Local on a shared subscription is a protocol error [MQTT-3.8.3-4].
  Route wrong = member(7, {}, 0);
  std::get<InboxMember>(std::get<GroupReceiver>(wrong.receiver).member).inbox.no_local = true;
  BOOST_CHECK(add(machine, wrong) == RouteResult::invalid);
  BOOST_CHECK(add(machine, member(7, {NodeId{1}, EpochNumber{0}}, 0)) == RouteResult::invalid);
}

BOOST_AUTO_TEST_CASE(overlapping_subscriptions_of_an_inbox) {
  StateMachine machine;
  const InboxReceiver exact{"c", 5, codec::QoS::at_most_once, false, true, 7};
  const InboxReceiver plus{"c", 3, codec::QoS::exactly_once, true, false, 5};
  const InboxReceiver hash{"c", 4, kQos1, false, true, 5};
  const InboxReceiver other{"d", 9, kQos1, false, true, 1};
  add(machine, {"t", "a/b", exact});
  add(machine, {"t", "a/+", plus});
  add(machine, {"t", "#", hash});
  add(machine, {"t", "#", other});
  Matches matches;
  const auto at = [&](const char* topic) {
    machine.snapshot().match("t", topic, matches);
    return texts(matches.inboxes.get());
  };
  using Texts = std::vector<std::string>;
  BOOST_TEST(at("a/b") == (Texts{"c 5 q2 rap #5 #5 #7 own: 3 q2 rap #5", "d 9 q1 #1 own: none"}));
  BOOST_CHECK(matches.inboxes->no_local.at(0).publisher == mqtt::persistent_epoch("t", "c"));
  const Texts got = at("x");
  BOOST_TEST((std::set<std::string>(got.begin(), got.end()) ==
              std::set<std::string>{"c 4 q1 #5 own: none", "d 9 q1 #1 own: none"}));
  machine.snapshot().match("t", "$x", matches);
  BOOST_CHECK(matches.inboxes == nullptr);
}

BOOST_AUTO_TEST_CASE(refusals) {
  StateMachine machine;
  const auto result_of = [&machine](const Route& route) { return add(machine, route); };
  BOOST_CHECK(result_of({"t", "a", NodeReceiver{epoch(2)}}) == RouteResult::foreign_epoch);
  BOOST_CHECK(result_of({"t", "a", NodeReceiver{epoch(1, 2)}}) == RouteResult::foreign_epoch);
  BOOST_CHECK(result_of({"t", "a", GroupReceiver{"g", SessionMember{epoch(2), 1, 1, 0, {}}}}) ==
              RouteResult::foreign_epoch);
  BOOST_CHECK(result_of({"t", "a#", NodeReceiver{epoch(1)}}) == RouteResult::invalid);
  BOOST_CHECK(result_of({"t", "", NodeReceiver{epoch(1)}}) == RouteResult::invalid);
  BOOST_CHECK(result_of({std::string(256, 't'), "a", NodeReceiver{epoch(1)}}) ==
              RouteResult::invalid);
  BOOST_CHECK(result_of({"t", "a", NodeReceiver{}}) == RouteResult::invalid);
  BOOST_CHECK(result_of({"t", "a", InboxReceiver{"", 1, {}}}) == RouteResult::invalid);
  for (const char* group : {"", "a/b", "+", "#"}) {
    BOOST_CHECK(result_of({"t", "a", GroupReceiver{group, InboxMember{{"c", 1, {}}, {}, 0}}}) ==
                RouteResult::invalid);
  }
  machine.boundary_changed({"", route_key({"t", "b", NodeReceiver{epoch(1)}})});
  BOOST_CHECK(result_of({"t", "b", NodeReceiver{epoch(1)}}) == RouteResult::wrong_range);
  BOOST_CHECK(result_of({"t", "a", NodeReceiver{epoch(1)}}) == RouteResult::done);
  BOOST_CHECK_EQUAL(machine.table().size(), 1U);
}

/// The end of a connection is told after its session may have ended: no member comes back by it.
BOOST_AUTO_TEST_CASE(attending_a_member_that_has_gone) {
  StateMachine machine;
  const auto attended = [](const LivenessEpoch& by, std::uint64_t attach) {
    return Route{"t", "a", GroupReceiver{"g", InboxMember{{"c", 5, kQos1}, by, attach}}};
  };
  constexpr auto attend = RouteChange::Kind::attend;
  BOOST_CHECK(change(machine, attend, attended({}, 1)) == RouteResult::unchanged);
  BOOST_CHECK_EQUAL(machine.table().size(), 0U);
  BOOST_CHECK(add(machine, attended(epoch(1), 2)) == RouteResult::done);
  BOOST_CHECK(change(machine, attend, attended({}, 1)) == RouteResult::newer_present);
  BOOST_CHECK(change(machine, attend, attended({}, 2)) == RouteResult::done);
  BOOST_CHECK(machine.table().find(attended({}, 0)) == attended({}, 2));
  BOOST_CHECK(remove(machine, attended({}, 0)) == RouteResult::done);
  BOOST_CHECK(change(machine, attend, attended({}, 4)) == RouteResult::unchanged);
}

BOOST_AUTO_TEST_CASE(a_group_has_a_limit) {
  StateMachine machine;
  for (std::uint64_t i = 0; i < kMaxGroupMembers; ++i) {
    BOOST_REQUIRE(add(machine, session_member(i, 1)) == RouteResult::done);
  }
  BOOST_CHECK(add(machine, session_member(kMaxGroupMembers, 1)) == RouteResult::full);
  BOOST_CHECK(add(machine, session_member(3, 2)) == RouteResult::done);
  BOOST_CHECK(remove(machine, session_member(0, 1)) == RouteResult::done);
  BOOST_CHECK(add(machine, session_member(kMaxGroupMembers, 1)) == RouteResult::done);
}

BOOST_AUTO_TEST_CASE(an_add_may_ask_for_a_smaller_group) {
  StateMachine machine;
  const auto add_within = [&machine](std::uint32_t most, const Route& route) {
    const RouteChange change{RouteChange::Kind::add, route, most};
    const auto applied = machine.apply(context_of(epoch(1)), Command{ChangeRoutes{{change}}});
    return applied.reply.results[0];
  };
  BOOST_CHECK(add_within(2, session_member(0, 1)) == RouteResult::done);
  BOOST_CHECK(add_within(2, session_member(1, 1)) == RouteResult::done);
  BOOST_CHECK(add_within(2, session_member(2, 1)) == RouteResult::full);
  BOOST_CHECK(add_within(2, session_member(1, 2)) == RouteResult::done);  // it is in already
  BOOST_CHECK(add_within(2, {"t", "b", NodeReceiver{epoch(1)}}) == RouteResult::done);
  BOOST_CHECK(add_within(3, session_member(2, 1)) == RouteResult::done);
  BOOST_CHECK(add_within(2, session_member(3, 1)) == RouteResult::full);
  BOOST_CHECK(add_within(UINT32_MAX, session_member(3, 1)) == RouteResult::done);
}

BOOST_AUTO_TEST_CASE(overlapping_filters_give_each_receiver_once) {
  StateMachine machine;
  for (const char* filter : {"a/b", "a/+", "#"}) {
    BOOST_CHECK(add(machine, {"t", filter, NodeReceiver{epoch(1)}}) == RouteResult::done);
  }
  add(machine, {"t", "a/b", InboxReceiver{"c", 5, codec::QoS::at_most_once}});
  add(machine, {"t", "#", InboxReceiver{"c", 3, codec::QoS::exactly_once}});
  add(machine, {"t", "#", InboxReceiver{"b", 1, kQos1}});
  // The same two the other way round, whatever order the filters match in.
  add(machine, {"t", "#", InboxReceiver{"d", 5, codec::QoS::at_most_once}});
  add(machine, {"t", "a/b", InboxReceiver{"d", 3, codec::QoS::exactly_once}});
  add(machine, {"t", "#", GroupReceiver{"g", InboxMember{{"x", 1, kQos1}, {}, 0}}});
  add(machine, {"t", "a/+", GroupReceiver{"g", InboxMember{{"y", 1, kQos1}, {}, 0}}});
  Matches matches;
  machine.snapshot().match("t", "a/b", matches);
  BOOST_CHECK(matches.nodes == std::vector<LivenessEpoch>{epoch(1)});
  const std::vector<std::string> want{"b 1 q1", "c 5 q2", "d 5 q2"};
  BOOST_TEST(texts(matches.inboxes.get()) == want);
  // The same name with two filters is two groups [MQTT-4.8.2].
  BOOST_REQUIRE_EQUAL(matches.groups.size(), 2U);
  BOOST_CHECK(matches.groups[0].group->filter != matches.groups[1].group->filter);
}

BOOST_AUTO_TEST_CASE(matches_outlive_the_snapshot) {
  Matches matches;
  {
    StateMachine machine;
    add(machine, inbox_member("some client with a long name", 1));
    add(machine, inbox(1));
    machine.snapshot().match("t", "a", matches);
    remove(machine, inbox_member("some client with a long name", 1));
    remove(machine, inbox(1));
  }
  BOOST_CHECK_EQUAL(matches.inboxes->inboxes.at(0).inbox, "c");
  const Group& group = *matches.groups.at(0).group;
  BOOST_CHECK_EQUAL(std::get<InboxMember>(group[0]).inbox.inbox, "some client with a long name");
}

BOOST_AUTO_TEST_CASE(splits_fall_beside_groups) {
  StateMachine machine;
  const std::string node = route_key({"t", "a", NodeReceiver{epoch(1)}});
  const std::string member = route_key(inbox_member("c", 1));
  const std::string group = *group_prefix(member);
  BOOST_CHECK(machine.split_key(node) == node);
  BOOST_CHECK(machine.split_key(member) == group);
  BOOST_CHECK(machine.split_key(member.substr(0, member.size() - 2)) == group);
  BOOST_CHECK(!machine.split_key(""));
  machine.boundary_changed({group, std::nullopt});
  const auto behind = machine.split_key(member);
  BOOST_REQUIRE(behind);
  BOOST_CHECK_GT(*behind, route_key(inbox_member("\xf4\x8f\xbf\xbf", 1)));
  BOOST_CHECK_LT(*behind,
                 route_key({"t", "a", GroupReceiver{"h", InboxMember{{"c", 1, {}}, {}, 0}}}));
  machine.boundary_changed({group, *behind});
  BOOST_CHECK(!machine.split_key(member));
  BOOST_CHECK(!machine.split_key(node));
}

BOOST_AUTO_TEST_CASE(versions_go_on_after_a_rebuild) {
  StateMachine machine(1, 100);
  add(machine, inbox(1));
  const std::uint64_t version = machine.snapshot().version("t");
  BOOST_CHECK_GT(version, 100U);
  machine.rebuild_start();
  const std::string key = route_key(inbox(2));
  const std::string value = route_value(inbox(2));
  const std::vector<range::Record> records{{key, value}};
  BOOST_REQUIRE(machine.rebuild_chunk(records).ok());
  machine.rebuild_finish();
  BOOST_CHECK_GT(machine.snapshot().version("t"), version);
  machine.rebuild_start();
  const std::vector<range::Record> damaged{{key, std::string_view(value).substr(1)}};
  BOOST_CHECK(!machine.rebuild_chunk(damaged).ok());
}

BOOST_AUTO_TEST_CASE(many_tenants) {
  StateMachine machine(1);
  for (int i = 0; i < 100'000; ++i) {
    const Route route{"tenant " + std::to_string(i), "a", NodeReceiver{epoch(1)}};
    machine.apply(context_of(epoch(1)), Command{ChangeRoutes{{{RouteChange::Kind::add, route}}}});
  }
  const RouteSnapshot snapshot = machine.snapshot();
  BOOST_CHECK_NE(snapshot.version("tenant 99999"), 0U);
  std::uint32_t commands = 1;
  while (machine.apply(context_of(epoch(2)), Command{EndEpoch{epoch(1)}}).reply.more) ++commands;
  BOOST_CHECK_EQUAL(commands, 10U);
  BOOST_CHECK_EQUAL(machine.table().size(), 0U);
  BOOST_CHECK_EQUAL(machine.snapshot().version("tenant 5"), 0U);
  Matches matches;
  snapshot.match("tenant 5", "a", matches);
  BOOST_CHECK_EQUAL(matches.nodes.size(), 1U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dist
