#include "mqtt/broker/connections/admission.h"

#include <boost/test/unit_test.hpp>
#include <set>

#include "mqtt/broker/connections/handshake_queue.h"

namespace skald::broker::admission_test {
namespace {

constexpr RangeId kRange{1};

/// A fixture whose range has already admitted the maximum of kWindow sessions. Sessions 101, 102
/// and 103 are waiting for their turn.
struct FullWindow {
  FullWindow() {
    for (std::uint64_t i = 0; i < Admission::kWindow; ++i) admission.enter(kRange, i, 0, 0);
    for (const std::uint64_t session : {101U, 102U, 103U}) admission.enter(kRange, session, 10, 0);
  }
  std::uint64_t next_after_an_answer(mqtt::TimeMs now_ms) {
    BOOST_TEST(!admission.next(now_ms));
    admission.answered(kRange);
    return admission.next(now_ms).value_or(0);
  }
  Admission admission;
};

BOOST_FIXTURE_TEST_SUITE(admission_line, FullWindow)

BOOST_AUTO_TEST_CASE(the_oldest_goes_first_unless_it_has_waited_for_long) {
  BOOST_TEST(next_after_an_answer(Admission::kLongMs - 1) == 101U);
  BOOST_TEST(next_after_an_answer(Admission::kLongMs) == 103U);
}

BOOST_AUTO_TEST_CASE(another_range_does_not_wait) {
  BOOST_TEST(admission.enter(RangeId{2}, 104, 10, 0));
}

BOOST_AUTO_TEST_CASE(who_gives_up_makes_room) {
  admission.enter(kRange, 104, Admission::kWaitingBytes, 0);
  BOOST_TEST(admission.is_full());
  for (const std::uint64_t session : {101U, 104U}) admission.withdraw(kRange, session);
  BOOST_TEST(!admission.is_full());
  BOOST_TEST(next_after_an_answer(0) == 102U);
}

BOOST_AUTO_TEST_SUITE_END()

/// A fixture in which the sockets 0 to 999 all ask for a TLS handshake in the same round of the
/// loop.
struct Storm {
  static constexpr std::size_t kPerRound = kTlsHandshakesPerRound;

  Storm() {
    for (std::size_t i = 0; i < 1000; ++i) BOOST_TEST(line.enter(i, 0) == (i < kPerRound));
    BOOST_TEST(round(0).empty());
  }
  std::vector<std::size_t> round(mqtt::TimeMs now_ms) {
    return line.end_round(now_ms, [this](std::size_t socket) { return gone.erase(socket) > 0; });
  }
  HandshakeQueue<std::size_t> line{kPerRound};
  std::set<std::size_t> gone;  // sockets whose client has left, but that are not closed yet
};

BOOST_FIXTURE_TEST_SUITE(handshake_queue, Storm)

BOOST_AUTO_TEST_CASE(the_oldest_go_first_unless_they_have_waited_for_long) {
  BOOST_TEST(round(Admission::kLongMs - 1).front() == kPerRound);
  BOOST_TEST(round(Admission::kLongMs).front() == 999U);
}

BOOST_AUTO_TEST_CASE(each_patient_client_gets_one_turn) {
  std::set<std::size_t> served;
  for (mqtt::TimeMs now_ms = 0; !line.empty(); now_ms += 10) {
    const std::vector<std::size_t> turn = round(now_ms);
    BOOST_REQUIRE_EQUAL(turn.size(), kPerRound);
    for (const std::size_t socket : turn) BOOST_TEST(served.insert(socket).second);
  }
  BOOST_TEST(served.size() == 1000 - kPerRound);
}

BOOST_AUTO_TEST_CASE(clients_that_hung_up_get_no_turn_and_are_closed_anywhere_in_the_line) {
  gone = {20, 500, 999};
  BOOST_TEST(round(Admission::kLongMs).front() == 998U);
  for (int i = 0; i < 12; ++i) round(Admission::kLongMs);
  BOOST_TEST(gone.empty());
}

BOOST_AUTO_TEST_CASE(the_line_does_not_grow_with_clients_that_give_up) {
  for (std::size_t i = 1000; i < 30'000; ++i) {
    line.enter(i, 0);
    gone.insert(i - 1000);
    if (i % 500 == 0) round(Admission::kLongMs);
  }
  BOOST_TEST(line.size() < 5000U);
}

BOOST_AUTO_TEST_SUITE_END()

BOOST_AUTO_TEST_CASE(only_a_lone_connect_may_stay_unread) {
  BOOST_TEST(is_only_connect(""));
  BOOST_TEST(is_only_connect("\x10\x02.."));
  BOOST_TEST(!is_only_connect("\x10\x02..\x30"));
  BOOST_TEST(!is_only_connect("PROXY TCP4"));
}

}  // namespace
}  // namespace skald::broker::admission_test
