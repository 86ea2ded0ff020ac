// Tests the rules of a queue case by case. The random tests are in model_test.cc.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/queue/one_queue.h"

namespace skald::queue::queue_test {
namespace {

using codec::QoS;
using Result = Answer::Result;

BOOST_FIXTURE_TEST_SUITE(assignment, OneQueue)

BOOST_AUTO_TEST_CASE(equals_take_turns) {
  for (const std::uint64_t number : {1U, 2U, 3U}) join(number, 10);
  for (std::uint64_t i = 0; i < 9; ++i) {
    append(1);
    BOOST_TEST(held(1 + i % 3) == std::to_string(i));
    settle_all(consumer(1 + i % 3));
  }
}

BOOST_AUTO_TEST_CASE(the_consumer_with_the_fewest_claims_is_next) {
  join(1, 10);
  append(3);
  join(2, 10);
  join(3, 1);
  append(8);
  BOOST_TEST(held(1) == "0 1 2 7 9");
  BOOST_TEST(held(2) == "3 5 6 8 10");
  BOOST_TEST(held(3) == "4");
}

BOOST_AUTO_TEST_CASE(a_late_joiner_of_an_ordered_queue_gets_work) {
  id = "$oshare/g/a";
  join(1, 4);
  append("abababababababab");
  join(2, 4);
  for (std::uint64_t claim = 1; claim <= 3; ++claim) {
    BOOST_TEST(held(2) == "");
    run(Settle{consumer(1), {{claim}}});
  }
  BOOST_TEST(held(1) == "3");
  BOOST_TEST(held(2) == "4 6 8 10");
}

BOOST_AUTO_TEST_CASE(an_ordered_queue_looks_a_bounded_way_past_a_topic_that_is_stuck) {
  id = "$oshare/g/a";
  join(1, 1);
  append(1 + kLookAhead);
  append("bac");
  join(2, 10);
  BOOST_TEST(held(2) == std::to_string(1 + kLookAhead));
}

BOOST_AUTO_TEST_CASE(only_a_group_drops_what_all_have_passed) {
  for (const bool declared : {false, true}) {
    id += "/more";
    if (declared) run(Declare{});
    join(1, 1);
    join(2, 1);
    append(1);
    settle_all(consumer(1), Outcome::passed);
    BOOST_TEST(held(2) == "0");
    settle_all(consumer(2), Outcome::passed);
    join(3, 1);
    BOOST_TEST(held(3) == (declared ? "0" : ""));
    BOOST_TEST(counters().dropped_passed == (declared ? 0U : 1U));
  }
}

BOOST_AUTO_TEST_CASE(passed_messages_take_no_records_and_end_with_the_absent_member) {
  constexpr std::size_t kCount = 3 * kMaxReturned;
  run(Join{{}, {"away", false, 1}});
  for (const std::uint64_t number : {1U, 2U}) join(number, 100);
  append(kCount);
  const std::size_t before = records.size();
  while (held(1) + held(2) != "") {
    for (const std::uint64_t number : {1U, 2U}) settle_all(consumer(number), Outcome::passed);
  }
  BOOST_REQUIRE(rebuild());
  BOOST_TEST(state().backlog().segments().parked() == kCount);
  BOOST_TEST(records.size() == before);
  for (const auto& [who, one] : state().consumers()) {
    BOOST_TEST(one.last == kCount);
    BOOST_TEST(encoded(one.passed, level).size() < 10U);
  }
  run(Resign{{"away", false, 1}});
  BOOST_TEST(counters().dropped_passed == Step::kWritesMax);
  wait(0);
  BOOST_TEST(counters().dropped_passed == kCount);
}

BOOST_AUTO_TEST_CASE(passed_messages_that_return_from_others_stop_nobody) {
  constexpr std::size_t kCount = 2 * kMaxReturned;
  run(Declare{});
  join(1, kMaxCredit);
  append(kCount);
  while (held(1) != "") settle_all(consumer(1), Outcome::passed);
  for (std::uint64_t number = 1; number <= kCount / kMaxCredit; ++number)
    run(Join{consumer(number, 2), {"worker"}, QoS::at_least_once, kMaxCredit});
  command([this](Step&) { machine.end_epoch(consumer(1, 2).epoch); });
  wait(0);
  append(1);
  BOOST_TEST(counters().returned == kCount);
  BOOST_TEST(held(1) == std::to_string(kCount));
}

BOOST_AUTO_TEST_CASE(a_member_waits_while_its_passes_have_too_many_gaps) {
  run(Declare{});
  join(1, kMaxCredit);
  // The member keeps no claim, and every second message ends up with a worker that hangs.
  for (std::uint64_t worker = 2; worker < 6; ++worker) {
    append(kMaxCredit);
    Settle half{consumer(1)};
    for (const Claim& claim : state().consumers().at(consumer(1)).claims) {
      if (claim.offset % 2 == 0) half.add(claim.number, Outcome::unsent);
    }
    command([&](Step& step) {
      apply(step, id, half);
      apply(step, id, Join{consumer(worker), {"worker"}, QoS::at_least_once, kMaxCredit / 2});
    });
    settle_all(consumer(1), Outcome::passed);
    join(10 + worker, kMaxCredit / 2);  // takes the passed ones
  }
  append(1);
  BOOST_TEST(state().consumers().at(consumer(1)).passed.is_full());
  BOOST_TEST(held(1) == "");
  run(Settle{consumer(2), {{1, 10}}, 1});
  BOOST_TEST(held(1) == std::to_string(4 * kMaxCredit));
}

BOOST_AUTO_TEST_CASE(many_returned_messages_leave_in_their_order_and_before_fresh_ones) {
  constexpr std::uint64_t kWorkers = 2 * kMaxReturned / kMaxCredit;
  run(Declare{});
  append((kWorkers + 1) * kMaxCredit);
  for (std::uint64_t number = 1; number <= kWorkers; ++number) join(number, kMaxCredit);
  command([this](Step&) { machine.end_epoch(consumer(1).epoch); });
  // One command puts at most kWritesMax messages back into the queue. Later Ticks put back the
  // rest.
  BOOST_TEST(state().backlog().returned().size() == Step::kWritesMax);
  wait(0);
  join(99, UINT32_MAX);
  for (Offset next = 0; next < state().header().next; settle_all(consumer(99))) {
    const std::vector<Claim>& claims = state().consumers().at(consumer(99)).claims;
    BOOST_REQUIRE_EQUAL(claims.size(), kMaxCredit);
    for (const Claim& claim : claims) BOOST_REQUIRE_EQUAL(claim.offset, next++);
  }
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_FIXTURE_TEST_SUITE(members, OneQueue)

/// Tests which claims a leaving member keeps, which go to another member, and which are dropped
/// [MQTT-4.8.2-4] [MQTT-4.8.2-5] [MQTT-3.10.4-3].
BOOST_AUTO_TEST_CASE(what_becomes_of_the_claims_of_a_member_that_goes) {
  const struct {
    std::uint64_t incarnation;
    bool unsubscribes;
    const char* kept;
    const char* returned;
    std::uint64_t in_doubt;
  } cases[] = {{0, false, "gone", "1 3 4 5", 2},
               {7, false, "2", "1 3 4 5", 1},
               {0, true, "0 1 2", "3 4 5", 0}};
  for (const auto& one : cases) {
    id += "/more";
    run(Join{consumer(1), {"c", false, one.incarnation}, QoS::exactly_once, 10});
    for (int offset = 0; offset < 6; ++offset) append("a", static_cast<QoS>(offset % 3));
    join(2, 10);
    run(Leave{consumer(1), 3, one.unsubscribes, Leave::Blame::none});
    BOOST_TEST(held(1) == one.kept);
    BOOST_TEST(held(2) == one.returned);
    BOOST_TEST(counters().dropped_in_doubt == one.in_doubt);
    BOOST_TEST(machine.transferring().contains(prefix_of(id)) == (one.incarnation != 0));
  }
}

BOOST_AUTO_TEST_CASE(limits_of_members_and_of_queues) {
  BOOST_CHECK(run(Join{.consumer = consumer(1), .member = {"c"}, .may_found = false}).result ==
              Result::full);
  BOOST_CHECK(run(Declare{{}, false}).result == Result::full);
  BOOST_TEST(records.empty());
  const auto join_of_two = [this](std::uint64_t number, const Member& member) {
    return run(Join{.consumer = consumer(number), .member = member, .max_members = 2}).result;
  };
  BOOST_CHECK(join_of_two(0, {"away", false, 5}) == Result::done);
  BOOST_CHECK(join_of_two(1, {"clean"}) == Result::done);
  BOOST_CHECK(join_of_two(2, {"third"}) == Result::full);
  BOOST_CHECK(join_of_two(3, {"away", false, 5}) == Result::done);  // already a member
}

BOOST_AUTO_TEST_CASE(a_long_queue_is_erased_in_steps_while_the_next_one_lives) {
  join(1, 1);
  for (std::size_t i = 0; i < 3 * Step::kWritesMax; ++i) append(1);
  die(1);
  BOOST_TEST(writes.size() < Step::kWritesMax + 2 * Segments::kMessages);
  const Reroute ended = reroutes.at(0);
  BOOST_CHECK(ended.change == Reroute::Change::ended);
  BOOST_REQUIRE(rebuild());
  join(2, 10);
  BOOST_TEST(state().header().birth > ended.intent);
  append(1);
  wait(0);
  BOOST_TEST(held(2) == std::to_string(3 * Step::kWritesMax));
  BOOST_TEST(records.size() == 4U);  // header, segment, consumer, block
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_FIXTURE_TEST_SUITE(declared_queues, OneQueue)

BOOST_AUTO_TEST_CASE(when_full) {
  for (const WhenFull rule : {WhenFull::refuse, WhenFull::drop_newest, WhenFull::drop_oldest}) {
    id += "/more";
    run(Declare{{.max_bytes = bytes_of(3), .when_full = rule}});
    const Answer answer = append(5);
    join(1, 10);
    BOOST_TEST(held(1) == (rule == WhenFull::drop_oldest ? "2 3 4" : "0 1 2"));
    BOOST_TEST(answer.left_out.size() == (rule == WhenFull::drop_oldest ? 0U : 2U));
    BOOST_TEST(answer.refuses == (rule == WhenFull::refuse));
  }
}

BOOST_AUTO_TEST_CASE(old_messages_go_unless_they_are_claimed) {
  run(Declare{{.max_age_s = 16}});
  join(1, 1);
  append(3);
  wait(2000);
  append(1);
  wait(13'999);
  BOOST_TEST(counters().dropped_expired == 0U);
  wait(1);
  BOOST_TEST((counters().dropped_expired == 2U && held(1) == "0"));
  settle_all(consumer(1), Outcome::rejected);
  BOOST_TEST((counters().dropped_expired == 3U && held(1) == "3"));
  BOOST_TEST(!machine.next_due_ms().has_value());
}

BOOST_AUTO_TEST_CASE(a_dead_letter_stays_until_its_transfer_is_settled) {
  BOOST_CHECK(run(Declare{{.dead_letters = "g"}}).result == Result::invalid);
  run(Declare{{.max_deliveries = 2, .dead_letters = "dead", .retry_delay_s = 0}});
  join(1, 1);
  append(1);
  for (const Outcome outcome : {Outcome::rejected, Outcome::unsent, Outcome::rejected}) {
    BOOST_TEST(held(1) == "0");
    settle_all(consumer(1), outcome);
  }
  const ConsumerId own = claimed.at(0).consumer;
  BOOST_REQUIRE(rebuild());
  BOOST_TEST((held(1) == "" && held(own) == "0" && machine.transferring().size() == 1U));
  settle_all(own);
  BOOST_TEST((counters().dead_letters == 1U && machine.transferring().empty()));
}

BOOST_AUTO_TEST_CASE(moving_back_takes_what_waited_when_it_began) {
  run(Declare{});
  append(kMaxBlockMessages + 1);
  BOOST_TEST(run(MoveBack{}).amount == kMaxBlockMessages + 1);
  const ConsumerId own = claimed.at(0).consumer;
  append(1);
  settle_all(own);
  settle_all(own, Outcome::passed);  // the message's original queue no longer exists
  BOOST_TEST((held(own) == "gone" && state().backlog().waiting() == 2U));
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_FIXTURE_TEST_SUITE(admission, OneQueue)

BOOST_AUTO_TEST_CASE(above_half_a_group_admits_what_it_settles_while_it_settles) {
  group_limit = 160;
  join(1, 5);
  BOOST_TEST(append(30).amount == bytes_of(50));
  BOOST_TEST(append(50).amount == 0U);
  settle_all(consumer(1));
  BOOST_TEST(append(0).amount == bytes_of(5));
  BOOST_TEST(append(6).amount == 0U);
  wait(kTimeoutMs - 1);
  BOOST_TEST(append(0).amount == 0U);
  wait(1);
  BOOST_TEST(append(0).amount > 0U);
}

BOOST_AUTO_TEST_CASE(members_that_return_to_a_backlog_slow_publishers_and_do_not_stop_them) {
  group_limit = 160;
  run(Join{{}, {"away", false, 5}});
  BOOST_TEST(append(110).amount > 0U);
  join(1, 5);
  BOOST_TEST(append(0).amount == 0U);
  settle_all(consumer(1));
  BOOST_TEST(append(0).amount == bytes_of(5));
}

BOOST_AUTO_TEST_CASE(a_declared_queue_holds_nobody) {
  run(Declare{{.max_bytes = bytes_of(10)}});
  join(1, 1);
  BOOST_TEST(append(10).amount == UINT64_MAX);
}

BOOST_AUTO_TEST_CASE(a_full_node_takes_only_what_passes_through) {
  run(Declare{});
  room = Append::Room::passing;
  BOOST_TEST(append(1).left_out.size() == 1U);
  join(1, 1);
  BOOST_TEST(append(1).left_out.empty());
  room = Append::Room::none;
  BOOST_TEST(append(1).left_out.size() == 1U);
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_FIXTURE_TEST_SUITE(stored, OneQueue)

BOOST_AUTO_TEST_CASE(a_rebuild_refuses_records_that_are_cut_or_missing) {
  run(Join{consumer(1), {"c", false, 5}});
  run(Resign{{"d", false, 4}});
  append(2);
  settle_all(consumer(1), Outcome::rejected);
  const auto whole = records;
  BOOST_REQUIRE_EQUAL(whole.size(), 7U);  // one of each kind
  for (const auto& [key, value] : whole) {
    const auto tag = static_cast<Tag>(key[prefix_of(id).size()]);
    records = whole;
    for (std::size_t size = 0; size < value.size() && tag != Tag::block; ++size) {
      records[key] = value.substr(0, size);
      BOOST_TEST(!rebuild());
    }
    records.erase(key);
    BOOST_TEST(rebuild() == (tag != Tag::header && tag != Tag::segment));
  }
}

BOOST_AUTO_TEST_CASE(claims_are_read_in_pieces_and_never_past_a_block_that_cannot_be_read) {
  join(1, 10);
  const auto large = mqtt::Publication::make({}, "t", "a", "", std::string(kClaimsBytes / 2, 'x'));
  Append block{last_number, 1 << 30};
  add_message(block, mqtt::PublicationView::of(large));
  for (int i = 0; i < 5; ++i) run(block);
  run(Settle{consumer(1), {{1}, {3}}});
  const Claims first = blocks().claims(state(), consumer(1), 1);
  BOOST_TEST(first.numbers == (std::vector<std::uint64_t>{2, 4}));
  BOOST_TEST((first.lowest == 2U && first.to == 5U && first.last == 5U));
  BOOST_TEST(blocks().claims(state(), consumer(1), 5).to == 6U);
  BlockReader broken([](const std::string&) { return std::nullopt; });
  BOOST_TEST(broken.claims(state(), consumer(1), 2).to == 2U);
  block.block.pop_back();
  BOOST_CHECK(run(block).result == Result::invalid);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::queue::queue_test
