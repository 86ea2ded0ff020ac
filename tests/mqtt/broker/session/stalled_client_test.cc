// Tests the detection of clients that need an operator's attention. Such a client keeps
// disconnecting on the same message, or leaves its send window full.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/session/session.h"
#include "mqtt/broker/session/stall_watch.h"
#include "mqtt/broker/session/stored_flow.h"
#include "mqtt/broker/session/stuck_messages.h"
#include "tests/mqtt/broker/session/lasting.h"
#include "tests/mqtt/broker/session/peer.h"

namespace skald::session::stalled_client_test {
namespace {

using codec::PacketType;
using inbox::Name;
using testing::Lasting;

const Name kName{"home", "lamp"};

BOOST_AUTO_TEST_SUITE(stuck)

BOOST_AUTO_TEST_CASE(ends_are_counted_for_one_message) {
  StuckMessages messages;
  const auto ends = [&messages](inbox::Seq seq, inbox::Incarnation birth = 1) {
    messages.ended(kName, birth, seq);
    return messages.of(kName, birth).ends;
  };
  BOOST_TEST(ends(7) == 1U);
  BOOST_TEST(ends(7) == 2U);
  BOOST_TEST(ends(8) == 1U);  // the count restarts, because the client now fails on another message
  BOOST_TEST(ends(8) == 2U);
  BOOST_TEST(ends(8, 2) == 1U);  // the count also restarts for a new session
  BOOST_TEST(messages.of(kName, 1).ends == 0U);
  BOOST_TEST(ends(0, 2) == 0U);  // no message was in flight at the disconnect
  BOOST_TEST(messages.size() == 0U);
}

BOOST_AUTO_TEST_CASE(the_latest_sessions_are_remembered) {
  StuckMessages messages;
  const auto name = [](std::size_t i) { return Name{"home", std::to_string(i)}; };
  for (std::size_t i = 0; i < StuckMessages::kMax; ++i) messages.ended(name(i), 1, 5);
  messages.ended(name(0), 1, 5);
  messages.ended(name(StuckMessages::kMax), 1, 5);
  BOOST_TEST(messages.size() == StuckMessages::kMax);
  BOOST_TEST(messages.of(name(0), 1).ends == 2U);
  BOOST_TEST(messages.of(name(1), 1).ends == 0U);
}

BOOST_AUTO_TEST_CASE(it_is_told_less_and_less_often) {
  std::string told;
  for (std::uint32_t ends = 0; ends <= 50; ++ends) {
    if (Stuck{.seq = 1, .ends = ends}.is_to_be_told()) told += std::to_string(ends) + " ";
  }
  BOOST_TEST(told == "3 6 12 24 48 ");
}

/// Messages that may have crashed the client on earlier connections are resent one at a time. Later
/// messages use the whole send window.
BOOST_AUTO_TEST_CASE(a_careful_resume_sends_one_at_a_time) {
  Workspace workspace;
  Lasting client(workspace);
  client.resumes({.session_present = true, .head = 1, .last = 5, .sent_up_to = 3, .suspect = 1});
  Session& session = client.peer.session;
  BOOST_TEST(session.take_fetch(client.peer.now_ms)->max_messages == 1U);
  for (inbox::Seq seq = 1; seq <= 3; ++seq) {
    BOOST_TEST((client.fetched(seq) == Stored::sent));
    BOOST_TEST(session.first_unacknowledged() == seq);
    if (seq < 3) BOOST_TEST((client.fetched(seq + 1) == Stored::no_room));
    client.peer.send_ack(PacketType::puback, StoredFlow::packet_id(seq));
  }
  BOOST_TEST((client.fetched(4) == Stored::sent));
  BOOST_TEST((client.fetched(5) == Stored::sent));
  BOOST_TEST(session.first_unacknowledged() == 4U);
}

/// After a node dies, any queued message may already have been sent. If the session resumes by
/// sending one message at a time, it must return to full speed after one send window of messages.
BOOST_AUTO_TEST_CASE(a_careful_resume_lasts_for_one_window) {
  constexpr std::uint16_t kWindow = 10;
  StoredFlow flow;
  flow.resume({.head = 1, .last = 1000, .sent_up_to = 1000, .suspect = 3}, kWindow);
  inbox::Seq seq = 1;
  for (; flow.free() == 1; ++seq) {
    flow.sent(seq, codec::QoS::at_least_once, 0);
    flow.release(seq);
  }
  BOOST_TEST(seq == 3U + kWindow);
  BOOST_TEST(flow.free() == kWindow);
}

BOOST_AUTO_TEST_CASE(what_is_passed_over_is_finished) {
  Workspace workspace;
  Lasting client(workspace);
  client.resumes({.session_present = true, .head = 1, .last = 2, .sent_up_to = 1, .suspect = 1});
  Session& session = client.peer.session;
  session.pass_over(1);
  BOOST_TEST(session.take_finished() == std::vector<inbox::Seq>{1});
  BOOST_TEST((client.fetched(1) == Stored::seen));
  BOOST_TEST((client.fetched(2) == Stored::sent));
}

BOOST_AUTO_TEST_CASE(a_full_window_for_a_minute) {
  StallWatch watch;
  const auto look = [&watch](std::optional<std::uint32_t> at, int times) {
    int news = 0;
    for (int i = 0; i < times; ++i) news += watch.look(at) ? 1 : 0;
    return news;
  };
  BOOST_TEST(look(5, 6) == 0);
  BOOST_TEST(look(6, 6) == 0);  // the send position has advanced, so this is no stall
  BOOST_TEST(!watch.is_stalled());
  BOOST_TEST(look(6, 1) == 1);
  BOOST_TEST(look(6, 300) == 0);  // a stall is reported only once
  BOOST_TEST(watch.is_stalled());
  BOOST_TEST(look(std::nullopt, 1) == 0);
  BOOST_TEST(!watch.is_stalled());
  BOOST_TEST(look(0, 7) == 1);  // a stall at send position 0 is detected, too
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::session::stalled_client_test
