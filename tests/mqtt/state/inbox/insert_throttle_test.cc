// Tests the throttle on inserts for connected sessions. A burst into a slowly read queue is neither
// lost nor reordered, and a stuck reader blocks publishers only briefly.
#include "mqtt/state/inbox/insert_throttle.h"

#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::insert_throttle_test {
namespace {

constexpr InsertThrottle::Key kInbox = 7;
constexpr std::uint64_t kMs = 1000;
constexpr std::uint64_t kWaitMs = 2000;

/// Simulates an inbox and its publishers in steps of 1 ms. An insert is answered after `answer_ms`,
/// and the session takes `taken` messages per step. A publisher waits while one of its inserts is
/// held back.
struct World {
  World(std::uint64_t its_quota, std::size_t publishers)
      : quota(its_quota), holds(publishers), message(publication("m")) {}

  void publish(std::size_t i) {
    const std::uint64_t token = ++last_token;
    --to_publish;
    if (throttle.enter(kInbox, {.messages = quota}, message->size_bytes())) return went(token);
    holds[i] = token;
    Insert insert;
    insert.targets.emplace_back();
    BOOST_REQUIRE(throttle.keep(kInbox, {message, insert, token}));
  }

  void went(std::uint64_t token) {
    under_way.emplace_back(now_ms, token);
    BOOST_REQUIRE(token == ++last_went);  // inserts leave the throttle in arrival order
  }

  void answer() {
    while (!under_way.empty() && under_way.front().first + answer_ms <= now_ms) {
      const bool is_probe = under_way.front().second == 0;
      under_way.pop_front();
      if (!is_probe) ++(queued == quota ? dropped : queued);
      throttle.answered(kInbox,
                        online && queued > quota / 2 ? InsertThrottle::Answer::pressed
                                                     : InsertThrottle::Answer::room,
                        is_probe ? 0 : message->size_bytes());
    }
  }

  void step(std::uint64_t burst) {
    for (std::size_t i = 0; i < holds.size(); ++i) {
      const auto may_publish = [&] { return to_publish > 0 && !throttle.holds(holds[i]); };
      for (std::uint64_t n = 0; n < burst && may_publish(); ++n) publish(i);
    }
    answer();
    const std::uint64_t takes = std::min(queued, taken);
    queued -= takes;
    delivered += takes;
    if (now_ms % (InsertThrottle::kTickUs / kMs) == 0) throttle.tick(now_ms * kMs);
    for (const auto& [key, item] : throttle.take_ready()) went(item.token);
    if (!throttle.take_probes().empty()) under_way.emplace_back(now_ms, 0);
    ++now_ms;
  }

  /// Runs for `for_ms`, or until is_done(). In each step, every publisher sends `burst` messages,
  /// or fewer if it gets blocked.
  void run(std::uint64_t for_ms, std::uint64_t burst) {
    const std::uint64_t end_ms = now_ms + for_ms;
    while (now_ms < end_ms && !is_done()) step(burst);
  }
  bool is_done() const { return to_publish + throttle.waiting() + under_way.size() + queued == 0; }

