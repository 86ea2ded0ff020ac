// Tests what a failed delivery costs (mqtt/state/queue/retries.h), operations on single messages,
// and the queue of delayed messages.
#include "mqtt/state/queue/retries.h"

#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/queue/one_queue.h"

namespace skald::queue::retries_test {
namespace {

using Result = Answer::Result;

BOOST_FIXTURE_TEST_SUITE(retries, OneQueue)

BOOST_AUTO_TEST_CASE(pauses_double_up_to_five_minutes_and_others_pass) {
  run(Declare{});
  join(1, 1);
  append(1);
  for (const std::uint64_t seconds : {1U, 2U, 4U, 8U, 16U, 32U, 64U, 128U, 256U, 300U, 300U}) {
    BOOST_REQUIRE_EQUAL(held(1), "0");
    settle_all(consumer(1), Outcome::rejected);
    append(1);
    BOOST_TEST(held(1) == std::to_string(state().header().next - 1));
    settle_all(consumer(1));
    BOOST_REQUIRE(rebuild());
    wait(1000 * seconds - 1);
    BOOST_TEST(held(1) == "");
    wait(1);
  }
  BOOST_TEST(blocks().claims(state(), consumer(1), 1).repeats.at(0).tries == 11U);
}

BOOST_AUTO_TEST_CASE(in_an_ordered_queue_only_other_topics_pass) {
  run(Declare{{.ordered = true}});
  join(1, 1);
  append("aab");
  settle_all(consumer(1), Outcome::rejected);
  BOOST_TEST(held(1) == "2");
  settle_all(consumer(1));
  BOOST_TEST(held(1) == "");
  wait(1000);
  BOOST_TEST(held(1) == "0");
}

BOOST_AUTO_TEST_CASE(paused_messages_stop_nobody) {
  constexpr std::size_t kCount = 2 * kMaxReturned;
  run(Declare{});
  join(1, kMaxCredit);
  append(kCount);
  while (held(1) != "") settle_all(consumer(1), Outcome::rejected);
  append(1);
  BOOST_TEST(held(1) == std::to_string(kCount));
}

BOOST_AUTO_TEST_CASE(a_worker_that_does_one_job_and_leaves_costs_no_other_job_a_try) {
  run(Declare{{.max_deliveries = 1}});
  append(20);
  for (std::uint64_t number = 1; number <= 20; ++number) {
    join(number, 100);
    run(Settle{consumer(number), {{1}}});
    die(number);
  }
  BOOST_TEST((counters().settled == 20U && counters().dropped_deliveries == 0U));
}

BOOST_AUTO_TEST_CASE(the_end_of_a_node_makes_no_suspects) {
  run(Declare{{.max_deliveries = 1}});
  append(3);
  join(1, 10);
  run(Leave{consumer(1), UINT64_MAX, false, Leave::Blame::none});
  join(2, 10);
  command([this](Step&) { machine.end_epoch(consumer(2).epoch); });
  run(Join{consumer(3, 2), {"clean"}, codec::QoS::at_least_once, 10});
  BOOST_TEST(held(consumer(3, 2)) == "0 1 2");
}

BOOST_AUTO_TEST_CASE(a_job_that_ends_each_worker_is_found_in_a_few_rounds) {
  constexpr Offset kBad = 7;
  run(Declare{{.max_deliveries = 3}});
  append(50);
  std::uint64_t workers = 0;
  while (state().backlog().waiting() > 0) {
    BOOST_REQUIRE_LT(++workers, 9U);
    join(workers, 10);
    for (int idle_s = 0; idle_s < 5 && held(workers) != "gone";) {
      const std::vector<Claim>& claims = state().consumers().at(consumer(workers)).claims;
      if (claims.empty()) {
        wait(1000);
        ++idle_s;
      } else if (claims[0].offset == kBad) {
        die(workers);
      } else {
        run(Settle{consumer(workers), {{claims[0].number}}});
      }
    }
    die(workers);
  }
  BOOST_TEST((counters().settled == 49U && counters().dropped_deliveries == 1U));
}

BOOST_AUTO_TEST_CASE(prefetch_bounds_the_credit) {
  run(Declare{});
  join(1, 100);
  append(6);
  join(2, 100);
  BOOST_TEST(state().has_hoarder());
  run(Declare{{.prefetch = 2}});
  append(6);
  BOOST_TEST((held(2) == "6 7" && !state().has_hoarder()));
}

BOOST_AUTO_TEST_CASE(what_no_member_can_take_and_what_one_discards_becomes_a_dead_letter) {
  for (const auto& [outcome, reason] : {std::pair{Outcome::passed, Reason::too_large},
                                        std::pair{Outcome::discarded, Reason::rejected}}) {
    id += "/more";
    run(Declare{{.dead_letters = "dead"}});
    join(1, 1);
    append(1);
    settle_all(consumer(1), outcome);
    const Claims claims = blocks().claims(state(), claimed.at(0).consumer, 1);
    BOOST_CHECK(claims.repeats.at(0).reason == reason);
  }
}

BOOST_AUTO_TEST_CASE(an_operator_takes_out_a_waiting_a_paused_and_a_held_message) {
  run(Declare{});
  join(1, 1);
  append(4);
  settle_all(consumer(1), Outcome::rejected);
  BOOST_CHECK(run(Remove{3, Remove::To::dead_letters}).result == Result::no_dead_letters);
  BOOST_TEST(run(Remove{3}).amount == 0U);
  BOOST_CHECK(run(Remove{3}).result == Result::no_message);
  BOOST_TEST(run(Remove{0}).amount == 0U);
  BOOST_TEST(run(Remove{1}).amount == 1U);
  BOOST_TEST((counters().dropped_purged == 3U && held(1) == "2"));
  BOOST_TEST(blocks().claims(state(), consumer(1), 3).revoked == 2U);
}

BOOST_AUTO_TEST_SUITE_END()

struct Delayed : OneQueue {
  Delayed() { id = kDelayedId; }

