// Tests the tables and status texts that operators read, and how a node or range is looked up from
// the name or id that an operator types.
#include "mqtt/operations/admin/operations/views.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/operations/admin/operations/cluster_status.h"

namespace skald::admin::views_test {
namespace {

const NodeId kOne{0xa1}, kTwo{0xa2}, kGone{0xa3};

ClusterStatus three_nodes() {
  ClusterStatus status;
  status.self = kOne;
  status.version = "0.1.0";
  status.uptime_s = 7500;
  status.nodes = {{kOne, "node1", "h1:1", true, 0, EpochNumber{86'400'000}},
                  {kTwo, "node2", "h2:1", false, 72'000, EpochNumber{86'400'000}},
                  {kGone, "", "", false, 0, {}}};
  RangeInfo here;
  here.store = "dist";
  here.id = RangeId{1};
  here.conf_ver = 4;
  here.boundary_ver = 1;
  here.leader = kOne;
  here.voters = {kOne, kTwo, kGone};
  here.here = true;
  here.applied = 90;
  here.last = 100;
  here.bytes = 3 << 20;
  RangeInfo elsewhere;
  elsewhere.store = "inbox";
  elsewhere.id = RangeId{2};
  elsewhere.voters = {kTwo};
  status.ranges = {here, elsewhere};
  return status;
}

BOOST_AUTO_TEST_SUITE(views)

BOOST_AUTO_TEST_CASE(nodes) {
  const std::string text = nodes_text(three_nodes());
  BOOST_TEST(text.starts_with("NODE              ID                ADDRESS  STATE        "));
  BOOST_TEST(text.find("node1             00000000000000a1  h1:1     this node              "
                       "1970-01-02 00:00:00\n") != std::string::npos);
  BOOST_TEST(
      text.contains("node2             00000000000000a2  h2:1     silent for 1 min 12 s  -\n"));
  BOOST_TEST(
      text.ends_with("00000000000000a3  00000000000000a3  -        not heard yet          "
                     "-\n"));
}

BOOST_AUTO_TEST_CASE(ranges) {
  const std::string text = ranges_text(three_nodes());
  BOOST_TEST(text.contains("4.1    node1   00000000000000a3, node1, node2"));
  BOOST_TEST(text.contains("90      10  3.0 MiB\n"));
  BOOST_TEST(text.contains("0.0    -       node2"));
}

BOOST_AUTO_TEST_CASE(nodes_with_one_name_are_told_apart) {
  const NodeId successor{0xbeef'0000'0000'0001};
  ClusterStatus status = three_nodes();
  status.nodes.push_back({successor, "node2", "h2:1", true, 0, {}});
  BOOST_TEST(name_of(status, successor) == "node2/beef");
  BOOST_TEST(find_node(status, "node2/beef")->value == successor.value);
  BOOST_TEST(find_node(status, "node2").error().message.contains("a2, silent for"));
}

BOOST_AUTO_TEST_CASE(status_names_what_the_node_waits_for) {
  ClusterStatus status = three_nodes();
  BOOST_TEST(status_text(status).contains("clients   served\n"));
  BOOST_TEST(status_text(status).contains("2, 1 with a leader, 1 led here"));
  BOOST_TEST(status_text(status).contains("up 2 h 5 min"));
  status.waits = {"waiting\x1b[31m for node2"};  // escape sequences must not reach the terminal
  BOOST_TEST(status_text(status).contains("waiting\\u001B[31m for node2"));
  status.balancers_off = {"inbox.range_leader"};
  BOOST_TEST(status_text(status).contains("range_leader is switched off"));
  status.problems.emplace_back().kind = "bridge_failing";
  BOOST_TEST(status_text(status).find("bridge_failing") < status_text(status).find('\n'));
}

BOOST_AUTO_TEST_CASE(nodes_are_found_by_name_address_or_id) {
  ClusterStatus status = three_nodes();
  for (const char* word : {"node2", "h2:1", "00000000000000a2"}) {
    BOOST_TEST((*find_node(status, word) == kTwo));
  }
  BOOST_TEST(find_node(status, "node9").error().message.contains("there are:\n  node1"));
  BOOST_TEST(!find_node(status, "0000").ok());  // ambiguous: all node ids begin like this
  BOOST_TEST(!find_node(status, "").ok());
  status.nodes[1].name = "node1";  // a new node has the name of a dead one
  BOOST_TEST(find_node(status, "node1").error().message.contains("by its id"));
}

BOOST_AUTO_TEST_CASE(ranges_that_lost_their_quorum) {
  ClusterStatus status = three_nodes();
  status.ranges.pop_back();
  RangeInfo& range = status.ranges[0];
  BOOST_TEST(ranges_without_quorum(status).empty());  // the range has a leader
  BOOST_TEST(!is_losing_quorum(status));
  status.nodes[1].silent_ms = 30;
  BOOST_TEST(is_losing_quorum(status));
  range.leader = {};
  BOOST_TEST(ranges_without_quorum(status).size() == 1U);
  range.voters = {kOne};
  BOOST_TEST(ranges_without_quorum(status).empty());  // the range can still elect a leader
  range.voters = {kOne, kTwo, kGone};
  range.here = false;
  BOOST_TEST(ranges_without_quorum(status).size() == 1U);  // another node may have a copy
  range.leader = kOne;
  drop_lost_leaders(status);
  BOOST_CHECK(range.leader == kOne);
  status.nodes[1].silent_ms = 25'000;
  drop_lost_leaders(status);
  BOOST_CHECK(!range.leader);
}

BOOST_AUTO_TEST_CASE(ranges_are_found_by_their_ids) {
  ClusterStatus status = three_nodes();
  status.ranges[0].id = RangeId{0xabcd000000000001};
  status.ranges[1].id = RangeId{0xabcd000000000002};
  BOOST_TEST((find_range(status, "abcd000000000002")->id == status.ranges[1].id));
  BOOST_TEST(!find_range(status, "abcd").ok());
  BOOST_TEST(find_range(status, "abc").error().message.starts_with("name a range by at least 4"));
  BOOST_TEST(!find_range(status, "ffff").ok());
}

BOOST_AUTO_TEST_CASE(a_halted_copy_is_named) {
  ClusterStatus status = three_nodes();
  status.ranges[0].halted = "entry 91 cannot be read";
  BOOST_TEST(ranges_text(status).contains("0000000000000001 is halted on this node: entry 91"));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::admin::views_test
