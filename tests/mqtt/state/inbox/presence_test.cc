// Tests the presence events that an inbox range records.
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::presence_test {
namespace {

Attach watched(std::string id, std::uint64_t session, std::uint32_t expiry_s = 0) {
  Attach attach;
  attach.name = {"t", std::move(id)};
  attach.owner = owner(1, session);
  attach.expiry_s = expiry_s;
  attach.presence = Presence{"origin", "details", true};
  return attach;
}

/// Formats the pending presence events, as a new leader would rebuild them from the records. A
/// connect is "+", and a disconnect is its reason. "=" marks an event that sets the client's
/// retained state, and "!" one that clears it.
std::string open_events(const Range& range) {
  StateMachine next;
  BOOST_REQUIRE(rebuild(next, {}, range.records).ok());
  BOOST_TEST(next.open_events() == range.machine.open_events());
  std::string text;
  for (const auto& [scope, effect] : next.leader_started(0, 0)) {
    const auto& event = std::get<PresenceEvent>(effect);
    text += event.kind == PresenceEvent::Kind::connected ? "+" : word_for(event.reason);
    text += ".=!"[static_cast<int>(event.state)];
  }
  return text;
}

BOOST_AUTO_TEST_SUITE(presence)

BOOST_AUTO_TEST_CASE(events_outlive_node_and_session_and_delay_no_connack) {
  Range range;
  range(watched("a", 1, 5));
  BOOST_TEST(!range(watched("a", 2, 5)).unsettled);
  BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
  range(EndEpoch{epoch(1)});
  range.tick();
  range.wait(6);
  BOOST_TEST(open_events(range) == "+=takenover=+=node_down=!");
}

BOOST_AUTO_TEST_CASE(a_connection_without_presence_clears_the_state_before_it) {
  Range range;
  range(watched("a", 1, 5));
  Attach plain = watched("a", 2, 5);
  plain.presence.reset();
  range(plain);
  BOOST_TEST(open_events(range) == "+=takenover=!");
}

BOOST_AUTO_TEST_CASE(two_connections_never_share_a_number) {
  Range range;
  range.apply(Command{{}, {watched("a", 1), watched("a", 2)}});
  BOOST_TEST((range.last.reply.results.at(1).result == Result::late));
  BOOST_TEST(open_events(range) == "+=");
}

BOOST_AUTO_TEST_CASE(at_the_limit_a_connection_has_neither_event) {
  Range range;
  Attach large = watched("a", 1);
  large.presence->details.resize(kMaxPresenceBytes);
  range(large);
  const std::uint64_t first = range.effects<PresenceEvent>().at(0).number;
  BOOST_TEST((range.result(watched("a", 2)) == Result::done));
  BOOST_TEST(range.machine.usages().at("t").presence_dropped == 1U);
  Attach other = watched("a", 3);
  other.name.tenant = "other";
  range(other);
  range(OutboxDone{{}, {first}});
  range(watched("a", 4));
  BOOST_TEST(open_events(range) == "discarded!+=+=");
}

BOOST_AUTO_TEST_CASE(presence_and_other_publishers_do_not_push_each_other_out) {
  Range range;
  range(watched("a", 1, 5));
  const auto insert = [&range](const mqtt::Publisher& from) {
    range.insert({"t", "a"}, publication("x", "t", {.publisher = from, .sequence = 9}), false, true,
                 9);
  };
  for (int round = 0; round < 2; ++round) {
    for (std::size_t i = 0; i < kMaxPublishers; ++i) {
      insert({epoch(2), i});
      insert(mqtt::presence_publisher(static_cast<std::uint8_t>(i), false));
    }
  }
  BOOST_TEST(range.machine.usages().at("t").repeated == 2 * kMaxPublishers);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::presence_test
