// Tests the in-memory sessions of a standalone node: which connection owns a client id, and when an
// Attach must go to the inbox range.
#include "mqtt/state/inbox/in_memory_sessions.h"

#include <boost/test/unit_test.hpp>
#include <string>

#include "mqtt/state/inbox/keys.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::in_memory_sessions_test {
namespace {

constexpr std::uint64_t kNowUs = 1'000'000;

Attach attach_of(std::uint64_t session) {
  Attach attach;
  attach.name = {"t", "c"};
  attach.owner = owner(1, session);
  attach.clean_start = true;
  attach.yields = true;
  return attach;
}

BOOST_AUTO_TEST_SUITE(in_memory_sessions)

BOOST_AUTO_TEST_CASE(a_clean_session_needs_no_range) {
  InMemorySessions in_memory_sessions;
  const auto answer = in_memory_sessions.attach(attach_of(1), kNowUs);
  BOOST_REQUIRE(answer.result);
  BOOST_TEST((answer.result->result == Result::done));
  BOOST_TEST(!answer.result->session_present);
  BOOST_TEST(!answer.result->unsettled);
  BOOST_TEST(answer.result->incarnation == kNowUs << kIncarnationBits);
  BOOST_TEST(!answer.displaced);
  BOOST_TEST(!in_memory_sessions.detach({"t", "c"}, 2));
  BOOST_TEST(!in_memory_sessions.detach({"t", "d"}, 1));
  BOOST_TEST(in_memory_sessions.detach({"t", "c"}, 1));
  BOOST_TEST(in_memory_sessions.size() == 0U);
  BOOST_TEST(in_memory_sessions.marks() == 0U);
}

/// Consecutive incarnation numbers must be far apart. A connection numbers its publishes upwards
/// from its incarnation, and must not reach the next connection's numbers. The retain range relies
/// on this to recognise publishes from an earlier connection.
BOOST_AUTO_TEST_CASE(incarnations_leave_room_for_publishes) {
  InMemorySessions in_memory_sessions;
  const Incarnation first = in_memory_sessions.attach(attach_of(1), kNowUs).result->incarnation;
  in_memory_sessions.detach({"t", "c"}, 1);
  const Incarnation second = in_memory_sessions.attach(attach_of(2), kNowUs).result->incarnation;
  BOOST_TEST(second - first == 1U << kIncarnationBits);
}

BOOST_AUTO_TEST_CASE(the_earlier_connection_leaves_first) {
  InMemorySessions in_memory_sessions;
  in_memory_sessions.attach(attach_of(1), kNowUs);
  auto answer = in_memory_sessions.attach(attach_of(2), kNowUs);
  BOOST_REQUIRE(answer.result);
  BOOST_TEST((answer.result->result == Result::occupied));
  BOOST_TEST((answer.displaced == owner(1, 1)));
  BOOST_TEST(in_memory_sessions.detach({"t", "c"}, 1));
  answer = in_memory_sessions.attach(attach_of(2), kNowUs);
  BOOST_TEST((answer.result->result == Result::done));
  BOOST_TEST(!answer.displaced);
}

BOOST_AUTO_TEST_CASE(a_connection_that_does_not_leave_is_displaced) {
  InMemorySessions in_memory_sessions;
  in_memory_sessions.attach(attach_of(1), kNowUs);
  Attach attach = attach_of(2);
  attach.yields = false;
  const auto answer = in_memory_sessions.attach(attach, kNowUs);
  BOOST_TEST((answer.result->result == Result::done));
  BOOST_TEST((answer.displaced == owner(1, 1)));
  BOOST_TEST(!in_memory_sessions.detach({"t", "c"}, 1));
  BOOST_TEST(in_memory_sessions.detach({"t", "c"}, 2));
}

BOOST_AUTO_TEST_CASE(a_session_that_needs_a_record_goes_to_its_range) {
  InMemorySessions in_memory_sessions;
  Attach persistent = attach_of(1);
  persistent.expiry_s = 10;
  Attach with_will = attach_of(1);
  with_will.will.emplace();
  for (const Attach& attach : {persistent, with_will}) {
    // An existing in-memory session must detach before the new Attach goes to the inbox range.
    in_memory_sessions.attach(attach_of(7), kNowUs);
    BOOST_TEST((in_memory_sessions.attach(attach, kNowUs).result->result == Result::occupied));
    in_memory_sessions.detach({"t", "c"}, 7);
    BOOST_TEST(!in_memory_sessions.attach(attach, kNowUs).result);
    // No immediate result: the previous Attach is pending at the range, so this one must go there,
    // too.
    BOOST_TEST(!in_memory_sessions.attach(attach_of(2), kNowUs).result);
    in_memory_sessions.answered({"t", "c"}, true);
    in_memory_sessions.answered({"t", "c"}, true);
    // The inbox range now has a record for this client id, so even a transient session must attach
    // there.
    BOOST_TEST(!in_memory_sessions.attach(attach_of(2), kNowUs).result);
    // The range has removed the record, but an Attach is still pending there.
    in_memory_sessions.forgotten(inbox_prefix({"t", "c"}));
    BOOST_TEST(!in_memory_sessions.attach(attach_of(3), kNowUs).result);
    in_memory_sessions.answered({"t", "c"}, false);
    in_memory_sessions.answered({"t", "c"}, false);
    BOOST_TEST(in_memory_sessions.marks() == 0U);
  }
}

BOOST_AUTO_TEST_CASE(names_with_records_from_before_the_start) {
  InMemorySessions in_memory_sessions;
  in_memory_sessions.recorded(inbox_prefix({"t", "c"}));
  BOOST_TEST(!in_memory_sessions.attach(attach_of(1), kNowUs).result);
  in_memory_sessions.answered({"t", "c"}, true);
  in_memory_sessions.forgotten(inbox_prefix({"t", "c"}));
  in_memory_sessions.forgotten(inbox_prefix({"t", "c"}));
  BOOST_TEST(in_memory_sessions.attach(attach_of(1), kNowUs).result.has_value());
}

BOOST_AUTO_TEST_CASE(another_user_or_no_place) {
  InMemorySessions in_memory_sessions;
  Attach late = attach_of(1);
  late.may_connect = false;
  BOOST_TEST((in_memory_sessions.attach(late, kNowUs).result->result == Result::no_place));
  const Incarnation first = in_memory_sessions.attach(attach_of(1), kNowUs).result->incarnation;
  Attach other = attach_of(2);
  other.user = "other";
  const auto answer = in_memory_sessions.attach(other, kNowUs);
  BOOST_TEST((answer.result->result == Result::foreign));
  BOOST_TEST(answer.result->incarnation == first);
  BOOST_TEST(!answer.displaced);
  other.take_from = first;
  BOOST_TEST((in_memory_sessions.attach(other, kNowUs).result->result == Result::occupied));
  other.take_from = 0;
  other.take_from_others = true;
  BOOST_TEST((in_memory_sessions.attach(other, kNowUs).result->result == Result::occupied));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::in_memory_sessions_test
