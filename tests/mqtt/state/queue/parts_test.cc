// Unit tests for the helpers of queues: the set of recently seen numbers, the claim buffer, dead
// letters, names and encodings.
#include <boost/test/unit_test.hpp>
#include <set>

#include "config/base/random.h"
#include "mqtt/state/queue/claim_buffer.h"
#include "mqtt/state/queue/dead_letter.h"
#include "tests/mqtt/state/queue/examples.h"

namespace skald::queue::parts_test {
namespace {

using namespace std::string_literals;

BOOST_AUTO_TEST_SUITE(parts)

BOOST_AUTO_TEST_CASE(recent_numbers_are_a_set) {
  Random random(1);
  RecentNumbers recent;
  for (int round = 0; round < 30; ++round) {
    const std::string key = std::to_string(round);
    std::set<std::uint64_t> added;
    for (int i = 0; i < 30; ++i) {
      const std::uint64_t number = random.below(60), below = random.below(20);
      recent.add(key, number, below, 0);
      added.insert(number);
      for (std::uint64_t one = 0; one < std::min(below, number); ++one) added.insert(one);
    }
    for (std::uint64_t one = 0; one <= 60; ++one)
      BOOST_REQUIRE_EQUAL(recent.has(key, one), added.contains(one));
  }
}

BOOST_AUTO_TEST_CASE(recent_numbers_last_from_the_last_change_of_their_key) {
  RecentNumbers recent;
  Writes writes;
  for (const std::uint64_t now_ms : {0U, 1000U}) {
    recent.add("a", now_ms, 0, now_ms);
    recent.write(writes, 100, now_ms, 1);
  }
  recent.write(writes, 100, RecentNumbers::kKeepMs + 999, 1);
  BOOST_TEST(recent.has("a", 0));
  recent.write(writes, 100, recent.next_due_ms().value(), 1);
  BOOST_TEST((recent.size() == 0U && recent.forgotten() == 0U));
  BOOST_CHECK(writes.back().kind == range::Write::Kind::erase);
}

BOOST_AUTO_TEST_CASE(recent_numbers_beyond_their_bounds_are_forgotten_and_counted) {
  RecentNumbers recent;
  for (std::uint64_t i = 0; i <= RecentNumbers::kMaxRuns; ++i) recent.add("a", 2 * i, 0, 0);
  BOOST_TEST(
      (recent.has("a", 0) && !recent.has("a", 1) && !recent.has("a", 2) && recent.has("a", 4)));
  BOOST_TEST(recent.forgotten() == 1U);
  for (std::uint64_t i = 1; i <= 64; ++i) {
    Writes writes;
    recent.add(std::string(RecentNumbers::kMaxBytes / 64, static_cast<char>(i)), 1, 0, i);
    recent.write(writes, 0, i, 1);
  }
  BOOST_TEST((!recent.has("a", 0) && recent.size() == 64U && recent.forgotten() == 2U));
}

BOOST_AUTO_TEST_CASE(claims_come_once_and_in_order_however_they_are_lost_or_repeated) {
  constexpr std::uint64_t kLast = 2000;
  Random random(1);
  ClaimBuffer buffer;
  std::uint64_t taken = 0;
  for (int round = 0; round < 100'000 && taken < kLast; ++round) {
    Claims claims{.consumer = {}, .last = kLast};
    claims.from = std::max<std::uint64_t>(buffer.wanted() + random.below(8), 5) - 4;
    claims.to = std::min(kLast + 1, claims.from + random.below(8));
    Append block;
    for (std::uint64_t number = claims.from; number < claims.to; ++number) {
      claims.numbers.push_back(number);
      add_numbered(block, number, {}, 0);
    }
    claims.messages = block.block;
    buffer.hear(claims);
    if (buffer.wants(claims)) buffer.add(claims);
    buffer.take_while([&](std::uint64_t number, mqtt::PublicationView& message) {
      BOOST_REQUIRE(number == taken + 1 && Reader(message.payload).be64() == number);
      if (!random.one_in(3)) ++taken;
      return taken == number;
    });
    BOOST_REQUIRE_EQUAL(buffer.taken_up_to(), taken);
    BOOST_REQUIRE_EQUAL(buffer.has_gap() || !buffer.empty(), taken < kLast);
  }
  BOOST_TEST((taken == kLast && buffer.bytes() == 0U));
}

BOOST_AUTO_TEST_CASE(a_dead_letter_names_its_last_queue) {
  const std::string mark = as_dead_letter("", "jobs");
  BOOST_TEST(mark == "&\0\22dead-letter-reason\0\16max_deliveries&\0\21dead-letter-queue\0\4jobs"s);
  const std::string as_correlation_data = "\x09\0"s + static_cast<char>(mark.size()) + mark;
  for (const std::string& own : {""s, "\1\1\3\0\1t&\0\1k\0\1v"s, as_correlation_data}) {
    const std::string once = own + mark;
    const std::string twice = as_dead_letter(once, "dead");
    BOOST_TEST((origin_of(twice).value().name == "dead" && origin_of(twice)->properties == once));
    BOOST_TEST((origin_of(once).value().name == "jobs" && origin_of(once)->properties == own));
    for (std::size_t size = 0; size < once.size(); ++size)
      BOOST_CHECK(!origin_of(once.substr(0, size)));
  }
}

BOOST_AUTO_TEST_CASE(names_lead_to_the_queue_and_back) {
  BOOST_TEST(id_of("$queue/g/a/#") == id_of("g", "a/#"));
  for (const char* subscribed : {"$share/g/a/#", "$oshare/g/a/#", "$queue/g/a/#"}) {
    const std::string id = id_of(subscribed);
    BOOST_TEST((is_valid_id(id) && is_queue(inbox_of(id)) && id_of_inbox(inbox_of(id)) == id));
    BOOST_TEST(subscription_of(id, member_of("c", subscribed, 1)) == subscribed);
  }
}

template <class T>
void check_bytes(const T& value) {
  const auto again = [](const std::string& bytes) {
    T read{};
    return decode(bytes, read) ? encoded(read, 1) : "refused";
  };
  const std::string bytes = encoded(value, 1);
  BOOST_TEST(again(bytes) == bytes);
  BOOST_TEST(again(bytes + '\0') == "refused");
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    BOOST_TEST(again(bytes.substr(0, at)) == "refused");
    for (const char other : {'\0', '\2', '\x7f', '\xff'}) {
      std::string damaged = bytes;
      damaged[at] = other;
      BOOST_CHECK(again(damaged) == "refused" || again(damaged) == damaged);
    }
  }
}

BOOST_AUTO_TEST_CASE(bytes_come_back_and_damaged_ones_have_one_meaning_or_none) {
  BOOST_TEST(every_operation().size() == std::variant_size_v<Operation>);
  for (const Operation& operation : every_operation()) check_bytes(operation);
  check_bytes(Answer{Answer::Result::fenced, {300, true}, UINT64_MAX, {1, 255}, true});
  check_bytes(Claims{consumer(2), 3, 6, 1, 9, true, {3, 5}, "messages"});
  check_bytes(Consumer{.claims = {{1, 500}, {2, 3}}});
}

/// Operations are stored in logs and sent to other nodes, so their encoding must not change.
BOOST_AUTO_TEST_CASE(each_field_has_its_place) {
  const std::vector<Operation> all = every_operation();
  BOOST_TEST(encoded(all[0], 1) == "\1\5\1\xd0\x0f\x3c\2\1\4dead\1"s);
  BOOST_TEST(encoded(all[1], 1) == "\1\1\1\1\2\1c\1\xac\2\2\3\7\0"s);
  BOOST_TEST(encoded(all[3], 1) == "\1\2\1\1\2\1\1\2\3\4"s);
  BOOST_TEST(encoded(all[4], 1) == "\1\3\1\1\2\3\1"s);
  BOOST_TEST(encoded(Answer{Answer::Result::full, {3, true}, 4, {5}, false}, 1) ==
             "\1\2\3\1\4\1\5\0"s);
  BOOST_TEST(encoded(Claims{consumer(2), 3, 6, 4, 7, true, {5}, "m"}, 1) ==
             "\1\1\1\2\3\6\4\7\1\1\5\1m"s);
  Operation unknown_outcome;
  BOOST_TEST(!decode("\1\2\1\1\2\1\1\2\x7f\4"s, unknown_outcome));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::queue::parts_test
