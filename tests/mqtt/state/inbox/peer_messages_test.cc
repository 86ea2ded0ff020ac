// Tests encoding and decoding of the messages that the inbox stores of two nodes exchange.
#include "mqtt/state/inbox/peer_messages.h"

#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::peer_messages_test {
namespace {

const Name kName{"t", "c"};

std::vector<PeerMessage> every_message() {
  SessionState state;
  state.incarnation = 5;
  state.birth = 4;
  state.subscriptions = {{"a/#", {{codec::QoS::exactly_once, true, true, {}}, 7, 9, true}}};
  state.accepted = {{65535, 8, true}};
  state.received = {3, 4};
  state.head = 2;
  state.last = 9;
  state.sent_up_to = 6;
  Message message{.seq = 3,
                  .publication = publication("p"),
                  .qos = codec::QoS::exactly_once,
                  .retain = true,
                  .subscription_ids = {1, 300},
                  .shared_group = "g",
                  .shared_filter = "a/+"};
  const Insert::Target target{kName, 5, codec::QoS::at_least_once, true, {4}, "g", "f/#"};
  PeerBatch batch;
  batch.deliveries = {
      {owner(1, 2), 3, 4, publication("d"), codec::QoS::exactly_once, true, {5}, true}};
  batch.settled = {{owner(3, 4)}};
  batch.evictions = {{owner(5, 6), owner(7, 8)}};
  batch.claims = {{{epoch(1), 2}, 3, 6, 1, 9, true, {3, 5}, "messages"}};
  return {StateQuestion{1, kName, 2},
          StateAnswer{3, state},
          StateAnswer{4, {}},
          FetchQuestion{5, kName, 6, 7, 1ULL << 40},
          FetchAnswer{8, {message}, 9, true, false},
          PassOnQos0{{{publication("q"), target}}},
          CarriedOut{10, {11, 1ULL << 60}},
          batch,
          PreviousGone{owner(12, 13), "::1:5", 2},
          ClaimsQuestion{kName, {epoch(14), 15}, 16}};
}

BOOST_AUTO_TEST_SUITE(peer_messages)

BOOST_AUTO_TEST_CASE(come_back_and_are_refused_when_cut) {
  for (const PeerMessage& message : every_message()) {
    const std::string bytes = encode_peer_message(message, 1);
    const auto back = decode_peer_message(bytes);
    BOOST_REQUIRE(back.ok());
    BOOST_CHECK_EQUAL(back->index(), message.index());
    BOOST_CHECK(encode_peer_message(*back, 1) == bytes);
    for (std::size_t size = 0; size < bytes.size(); ++size) {
      BOOST_CHECK(!decode_peer_message(std::string_view(bytes).substr(0, size)).ok());
    }
  }
}

BOOST_AUTO_TEST_CASE(fields_are_where_they_belong) {
  const auto messages = every_message();
  const auto state = decode_peer_message(encode_peer_message(messages[1], 1));
  BOOST_REQUIRE(state.ok());
  const SessionState& found = *std::get<StateAnswer>(*state).state;
  BOOST_CHECK_EQUAL(found.subscriptions.front().first, "a/#");
  BOOST_CHECK(found.subscriptions.front().second ==
              std::get<StateAnswer>(messages[1]).state->subscriptions.front().second);
  BOOST_CHECK_EQUAL(found.head, 2);
  BOOST_CHECK_EQUAL(found.last, 9);
  BOOST_CHECK_EQUAL(found.sent_up_to, 6);
  const auto fetched = decode_peer_message(encode_peer_message(messages[4], 1));
  BOOST_REQUIRE(fetched.ok());
  BOOST_CHECK(std::get<FetchAnswer>(*fetched).at_tail);
  BOOST_CHECK(!std::get<FetchAnswer>(*fetched).failed);
  BOOST_CHECK_EQUAL(std::get<FetchAnswer>(*fetched).messages.front().publication->payload(), "p");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::peer_messages_test
