// Tests what an inbox stores for a persistent session: subscriptions, the state of the client's own
// publishes, and the queue of messages for the client.
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "mqtt/state/inbox/machine.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::queue_test {
namespace {

using Why = Detach::Why;

BOOST_AUTO_TEST_SUITE(subscriptions)

BOOST_AUTO_TEST_CASE(come_and_go) {
  Range range;
  Attach mine = attach(60);
  mine.quota.max_subscriptions = 2;
  const Incarnation me = range(mine).incarnation;
  const OperationResult a = range(Subscribe{kName, me, "a", {}, 1});
  BOOST_TEST(!a.replaced);
  BOOST_TEST(a.incarnation > me);
  const OperationResult b = range(Subscribe{kName, me, "$share/g/b", {}, 2});
  BOOST_TEST((range.result(Subscribe{kName, me, "c", {}, 3}) == Result::full));
  const OperationResult again = range(Subscribe{kName, me, "a", {codec::QoS::exactly_once}, 7});
  BOOST_TEST(again.replaced);
  BOOST_TEST(again.incarnation > b.incarnation);
  const auto state = range.machine.session_state(kName);
  BOOST_REQUIRE_EQUAL(state->subscriptions.size(), 2);
  BOOST_TEST(state->subscriptions[0].first == "$share/g/b");
  BOOST_TEST(state->subscriptions[1].second.id == 7U);
  BOOST_TEST(state->subscriptions[1].second.incarnation == again.incarnation);
  BOOST_TEST((range.result(Unsubscribe{kName, me, "x"}) == Result::absent));
  range.apply(Unsubscribe{kName, me, "a"});
  BOOST_TEST(range.last.reply.results.empty());
  BOOST_TEST(range.usage().subscriptions == 1U);
}

BOOST_AUTO_TEST_CASE(are_owed_their_retained_messages_until_they_are_fed) {
  Range range;
  Incarnation me = range(attach(60)).incarnation;
  const auto owed = [&range](const std::string& filter) {
    const auto state = range.machine.session_state(kName);
    for (const auto& [present, subscription] : state->subscriptions) {
      if (present == filter) return subscription.feed_owed;
    }
    throw std::runtime_error("no subscription " + filter);
  };
  const auto subscribe = [&](const std::string& filter, codec::RetainHandling handling) {
    codec::SubscriptionOptions options;
    options.retain_handling = handling;
    return range(Subscribe{kName, me, filter, options, 0}).incarnation;
  };
  const Incarnation first = subscribe("a", codec::RetainHandling::send);
  subscribe("$share/g/a", codec::RetainHandling::send);
  subscribe("never", codec::RetainHandling::do_not_send);
  const Incarnation once = subscribe("new", codec::RetainHandling::send_if_new);
  BOOST_TEST((owed("a") && owed("new")));
  BOOST_TEST((!owed("$share/g/a") && !owed("never")));

  // After a disconnect and a restart, both subscriptions are still owed their retained messages.
  range(detach(me, Why::broken, 0));
  BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
  me = range(attach(60)).incarnation;
  BOOST_TEST((owed("a") && owed("new")));

  range(Fed{kName, me, "new", once});
  BOOST_TEST(!owed("new"));
  subscribe("new", codec::RetainHandling::send_if_new);
  BOOST_TEST(!owed("new"));
  const Incarnation second = subscribe("a", codec::RetainHandling::do_not_send);
  range(Fed{kName, me, "a", first});  // refers to the earlier subscription
  BOOST_TEST(owed("a"));
  range(Fed{kName, me, "a", second});
  BOOST_TEST(!owed("a"));
  range(Fed{kName, me, "a", second});
  BOOST_TEST(range.last.writes.empty());
  range(Fed{kName, me, "gone", second});
  BOOST_TEST(range.last.writes.empty());
  BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
  BOOST_TEST((!owed("a") && !owed("new")));
}

BOOST_AUTO_TEST_CASE(publishes_of_the_client) {
  Range range;
  const Incarnation me = range(attach(60)).incarnation;
  BOOST_TEST((range.result(Accept{kName, me, 0, 1}) == Result::invalid));
  range(Accept{kName, me, 5, 100});
  range(Accept{kName, me, 5, 200});
  BOOST_TEST(range.last.writes.empty());
  range(HandedOut{kName, me, 5, 100});
  range(HandedOut{kName, me, 6, 1});
  range(Accept{kName, me, 7, 300});
  range(HandedOut{kName, me, 7, 299});
  auto accepted = range.machine.session_state(kName)->accepted;
  BOOST_REQUIRE_EQUAL(accepted.size(), 2);
  BOOST_TEST(accepted[0].packet_id == 5);
  BOOST_TEST(accepted[0].sequence == 100U);
  BOOST_TEST(accepted[0].handed_out);
  BOOST_TEST(!accepted[1].handed_out);
  range(Release{kName, me, 5});
  range(Release{kName, me, 5});
  BOOST_TEST(range.last.reply.results.empty());
  BOOST_TEST(range.machine.session_state(kName)->accepted.size() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(queues)

BOOST_AUTO_TEST_CASE(a_page_lists_the_messages_that_are_left) {
  Range range;
  BOOST_TEST(!range.machine.page(kName, 1, 9).has_value());
  const Incarnation me = range(attach(60)).incarnation;
  for (const char* one : {"1", "2", "3", "4", "5"}) range.insert(kName, one);
  range(Finish{kName, me, {2, 5}});
  const auto page = [&](Seq from, std::size_t count) {
    return *range.machine.page(kName, from, count);
  };
  BOOST_TEST((page(1, 9).seqs == std::vector<Seq>{1, 3, 4}));
  BOOST_TEST((page(2, 1).seqs == std::vector<Seq>{3}));
  BOOST_TEST(page(1, 0).seqs.empty());
  BOOST_TEST(page(6, 9).seqs.empty());
  BOOST_TEST(page(6, 9).last == 5U);
}

BOOST_AUTO_TEST_CASE(messages_reach_who_is_online) {
  Range range;
  const Incarnation me = range(attach(60)).incarnation;
  const Incarnation route = range(Subscribe{kName, me, "a", {}, 0}).incarnation;
  BOOST_TEST((range.insert(kName, publication("x"), false, false, 0, me - 1) == Result::no_inbox));
  BOOST_TEST((range.insert(kName, publication("y"), false, false, 0, route) == Result::done));
  const auto delivered = range.effects<Deliver>();
  BOOST_REQUIRE_EQUAL(delivered.size(), 1);
  BOOST_TEST((range.last.effects[0].first == range::EffectScope::leader_only));
  BOOST_TEST((delivered[0].owner == owner(1, 1)));
  BOOST_TEST(delivered[0].incarnation == me);
  BOOST_TEST(delivered[0].seq == 1U);
  BOOST_TEST(range.last.writes.size() == 1U);
  range(detach(me, Why::broken, 1));
  range.insert(kName, "z");
  BOOST_TEST(range.effects<Deliver>().empty());
  const auto state = range.machine.session_state(kName);
  BOOST_TEST(state->head == 1U);
  BOOST_TEST(state->last == 2U);
  BOOST_TEST(state->sent_up_to == 1U);
  BOOST_TEST(range.queue(kName) == "y z");
  BOOST_TEST((range.insert({"t", "nobody"}, "x") == Result::no_inbox));
  BOOST_TEST((range.insert(kName, publication("x", "other")) == Result::invalid));
}

BOOST_AUTO_TEST_CASE(acks_come_in_any_order_and_no_seq_comes_twice) {
  Range range;
  const Incarnation me = range(attach(60)).incarnation;
  for (const char* one : {"1", "2", "3", "4"}) range.insert(kName, one);
  range(Finish{kName, me, {2, 4, 9}});
  BOOST_TEST(range.queue(kName) == "1 3");
  range(Received{kName, me, 1});
  range(Received{kName, me, 1});
  range(Received{kName, me, 77});
  BOOST_TEST(range.queue(kName) == "3");
  auto state = range.machine.session_state(kName);
  BOOST_TEST(state->head == 3U);
  BOOST_TEST((state->received == std::vector<Seq>{1}));
  range(Finish{kName, me, {1, 3}});
  state = range.machine.session_state(kName);
  BOOST_TEST(state->received.empty());
  BOOST_TEST(state->head == 5U);
  StateMachine again;
  BOOST_REQUIRE(rebuild(again, {}, range.records).ok());
  BOOST_TEST(again.session_state(kName)->last == 4U);
  BOOST_TEST(range.usage().messages == 0U);
  BOOST_TEST(range.usage().bytes == 0U);
}

struct OverflowCase {
  bool online;
  Seq sent_up_to;
  std::uint32_t expired;  // this many of the three queued messages expire, oldest first
  const char* queue;      // the expected payloads in the queue after a fourth insert
  Result result;
};

BOOST_AUTO_TEST_CASE(overflow) {
  const OverflowCase cases[] = {
      {true, 0, 0, "1 2 3", Result::full},  {false, 0, 0, "1 2 3", Result::full},
      {false, 1, 2, "1 3 4", Result::done}, {false, 3, 3, "1 2 3", Result::full},
      {false, 0, 2, "2 3 4", Result::done}, {false, 1, 1, "1 2 3", Result::full},
      {true, 0, 3, "1 2 3", Result::full},
  };
  for (const bool by_bytes : {false, true}) {
    for (const OverflowCase& one : cases) {
      Range range;
      Attach mine = attach(60);
      if (by_bytes) {
        mine.quota.max_bytes = 3 * message_bytes(*publication("1"));
      } else {
        mine.quota.max_messages = 3;
      }
      const Incarnation me = range(mine).incarnation;
      for (std::uint32_t i = 1; i <= 3; ++i) {
        mqtt::PublicationInfo info;
        if (i <= one.expired) info.expiry_ms = range.stamp_us / 1000 + 1000;
        // An insert returns `pressed` when the session is online and its queue is more than half
        // full.
        const Result expected = i == 1 ? Result::done : Result::pressed;
        BOOST_TEST((range.insert(kName, publication(std::to_string(i), "t", info)) == expected));
      }
      if (!one.online) range(detach(me, Why::broken, one.sent_up_to));
      range.stamp_us += 2 * kSecond;
      BOOST_TEST((range.insert(kName, "4") == one.result));
      BOOST_TEST(range.queue(kName) == one.queue);
      const Usage usage = range.usage();
      const std::uint64_t dropped =
          usage.dropped_full + range.machine.take_drops().tenants["t"][mqtt::Drop::expired];
      BOOST_TEST(dropped == 4U - usage.messages);
    }
  }
}

BOOST_AUTO_TEST_CASE(half_of_a_queue_presses_while_the_session_is_online) {
  Range range;
  Attach mine = attach(60);
  mine.quota.max_messages = 4;
  const Incarnation me = range(mine).incarnation;
  const auto insert = [&range] { return range.insert(kName, "m"); };
  BOOST_TEST((insert() == Result::done));
  BOOST_TEST((insert() == Result::done));
  BOOST_TEST((insert() == Result::pressed));
  range(Finish{kName, me, {1, 2}});
  BOOST_TEST((insert() == Result::done));
  BOOST_TEST((insert() == Result::pressed));
  range(detach(me, Why::broken, 0));
  BOOST_TEST((insert() == Result::done));
  BOOST_TEST((insert() == Result::full));
  BOOST_TEST(!range.last.reply.results.at(0).session_present);
}

BOOST_AUTO_TEST_CASE(a_retained_feed_takes_no_room) {
  Range range;
  Attach mine = attach(60);
  mine.quota.max_messages = 2;
  const Incarnation me = range(mine).incarnation;
  for (const char* one : {"r1", "r2", "r3"}) range.insert(kName, publication(one), true);
  range.insert(kName, publication("1", "t", expiring(range.stamp_us / 1000 + 1000)));
  range.insert(kName, "2");
  BOOST_TEST(range.queue(kName) == "r1 r2 r3 1 2");
  BOOST_TEST((range.insert(kName, "3") == Result::full));
  range(detach(me, Why::broken, 0));
  range.stamp_us += 2 * kSecond;
  BOOST_TEST((range.insert(kName, "4") == Result::done));
  BOOST_TEST(range.queue(kName) == "r1 r2 r3 2 4");
}

BOOST_AUTO_TEST_CASE(a_sweep_takes_bounded_steps_and_goes_on_after_an_attach) {
  Range range;
  range.apply(detach(range(attach(3600)).incarnation));
  for (int i = 0; i < 900; ++i)
    range.insert(kName, publication("old", "t", expiring(kStart / 1000 + 1000)));
  range.insert(kName, "live");
  range.stamp_us += 2 * kSecond;
  BOOST_TEST(range.apply(Tick{}).writes.size() == 250U);
  BOOST_TEST(range.apply(attach(3600, 2)).writes.size() == 1U);
  BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
  BOOST_TEST((range.machine.page(kName, 1, 10)->seqs == std::vector<Seq>{901}));
  BOOST_TEST(range.apply(Tick{kMaxTick}).writes.size() == 650U);
  BOOST_TEST(range.queue(kName) == "live");
  BOOST_TEST(!range.machine.next_sweep_us().has_value());
}

BOOST_AUTO_TEST_CASE(the_mark_passes_many_expired_messages_in_steps) {
  Range range;
  Attach mine = attach(3600);
  mine.quota.max_messages = 10'000;
  range.apply(detach(range(mine).incarnation));
  for (int i = 0; i < 1500; ++i)
    range.insert(kName, publication("old", "t", expiring(kStart / 1000 + 1000)));
  range.insert(kName, "live");
  range.stamp_us += 2 * kSecond;
  mine.reach = 3;
  const OperationResult attached = range(mine);
  Mark mark;
  BOOST_REQUIRE(kMarkFormat.read(attached.answer, mark).ok());
  BOOST_TEST(mark.up_to == kBulkWrites);
  const Finish more{kName, attached.incarnation, {}, {}, 3};
  BOOST_REQUIRE(kMarkFormat.read(range(more).answer, mark).ok());
  BOOST_TEST(mark.up_to == 1503U);
  BOOST_TEST(range.queue(kName) == "live");
  range(attach(3600, 2));
  BOOST_TEST(range(more).answer.empty());
}

BOOST_AUTO_TEST_CASE(what_is_expired_is_not_queued) {
  Range range;
  range(attach(60));
  const mqtt::PublicationInfo info = expiring(range.stamp_us / 1000 - 1);
  BOOST_TEST((range.insert(kName, publication("x", "t", info)) == Result::done));
  BOOST_TEST(range.queue(kName).empty());
  BOOST_TEST(range.machine.take_drops().tenants["t"][mqtt::Drop::expired] == 1U);
}

mqtt::PublicationRef from(std::uint64_t publisher, std::uint64_t sequence) {
  return publication(std::to_string(sequence), "t",
                     {.publisher = {epoch(publisher, 0), 1}, .sequence = sequence});
}

BOOST_AUTO_TEST_CASE(repetitions_are_dropped) {
  Range range;
  const Incarnation me = range(attach(60)).incarnation;
  range.insert(kName, from(1, 10), false, true, 10);
  range.insert(kName, from(1, 12), false, true, 10);
  range.insert(kName, from(1, 11), false, true, 10);  // out of order, but no duplicate
  range.insert(kName, from(2, 10), false, true, 10);
  BOOST_TEST(range.queue(kName) == "10 12 11 10");
  range(Finish{kName, me, {1, 2}});
  StateMachine again;
  BOOST_REQUIRE(rebuild(again, {}, range.records).ok());
  for (const std::uint64_t sequence : {10U, 11U, 12U}) {
    BOOST_TEST((range.insert(kName, from(1, sequence), false, true, 10) == Result::done));
    BOOST_TEST(range.last.writes.empty());
  }
  BOOST_TEST(range.usage().repeated == 3U);
  range.insert(kName, from(1, 13), false, true, 13);
  // A late duplicate: all sequence numbers below 13 are done.
  range.insert(kName, from(1, 9), false, true, 9);
  BOOST_TEST(range.queue(kName) == "11 10 13");
  range.insert(kName, from(1, 13), false, false, 0);  // not marked as a possible repeat
  BOOST_TEST(range.queue(kName) == "11 10 13 13");
}

BOOST_AUTO_TEST_CASE(what_is_remembered_of_publishers_is_bounded) {
  Range range;
  Attach mine = attach(60);
  mine.quota.max_messages = 1'000'000;
  range(mine);
  for (std::uint64_t i = 0; i < kMaxPublishers + 5; ++i) {
    range.insert(kName, from(i + 1, 1), false, true, 0);
  }
  BOOST_TEST(range.usage().forgotten_repeats == 5U);
  const auto size = range.usage().messages;
  range.insert(kName, from(1, 1), false, true, 0);  // no longer recognised as a duplicate
  range.insert(kName, from(200, 1), false, true, 0);
  BOOST_TEST(range.usage().messages == size + 1);
  for (std::uint64_t i = 2; i <= kMaxSeenSequences + 3; ++i) {
    range.insert(kName, from(200, i), false, true, 0);
  }
  BOOST_TEST(range.usage().forgotten_repeats == 6U + 3U);
  StateMachine again;
  BOOST_REQUIRE(rebuild(again, {}, range.records).ok());
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_SUITE(behind_bytes)

BOOST_AUTO_TEST_CASE(a_wanted_sample_comes_from_the_next_command_with_a_name) {
  Machine machine;
  std::uint64_t stamp_us = kStart;
  const auto sample_after = [&machine, &stamp_us](const Operation& operation) {
    const std::string command = encode_command({{}, {operation}}, kLevelNow);
    BOOST_REQUIRE(machine.apply({.stamp_us = ++stamp_us, .channel = {}}, command).ok());
    return machine.take_sample();
  };
  BOOST_TEST(sample_after(attach(60)).empty());
  machine.want_sample(7);
  BOOST_TEST(sample_after(Tick{}).empty());
  BOOST_TEST(sample_after(attach(60)) == inbox_prefix(kName));
  BOOST_TEST(sample_after(attach(60)).empty());
}

BOOST_AUTO_TEST_CASE(a_prefix_has_ordered_names_of_any_length_and_content) {
  for (const std::string& id :
       {std::string("a"), std::string("\0a\0\1", 4), std::string(300, 'x')}) {
    const Name name{"t", id};
    std::string expected = tenant_prefix(hash_byte(name_hash(name)), name.tenant);
    put_ordered(expected, id);
    BOOST_CHECK(std::string_view(Prefix(name)) == expected);
    const std::string key = session_key(expected);
    const auto parsed = parse_key(key);
    BOOST_CHECK(parsed.ok() && parsed->prefix == expected && parsed->hash == name_hash(name));
  }
}

BOOST_AUTO_TEST_CASE(effects_are_taken_by_ticket_while_it_leads) {
  Machine machine;
  std::uint64_t stamp_us = kStart;
  const auto apply = [&machine, &stamp_us](const Command& command) {
    auto applied =
        machine.apply({.stamp_us = ++stamp_us, .channel = {}}, encode_command(command, kLevelNow));
    BOOST_REQUIRE(applied.ok());
    return std::move(applied->effects);
  };
  Insert insert;
  insert.targets.push_back(
      {.name = kName, .subscription_ids = {}, .shared_group = {}, .shared_filter = {}});
  BOOST_TEST(apply({{}, {attach(60)}}).empty());
  BOOST_TEST(apply({{publication("1")}, {insert}}).empty());  // not the leader yet
  BOOST_TEST(machine.leader_started(1, stamp_us).empty());
  const auto two = apply({{publication("2")}, {insert, insert}});
  const auto three = apply({{publication("3")}, {insert}});
  const auto four = apply({{publication("4")}, {insert}});
  BOOST_REQUIRE_EQUAL(two.size(), 1);
  BOOST_TEST(machine.take(two[0].second).size() == 2U);
  BOOST_TEST(machine.take(two[0].second).empty());
  const auto last = machine.take(four[0].second);
  BOOST_REQUIRE_EQUAL(last.size(), 1);
  BOOST_TEST(std::get<Deliver>(last[0].second).publication->payload() == "4");
  BOOST_TEST(machine.take(three[0].second).empty());
  const auto five = apply({{publication("5")}, {insert}});
  machine.leader_stopped();
  BOOST_TEST(machine.take(five[0].second).empty());
  BOOST_TEST(!machine.apply({.stamp_us = ++stamp_us, .channel = {}}, "x").ok());
}

BOOST_AUTO_TEST_CASE(a_shared_payload_goes_with_its_last_message) {
  Range range;
  Insert insert;
  insert.shares = true;
  std::vector<Incarnation> incarnations;
  for (int i = 0; incarnations.size() < 3; ++i) {
    Attach one = attach(60);
    one.name.client_id = std::to_string(i);
    if (hash_byte(name_hash(one.name)) != 7) continue;
    incarnations.push_back(range(one).incarnation);
    insert.targets.emplace_back().name = one.name;
  }
  const auto payloads = [&range] {
    return std::ranges::count_if(
        range.records, [](const auto& one) { return !payload_prefix(one.first).empty(); });
  };
  for (const char* payload : {"one", "two"}) range.apply(Command{{publication(payload)}, {insert}});
  for (std::size_t i = 0; i < 3; ++i) {
    const Name& name = insert.targets[i].name;
    BOOST_TEST(payloads() == 2);
    BOOST_TEST(range.queue(name) == "one two");
    BOOST_TEST(range.usage().bytes == 2 * (3 - i) * message_bytes(*publication("one")));
    range(Finish{name, incarnations[i], {1}});
    range(Detach{name, incarnations[i], Detach::Why::clean, 0, 0});
    BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
  }
  BOOST_TEST(range.records.empty());
}

BOOST_AUTO_TEST_CASE(a_split_frees_sessions_in_steps_and_no_command_sees_them) {
  Range range;
  const range::Boundary lower{"", "\x80"};
  std::uint64_t staying = 0;
  for (std::uint64_t i = 0; i < 5000; ++i) {
    Attach one = attach(60, i);
    one.name.client_id = std::to_string(i);
    staying += lower.contains(inbox_prefix(one.name)) ? 1 : 0;
    const Incarnation incarnation = range(one).incarnation;
    if (i % 2 == 0) range(Detach{one.name, incarnation, Detach::Why::clean, {}, 0});
  }
  range.machine.boundary_changed(lower);
  range.apply(EndEpoch{owner(1, 0).epoch});
  range.wait(100);
  BOOST_TEST(range.usage().expired == staying);
  BOOST_TEST(range.machine.has_split_off());
  while (range.machine.has_split_off()) range.machine.free_split_off();
  BOOST_TEST(range.usage().sessions + range.usage().online + range.usage().persistent == 0U);
}

BOOST_AUTO_TEST_CASE(subscriptions_are_a_map_whether_packed_or_not) {
  using List = std::vector<std::pair<std::string, Subscription>>;
  SubscriptionSet set;
  std::map<std::string, Subscription> wanted;
  for (std::uint32_t i = 0; i < 2000; ++i) {
    const std::string filter = "a/" + std::to_string(i * 7919 % (5 + i / 10));
    if (i % 3 == 0) {
      set.erase(filter);
      wanted.erase(filter);
      BOOST_REQUIRE(!set.find(filter));
    } else {
      set.put(filter, wanted[filter] = {{.no_local = i % 5 == 0}, ~i, i, i % 2 == 0});
      BOOST_REQUIRE(set.find(filter) == wanted[filter]);
    }
    List all;
    set.for_each(
        [&all](std::string_view key, const Subscription& one) { all.emplace_back(key, one); });
    BOOST_REQUIRE(all == List(wanted.begin(), wanted.end()) && set.size() == all.size());
  }
  BOOST_TEST(6 * set.size() > SubscriptionSet::kPackedBytes);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::queue_test