  const std::uint64_t quota;
  std::vector<std::uint64_t> holds;  // for each publisher, the token of its last throttled insert
  const mqtt::PublicationRef message;
  tenant::Budget memory;
  InsertThrottle throttle{memory, {.loops = 2, .wait_us = kWaitMs * kMs}};
  std::deque<std::pair<std::uint64_t, std::uint64_t>> under_way;  // time and token; 0 for a probe
  std::uint64_t last_token = 0;
  std::uint64_t last_went = 0;
  std::uint64_t queued = 0;
  std::uint64_t dropped = 0;
  std::uint64_t delivered = 0;
  std::uint64_t to_publish = 0;
  std::uint64_t taken = 1;
  std::uint64_t answer_ms = 3;
  bool online = true;
  std::uint64_t now_ms = 1000;
};

struct Burst {
  const char* what;
  std::uint64_t quota;
  std::size_t publishers;
  std::uint64_t taken;  // messages that the session takes from its queue per millisecond
  std::uint64_t answer_ms;
  std::uint64_t within_ms;
};

BOOST_AUTO_TEST_SUITE(insert_throttle)

BOOST_AUTO_TEST_CASE(a_burst_is_taken_as_fast_as_the_session_takes_it) {
  const Burst bursts[] = {
      {"one publisher, a slower reader", 1000, 1, 2, 3, 10'500},
      {"a hundred publishers", 1000, 100, 2, 3, 10'500},
      {"more publishers than the queue is long", 100, 1000, 2, 3, 12'000},
      {"a short queue", 40, 3, 1, 2, 30'000},
      {"a queue of two", 2, 3, 1, 1, 200'000},
      {"answers at once", 1000, 10, 5, 0, 4500},
      {"a slow disk", 1000, 10, 5, 50, 20'000},
  };
  for (const Burst& burst : bursts) {
    BOOST_TEST_CONTEXT(burst.what) {
      World world(burst.quota, burst.publishers);
      world.taken = burst.taken;
      world.answer_ms = burst.answer_ms;
      world.to_publish = 20'000;
      world.run(burst.within_ms, 2000);
      BOOST_TEST(world.delivered == 20'000U);
      BOOST_TEST(world.dropped == 0U);
      BOOST_TEST(world.throttle.slow_total() == 0U);
      BOOST_TEST(world.throttle.waiting() == 0U);
      BOOST_TEST(world.throttle.waiting_bytes() == 0U);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_reader_that_keeps_up_holds_nothing_back) {
  World world(1000, 4);
  world.taken = 100;
  world.to_publish = 20'000;
  while (!world.is_done()) {
    world.step(5);
    BOOST_REQUIRE(world.throttle.waiting() == 0U);
  }
  BOOST_TEST(world.delivered == 20'000U);
  BOOST_TEST(world.throttle.size() == 0U);
}

BOOST_AUTO_TEST_CASE(who_stands_still_is_slow_after_its_time_until_it_has_caught_up) {
  World world(100, 2);
  world.taken = 0;
  world.to_publish = 100'000;
  world.run(kWaitMs - 100, 50);
  BOOST_TEST(world.dropped == 0U);
  BOOST_TEST(world.throttle.waiting() == 2U);
  world.run(1000, 50);
  BOOST_TEST(world.throttle.slow_total() == 1U);
  BOOST_TEST(world.dropped > 1000U);
  world.to_publish = 0;
  world.taken = 100;
  world.run(500, 0);
  BOOST_TEST(world.is_done());
  const std::uint64_t dropped = world.dropped;
  world.to_publish = 3000;
  world.taken = 1;
  world.run(5000, 1000);
  BOOST_TEST(world.is_done());
  BOOST_TEST(world.dropped == dropped);
}

BOOST_AUTO_TEST_CASE(nothing_waits_longer_than_its_time) {
  tenant::Budget memory;
  InsertThrottle throttle(memory, {.loops = 1, .wait_us = kWaitMs * kMs});
  throttle.tick(kMs);
  BOOST_TEST(throttle.enter(kInbox, {.messages = 4}, 0));  // this insert is never answered
  BOOST_TEST(!throttle.enter(kInbox, {.messages = 4}, 0));
  BOOST_TEST(throttle.keep(kInbox, {publication("m"), {}, 5}));
  BOOST_TEST(throttle.enter(kInbox + 1, {.messages = 4}, 0));  // other inboxes are not affected
  throttle.tick(kMs);
  throttle.tick((kWaitMs + 1) * kMs - 1);
  BOOST_TEST(throttle.take_ready().empty());
  throttle.tick((kWaitMs + 1) * kMs);
  BOOST_TEST(throttle.take_ready().size() == 1U);
  BOOST_TEST(!throttle.holds(5));
}

BOOST_AUTO_TEST_CASE(a_session_that_is_away_holds_nothing_back) {
  World world(1000, 1);
  world.online = false;
  world.taken = 0;
  world.to_publish = 5000;
  world.run(2500, 20);
  BOOST_TEST(world.to_publish == 0U);
  BOOST_TEST(world.dropped == 4000U);
}

BOOST_AUTO_TEST_CASE(what_waits_is_bounded_by_bytes) {
  tenant::Budget memory;
  InsertThrottle throttle(memory, {.loops = 1, .wait_us = kMs});
  memory.resize(1000);
  const mqtt::PublicationRef message = publication("m");
  const std::size_t bytes = message->size_bytes();
  BOOST_TEST(throttle.enter(kInbox, {.messages = 1}, bytes));
  int kept = 0;
  while (!throttle.enter(kInbox, {.messages = 1}, bytes) &&
         throttle.keep(kInbox, {publication(std::to_string(kept)), {}, 9})) {
    ++kept;
    BOOST_TEST(throttle.waiting_bytes() <= 1000U);
    BOOST_TEST(throttle.holds(9));
    BOOST_TEST(memory.held() == throttle.waiting_bytes());
  }
  BOOST_TEST(kept > 1);
  BOOST_TEST(kept < 6);
  // The one without room is not dropped. It leaves at once, behind the others.
  const auto ready = throttle.take_ready();
  BOOST_REQUIRE_EQUAL(ready.size(), kept + 1U);
  for (int i = 0; i <= kept; ++i)
    BOOST_TEST(ready[i].second.publication->payload() == std::to_string(i));
  BOOST_TEST(!throttle.holds(9));
  BOOST_TEST(memory.held() == 0U);
  BOOST_TEST(throttle.waiting_bytes() == 0U);
}

/// Inserts are admitted until a quarter of the queue's byte limit is in flight. The last insert may
/// exceed that share.
BOOST_AUTO_TEST_CASE(what_is_on_its_way_is_bounded_by_bytes) {
  tenant::Budget memory;
  InsertThrottle throttle(memory, {.loops = 1, .wait_us = kMs});
  const InsertThrottle::Quota quota{.messages = 1000, .bytes = 400};
  for (const std::size_t bytes : {40, 90}) {
    for (std::size_t sent = 0; sent < 100; sent += bytes) {
      BOOST_TEST(throttle.enter(kInbox, quota, bytes));
    }
    BOOST_TEST(!throttle.enter(kInbox, quota, bytes));
    for (std::size_t sent = 0; sent < 100; sent += bytes) {
      throttle.answered(kInbox, InsertThrottle::Answer::room, bytes);
    }
  }
  BOOST_TEST(throttle.enter(kInbox, quota, 5000));
  BOOST_TEST(!throttle.enter(kInbox, quota, 1));
}

BOOST_AUTO_TEST_CASE(what_is_known_of_an_inbox_is_forgotten) {
  World world(2, 1);
  world.taken = 0;
  world.to_publish = 2;
  world.run(10, 1);
  BOOST_TEST(world.throttle.size() == 1U);
  BOOST_TEST(world.throttle.watched() == 1U);
  world.throttle.tick((world.now_ms + kWaitMs) * kMs);
  world.throttle.tick((world.now_ms + kWaitMs + 61'000) * kMs);
  BOOST_TEST(world.throttle.size() == 0U);
  BOOST_TEST(world.throttle.watched() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::insert_throttle_test
