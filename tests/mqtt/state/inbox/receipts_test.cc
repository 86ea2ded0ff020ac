// Tests the receipts of direct messages where connections cannot reach: old commands, forced
// takeovers, splits, and the passing of a day.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::receipts_test {
namespace {

using Outcome = Receipt::Outcome;

struct Sent {
  Sent() {
    me = range(attach(kNeverExpires)).incarnation;
    range(Subscribe{kName, me, "a/#", {.qos = codec::QoS::at_least_once}, 0});
    range(SendDirect{
        kName, "id",
        publication("x", "t",
                    {kDirectPublisher, receipt_number("id"), 0, 0, 0, codec::QoS::at_least_once})});
  }
  std::optional<Outcome> outcome() {
    BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
    ReceiptAnswer answer;
    BOOST_REQUIRE(kReceiptFormat.read(range(AskReceipt{kName, "id"}).answer, answer).ok());
    return answer.receipts.empty() ? std::nullopt : std::optional(answer.receipts[0].outcome);
  }

  Range range;
  Incarnation me = 0;
};

BOOST_FIXTURE_TEST_SUITE(receipts, Sent)

BOOST_AUTO_TEST_CASE(a_finish_of_level_1_proves_no_ack) {
  range(Finish{kName, me, {1}});
  BOOST_CHECK(outcome() == Outcome::in_doubt);
}

BOOST_AUTO_TEST_CASE(a_clean_start_by_force_leaves_it_in_doubt) {
  Attach clean = attach(0, 2);
  clean.clean_start = true;
  range(clean);
  BOOST_CHECK(outcome() == Outcome::in_doubt);
}

BOOST_AUTO_TEST_CASE(it_stays_with_its_message_and_for_a_day_after) {
  range(detach(me));
  range.wait(3 * 86'400);
  BOOST_CHECK(outcome() == Outcome::queued);
  const std::uint64_t bytes = range.usage().record_bytes;
  range(AskReceipt{kName, "id", true});
  range.wait(86'399);
  BOOST_CHECK(outcome() == Outcome::cancelled);
  range.wait(62);
  BOOST_TEST(range.usage().record_bytes < bytes);
  BOOST_CHECK(!outcome());
}

BOOST_AUTO_TEST_CASE(it_leaves_with_its_part_of_the_range) {
  range(Finish{kName, me, {1}});
  range.machine.boundary_changed({"", inbox_prefix(kName).substr(0, 1)});
  BOOST_TEST(range.usage().record_bytes == 0U);
  BOOST_CHECK(!range.machine.next_due_us());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::receipts_test
