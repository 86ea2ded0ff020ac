// Tests the rules of the dist state machine case by case. The random tests are in model_test.cc.
#include "mqtt/state/dist/state_machine.h"

#include <boost/test/unit_test.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "mqtt/protocol/publication.h"
#include "mqtt/state/dist/keys.h"
#include "tests/mqtt/state/dist/matches_text.h"

namespace skald::dist::state_machine_test {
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
  return {"t", "a", InboxReceiver{"c", incarnation, qos, false, false, 0, "user"}};
}
Route session_member(std::uint64_t session, std::uint64_t incarnation) {
  return {"t", "a", GroupReceiver{"g", SessionMember{epoch(1), session, incarnation, 2, kQos1}}};
}
Route queue_route(std::uint64_t incarnation) {
  return {"t", "a", QueueReceiver{"$share/g/a", incarnation}};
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

BOOST_AUTO_TEST_CASE(tombstones_expire_at_level_4_also_older_ones_and_after_a_restart) {
  constexpr std::uint64_t kKeepMs = mqtt::Tombstones::kKeepMs;
  StateMachine machine;
  std::map<std::string, std::string> stored;
  const auto apply = [&](std::uint32_t level, std::uint64_t now_ms, ChangeRoutes changes) {
    range::ApplyContext context = context_of(epoch(1));
    context.level = level;
    context.stamp_us = now_ms * 1000;
    for (const range::Write& write : machine.apply(context, changes).writes) {
      stored[write.key] = write.value;
      if (write.kind == range::Write::Kind::erase) stored.erase(write.key);
    }
    std::vector<range::Record> records;
    for (const auto& [key, value] : stored) records.push_back({key, value});
    machine.rebuild_start();
    BOOST_REQUIRE(machine.rebuild_chunk(records).ok());
    machine.rebuild_finish();
    return stored.size();
  };
  const auto removal = [](const Route& route) {
    return ChangeRoutes{
        {{.kind = RouteChange::Kind::remove, .route = route, .leaves_tombstone = true}}};
  };
  BOOST_TEST(apply(3, 1, removal(inbox(5))) == 1U);
  BOOST_TEST(apply(3, 2 * kKeepMs, {}) == 1U);
  BOOST_TEST(apply(4, 3 * kKeepMs, removal(queue_route(5))) == 2U);
  BOOST_TEST(apply(4, 4 * kKeepMs - 1, {{{RouteChange::Kind::add, queue_route(5)}}}) == 2U);
  BOOST_TEST(apply(4, 4 * kKeepMs, {}) == 0U);
}

BOOST_AUTO_TEST_CASE(tombstones_with_long_keys_are_bounded_in_bytes) {
  const auto key = [](char c) { return std::string(mqtt::Tombstones::kBytesMax / 2, c); };
  mqtt::Tombstones tombstones;
  for (const char c : {'a', 'b', 'c'}) tombstones.add(key(c), static_cast<std::uint64_t>(c), {});
  BOOST_TEST(!tombstones.outdates(key('a'), 1));
  BOOST_TEST((tombstones.outdates(key('b'), 1) && tombstones.outdates(key('c'), 1)));
}

BOOST_AUTO_TEST_CASE(tombstones_that_never_expire_make_room_for_newer_ones) {
  const auto key = [](char c) { return std::string(mqtt::Tombstones::kBytesMax / 2, c); };
  mqtt::Tombstones tombstones;
  tombstones.add(key('a'), 1, {}, UINT64_MAX);
  tombstones.add(key('b'), 2, {}, UINT64_MAX);
  tombstones.add(key('c'), 3, {}, 1000);
  BOOST_TEST((!tombstones.outdates(key('a'), 1) && tombstones.outdates(key('c'), 1)));
  tombstones.add(key('d'), 4, {}, UINT64_MAX);
  tombstones.add(key('e'), 5, {}, UINT64_MAX);
  BOOST_TEST((tombstones.outdates(key('d'), 1) && tombstones.outdates(key('e'), 1)));
}

BOOST_AUTO_TEST_CASE(node_routes) {
  StateMachine machine;
  const Route route{"t", "a/+", NodeReceiver{epoch(1)}};
  BOOST_CHECK(add(machine, route) == RouteResult::done);
  // A node route is always written again, because its QoS may differ.
  BOOST_CHECK(add(machine, route) == RouteResult::done);
  Matches matches;
  machine.snapshot().match("t", "a/b", matches);
  BOOST_CHECK(matches.nodes == std::vector{NodeReceiver{epoch(1)}});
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
                          Make{[](std::uint64_t i) { return queue_route(i); }}}) {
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

/// Epoch numbers are time stamps. Ending an epoch also ends all earlier ones, but no later one.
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

/// A persistent session does not match if its user may not read the topic.
BOOST_AUTO_TEST_CASE(inboxes_are_judged) {
  StateMachine machine;
  for (const char* user : {"alice", "bob", ""}) {
    InboxReceiver inbox{std::string("of ") + user, 1, kQos1};
    inbox.user = user;
    add(machine, {"t", "a", inbox});
  }
  Matches matches;
  machine.snapshot().match("t", "a", matches,
                           [](std::string_view, std::string_view user) { return user == "alice"; });
  BOOST_TEST(texts(matches.inboxes.get()).size() == 1U);
  machine.snapshot().match("t", "a", matches);
  BOOST_TEST(matches.inboxes->inboxes.size() == 3U);
}

BOOST_AUTO_TEST_CASE(the_route_of_a_queue_outlives_the_epoch_that_has_added_it) {
  StateMachine machine;
  add(machine, session_member(7, 1));
  add(machine, queue_route(5));
  machine.apply(context_of(epoch(9)), Command{EndEpoch{epoch(1)}});
  BOOST_CHECK(machine.table().routes() == std::vector{queue_route(5)});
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
    BOOST_CHECK(result_of({"t", "a", GroupReceiver{group, SessionMember{epoch(1), 1}}}) ==
                RouteResult::invalid);
  }
  for (const char* id : {"", "a", "$share/g", "$queue/g/a"}) {
    BOOST_CHECK(result_of({"t", "a", QueueReceiver{id, 1}}) == RouteResult::invalid);
  }
  machine.boundary_changed({"", route_key({"t", "b", NodeReceiver{epoch(1)}})});
  BOOST_CHECK(result_of({"t", "b", NodeReceiver{epoch(1)}}) == RouteResult::wrong_range);
  BOOST_CHECK(result_of({"t", "a", NodeReceiver{epoch(1)}}) == RouteResult::done);
  BOOST_CHECK_EQUAL(machine.table().size(), 1U);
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

BOOST_AUTO_TEST_CASE(overlapping_filters_give_each_receiver_once) {
  StateMachine machine;
  for (const char* filter : {"a/b", "a/+", "#"}) {
    BOOST_CHECK(add(machine, {"t", filter, NodeReceiver{epoch(1)}}) == RouteResult::done);
  }
  add(machine, {"t", "a/b", InboxReceiver{"c", 5, codec::QoS::at_most_once}});
  add(machine, {"t", "#", InboxReceiver{"c", 3, codec::QoS::exactly_once}});
  add(machine, {"t", "#", InboxReceiver{"b", 1, kQos1}});
  // The same two subscriptions with their filters swapped, so that both match orders are tested.
  add(machine, {"t", "#", InboxReceiver{"d", 5, codec::QoS::at_most_once}});
  add(machine, {"t", "a/b", InboxReceiver{"d", 3, codec::QoS::exactly_once}});
  add(machine, {"t", "#", GroupReceiver{"g", SessionMember{epoch(1), 1}}});
  add(machine, {"t", "a/+", GroupReceiver{"g", SessionMember{epoch(1), 1}}});
  Matches matches;
  machine.snapshot().match("t", "a/b", matches);
  BOOST_CHECK(matches.nodes == std::vector{NodeReceiver{epoch(1)}});
  const std::vector<std::string> want{"b 1 q1", "c 5 q2", "d 5 q2"};
  BOOST_TEST(texts(matches.inboxes.get()) == want);
  // One group name used with two filters makes two separate groups [MQTT-4.8.2].
  BOOST_REQUIRE_EQUAL(matches.groups.size(), 2U);
  BOOST_CHECK(matches.groups[0].id != matches.groups[1].id);
}

BOOST_AUTO_TEST_CASE(matches_outlive_the_snapshot) {
  Matches matches;
  {
    StateMachine machine;
    add(machine, queue_route(1));
    add(machine, inbox(1));
    machine.snapshot().match("t", "a", matches);
    remove(machine, queue_route(1));
    remove(machine, inbox(1));
  }
  BOOST_CHECK_EQUAL(matches.inboxes->inboxes.at(0).inbox, "c");
  const Group& group = *matches.groups.at(0).group;
  BOOST_CHECK_EQUAL(group.queue.value().queue, "$share/g/a");
}

BOOST_AUTO_TEST_CASE(splits_fall_beside_groups) {
  StateMachine machine;
  const std::string node = route_key({"t", "a", NodeReceiver{epoch(1)}});
  const std::string member = route_key(session_member(7, 1));
  const std::string group = *group_prefix(member);
  BOOST_CHECK(machine.split_key(node) == node);
  BOOST_CHECK(machine.split_key(member) == group);
  BOOST_CHECK(machine.split_key(member.substr(0, member.size() - 2)) == group);
  BOOST_CHECK(!machine.split_key(""));
  machine.boundary_changed({group, std::nullopt});
  const auto behind = machine.split_key(member);
  BOOST_REQUIRE(behind);
  BOOST_CHECK_GT(*behind, route_key(session_member(UINT64_MAX, 1)));
  BOOST_CHECK_LT(*behind, route_key({"t", "a", GroupReceiver{"h", SessionMember{epoch(1), 1}}}));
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
  const std::string value = route_value(inbox(2), kLevelNow);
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
}  // namespace skald::dist::state_machine_test
