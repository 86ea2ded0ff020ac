// Tests that a session with a large backlog ends in slices, whatever ends it.
#include <boost/test/unit_test.hpp>
#include <functional>
#include <string>
#include <vector>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::remains_test {
namespace {

constexpr std::size_t kMessages = 3000;

Attach roomy(std::uint64_t session = 1) {
  Attach one = attach(60, session);
  one.quota.max_messages = 10 * kMessages;
  return one;
}

Attach clean_start(std::uint64_t session) {
  Attach one = roomy(session);
  one.clean_start = true;
  return one;
}

/// A connected session whose messages have shared payloads, an expiry and many identifiers.
struct Hoard {
  Hoard() : me(range(roomy()).incarnation) { fill(); }

  void fill() {
    Insert insert;
    insert.shares = true;
    insert.targets.emplace_back().name = kName;
    insert.targets[0].subscription_ids.assign(20, 1);
    const auto old = publication("old", "t", expiring((kStart / 1000) + 3'600'000));
    range.apply(
        Command{.publications = {old}, .operations = std::vector<Operation>(kMessages, insert)});
  }
  /// Applies Ticks until the remains are gone. A replica that restarts before each does the same.
  void erase_all() {
    while (range.machine.next_sweep_us() == 0U) {
      StateMachine restarted;
      BOOST_REQUIRE(rebuild(restarted, {}, range.records, 1000).ok());
      BOOST_TEST(restarted.usages().at("t").key_bytes == range.usage().key_bytes);
      const auto same = restarted.apply({.stamp_us = range.stamp_us + 1, .channel = {}},
                                        {.publications = {}, .operations = {Tick{}}});
      BOOST_REQUIRE(range.apply(Tick{}).writes == same.writes);
      BOOST_REQUIRE(same.writes.size() <= Tick{}.limit + 1);
    }
  }
  std::uint64_t take_drops() {
    auto drops = range.machine.take_drops().tenants["t"];
    return drops[mqtt::Drop::ended] + drops[mqtt::Drop::session_replaced];
  }
  void check_room_is_back() const {
    const Usage usage = range.usage();
    BOOST_TEST(usage.messages + usage.bytes + usage.content_bytes + usage.key_bytes == 0U);
  }

  Range range;
  Incarnation me;
};

Operation clean(Selection::Cause cause) {
  return Clean{.selection = {.cause = cause, .tenant = "t"}, .born_before_us = UINT64_MAX};
}

BOOST_AUTO_TEST_SUITE(remains)

BOOST_AUTO_TEST_CASE(each_end_of_a_session_runs_in_slices) {
  using Cause = Selection::Cause;
  using End = std::function<Operation(Hoard&)>;
  const auto offline = [](const Operation& operation, std::uint64_t seconds = 0) -> End {
    return [operation, seconds](Hoard& hoard) {
      hoard.range(detach(hoard.me));
      hoard.range.stamp_us += seconds * kSecond;
      return operation;
    };
  };
  Attach stranger = roomy(2);
  stranger.user = "other";
  stranger.take_from_others = true;
  const std::vector<End> ends{
      [](Hoard&) { return clean_start(2); },
      [&](Hoard&) { return stranger; },
      [](Hoard& hoard) { return Detach{kName, hoard.me, Detach::Why::clean, 0}; },
      [](Hoard& hoard) { return Erase{.name = kName, .what = Erase::OfSession{hoard.me}}; },
      offline(Tick{}, 61),
      offline(roomy(2), 61),
      offline(clean(Cause::ended)),
      offline(clean(Cause::tenant_purged)),
      offline(clean(Cause::tenant_deleted)),
  };
  for (const End& end : ends) {
    Hoard hoard;
    BOOST_TEST(hoard.range.apply(end(hoard)).writes.size() < 10U);
    BOOST_TEST(hoard.take_drops() == kMessages);
    hoard.erase_all();
    BOOST_TEST(hoard.take_drops() == 0U);
    hoard.check_room_is_back();
    BOOST_TEST(hoard.range.records.size() <= 2U);  // the new session, and an Evict
  }
}

BOOST_FIXTURE_TEST_CASE(a_new_session_sees_only_its_own_messages, Hoard) {
  range(clean_start(2));
  fill();
  range(clean_start(3));
  range.insert(kName, "new");
  const std::vector<Seq> own{(2 * kMessages) + 1};
  BOOST_TEST(range.machine.page(kName, 1, 10)->seqs == own);
  range.apply(Tick{});
  BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
  BOOST_TEST(range.machine.page(kName, 1, 10)->seqs == own);
  erase_all();
  BOOST_TEST(range.queue(kName) == "new");
  BOOST_TEST(range.usage().bytes == message_bytes(*publication("new")));
}

BOOST_FIXTURE_TEST_CASE(a_split_hands_the_remains_on, Hoard) {
  range(clean(Selection::Cause::ended));
  const std::string key = inbox_prefix(kName).substr(0, 1);
  range.machine.boundary_changed({.start = "", .end = key});
  check_room_is_back();
  BOOST_TEST(!range.machine.next_sweep_us().has_value());
  BOOST_REQUIRE(rebuild(range.machine, {.start = key, .end = std::nullopt}, range.records).ok());
  BOOST_TEST(range.usage().messages == kMessages);
  erase_all();
  check_room_is_back();
}

BOOST_FIXTURE_TEST_CASE(a_receipt_is_settled_when_the_session_ends, Hoard) {
  range(Subscribe{kName, me, "a/#", {.qos = codec::QoS::at_least_once}, 0});
  range(detach(me));
  const mqtt::PublicationInfo info{.publisher = kDirectPublisher,
                                   .sequence = receipt_number("id"),
                                   .qos = codec::QoS::at_least_once};
  range(SendDirect{.name = kName, .id = "id", .message = publication("x", "t", info)});
  range(clean(Selection::Cause::ended));
  ReceiptAnswer answer;
  BOOST_REQUIRE(kReceiptFormat.read(range(AskReceipt{kName, "id", true}).answer, answer).ok());
  BOOST_CHECK(answer.receipts.at(0).outcome == Receipt::Outcome::session_ended);
}

BOOST_FIXTURE_TEST_CASE(at_level_4_one_command_erases_all, Hoard) {
  const auto applied =
      range.machine.apply({.stamp_us = range.stamp_us + 1, .level = 4, .channel = {}},
                          {.publications = {}, .operations = {clean_start(2)}});
  BOOST_TEST(applied.writes.size() > 2 * kMessages);
  check_room_is_back();
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::remains_test