  void delay(const std::vector<std::uint64_t>& each_ms, std::uint32_t line = 0) {
    Append block;
    for (const std::uint64_t ms : each_ms) {
      add_numbered(block, ms, codec::QoS::at_least_once, 0);
      block.heads.back().expiry_ms = now_ms + ms;
      block.heads.back().line = line;
    }
    BOOST_REQUIRE(run(block).left_out.empty());
  }
  /// Returns the offsets that are being released, and settles them.
  std::string release(Outcome outcome = Outcome::done) {
    if (state().consumers().empty()) return "";
    const ConsumerId own = state().consumers().begin()->first;
    const std::string offsets = held(own);
    settle_all(own, outcome);
    return offsets;
  }
};

BOOST_FIXTURE_TEST_SUITE(delayed, Delayed)

BOOST_AUTO_TEST_CASE(messages_leave_at_their_time_and_not_before) {
  delay({3000, 1000, 86'400'000, 2000});
  for (const char* due : {"1", "3", "0"}) {
    BOOST_REQUIRE(rebuild());
    wait(999);
    BOOST_TEST(release() == "");
    wait(1);
    BOOST_TEST(release() == due);
  }
  BOOST_TEST(records.size() == 3U);  // header, segment, and the block of the one that is left
  BOOST_CHECK(run(Remove{2}).result == Result::done);
  wait(86'400'000);
  BOOST_TEST((release() == "" && state().header().counters.settled == 3U));
}

BOOST_AUTO_TEST_CASE(the_users_of_one_topic_leave_claims_to_others_and_go_on_by_time) {
  const auto line = [](std::uint64_t topic, std::uint64_t user) {
    return DueOrder::line_of(topic << 56, user << 40);
  };
  delay(std::vector<std::uint64_t>(192, 1000), line(5, 1));
  delay({3000}, line(5, 2));
  delay({2000}, line(5, 3));
  delay({4000}, line(6, 1));
  wait(4000);
  BOOST_REQUIRE(rebuild());
  const auto& [own, consumer] = *state().consumers().begin();
  BOOST_TEST((consumer.claims.size() == 193U && consumer.claims.back().offset == 194U));
  settle_all(ConsumerId(own), Outcome::done);
  BOOST_TEST(release() == "193 192");
}

BOOST_AUTO_TEST_CASE(a_line_waits_for_its_earlier_seconds_also_after_a_restart) {
  delay({4000, 1000, 3000, 3000}, 7);
  delay({3000}, 8);
  wait(1000);
  BOOST_TEST(release(Outcome::rejected) == "1");
  wait(1000);
  BOOST_TEST(release(Outcome::rejected) == "1");
  BOOST_REQUIRE(rebuild());
  wait(1000);
  BOOST_TEST(release() == "4");
  wait(1000);
  for (const char* due : {"1", "2 3", "0", ""}) {
    BOOST_REQUIRE(rebuild());
    BOOST_TEST(release() == due);
  }
}

BOOST_AUTO_TEST_CASE(a_line_goes_on_after_a_drop_and_ends_with_a_purge) {
  delay({1000, 2000, 3000, 4000}, 7);
  wait(4000);
  BOOST_TEST(release(Outcome::rejected) == "0");
  BOOST_CHECK(run(Remove{0}).result == Result::done);
  BOOST_TEST(release(Outcome::rejected) == "1");
  BOOST_TEST(run(Purge{}).amount == 3U);
  delay({1000}, 7);
  wait(1000);
  BOOST_TEST(release() == "4");
  BOOST_TEST(state().backlog().waiting() == 0U);
}

BOOST_AUTO_TEST_CASE(many_that_are_due_leave_through_a_window_and_numbers_never_repeat) {
  for (int i = 0; i < 4; ++i) delay(std::vector<std::uint64_t>(kMaxBlockMessages, 1000));
  wait(1000);
  std::uint64_t last = 0;
  for (int i = 0; i < 4; ++i) {
    const Consumer& own = state().consumers().begin()->second;
    BOOST_REQUIRE_EQUAL(own.claims.size(), kMaxBlockMessages);
    last = own.last;
    release();
  }
  BOOST_TEST(state().consumers().empty());
  delay({100});
  wait(100);
  BOOST_TEST(state().consumers().begin()->second.claims.at(0).number > last);
}

BOOST_AUTO_TEST_CASE(a_large_message_keeps_its_size_when_small_ones_beside_it_leave) {
  const auto large = mqtt::Publication::make({}, "t", "a", "", std::string(50'000, 'x'));
  Append block;
  add_message(block, mqtt::PublicationView::of(large));
  block.heads.back().expiry_ms = now_ms + 60'000;
  run(block);
  delay(std::vector<std::uint64_t>(200, 100));
  wait(100);
  release();
  BOOST_TEST(usage_of(id).bytes == block.block.size());
  BOOST_REQUIRE(rebuild());
  BOOST_TEST(usage_of(id).bytes == block.block.size());
}

BOOST_AUTO_TEST_CASE(nobody_can_join) {
  delay({1000});
  BOOST_CHECK(run(Join{consumer(1), {"clean"}}).result == Result::invalid);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::queue::retries_test
