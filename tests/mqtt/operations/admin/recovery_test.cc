// Tests the choice of replicas from which a range is recovered after it has lost its quorum.
#include "mqtt/operations/admin/operations/recovery.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/operations/admin/operations/ranges.h"

namespace skald::admin::recovery_test {
namespace {

constexpr NodeId kOne{1}, kTwo{2};
// The conf_ver of a range after its first recovery.
constexpr std::uint64_t kRecovered = std::uint64_t{1} << 32;

RangeInfo lost(std::uint64_t id) {
  RangeInfo range;
  range.store = "inbox";
  range.id = RangeId{id};
  return range;
}

CopyInfo copy(NodeId node, std::uint64_t term, std::uint64_t last) {
  CopyInfo seen;
  seen.node = node;
  seen.range = RangeId{7};
  seen.term = term;
  seen.last = last;
  return seen;
}

NodeId chosen(std::vector<CopyInfo> copies) {
  const std::vector<RecoverRange> all = copies_to_go_on({lost(7), lost(8)}, copies);
  BOOST_REQUIRE(all.size() < 2);
  return all.empty() ? NodeId{} : all.front().node;
}

BOOST_AUTO_TEST_SUITE(recovery)

BOOST_AUTO_TEST_CASE(the_copy_with_most_goes_on) {
  BOOST_CHECK(chosen({copy(kOne, 3, 90), copy(kTwo, 3, 91)}) == kTwo);
  BOOST_CHECK(chosen({copy(kOne, 4, 80), copy(kTwo, 3, 91)}) == kOne);
  BOOST_CHECK(chosen({copy(kTwo, 3, 90), copy(kOne, 3, 90)}) == kOne);
  BOOST_CHECK(chosen({}) == NodeId{});
}

BOOST_AUTO_TEST_CASE(a_range_that_goes_on_is_left_alone) {
  CopyInfo leads = copy(kOne, 3, 90);
  leads.led = true;
  BOOST_CHECK(chosen({leads, copy(kTwo, 9, 99)}) == NodeId{});
  // This copy has already been recovered, and its node has restarted since.
  CopyInfo recovered = copy(kOne, 3, 90);
  recovered.conf_ver = kRecovered;
  BOOST_CHECK(chosen({recovered, copy(kTwo, 9, 99)}) == kOne);
}

BOOST_AUTO_TEST_CASE(the_range_with_the_liveness_epochs_comes_last) {
  RangeInfo dist = lost(8);
  dist.store = "dist";
  CopyInfo of_dist = copy(kOne, 3, 90);
  of_dist.range = dist.id;
  const auto all = copies_to_go_on({dist, lost(7)}, {of_dist, copy(kOne, 3, 90)});
  BOOST_REQUIRE_EQUAL(all.size(), 2U);
  BOOST_CHECK_EQUAL(all.back().store, "dist");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::admin::recovery_test
