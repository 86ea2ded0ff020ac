// Tests the rule of shares, and the room that a node's budgets give to each tenant.
#include "mqtt/access/tenant/storage_budgets.h"

#include <boost/test/unit_test.hpp>

#include "config/base/random.h"
#include "mqtt/access/tenant/write_pace.h"

namespace skald::tenant::budgets_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

struct Node : StorageBudgets {
  explicit Node(std::optional<std::uint64_t> disk, std::uint64_t memory = 100 * kMiB)
      : state{"n", disk, memory} {
    count_inbox_replicas(1);
    measure(state);
  }
  Room of(std::string_view tenant) { return room(tenant, Place::inboxes); }
  void hears(const StorageBudgets& other) { hear({{NodeId{2}, other.report()}}); }

  Measurement state;
};

BOOST_AUTO_TEST_CASE(room_ends_where_the_rule_stops_a_holder) {
  Random random(1);
  for (int i = 0; i < 10'000; ++i) {
    const std::uint64_t held = random.next() >> random.between(2, 63);
    const std::uint64_t free = random.next() >> random.between(2, 63);
    const std::uint64_t room = room_of(held, free);
    BOOST_REQUIRE(room <= free && (room > 0) == may_grow(held, free));
    BOOST_REQUIRE(!may_grow(held + room, free - room));
    if (room >= 2) BOOST_REQUIRE(may_grow(held + room - 2, free - room + 2));
  }
  BOOST_TEST(room_of(0, UINT64_MAX) == UINT64_MAX / 5 * 4);
}

BOOST_AUTO_TEST_CASE(each_tenant_gets_four_fifths_of_the_rest) {
  Node node(100 * kMiB);
  BOOST_TEST(node.of("a").share.memory == 80 * kMiB);
  node.charge("a", {}, {0, 80 * kMiB});
  BOOST_TEST(node.of("a").share.memory == 0U);
  BOOST_TEST(node.of("a").share.disk == 80 * kMiB);
  BOOST_TEST(node.of("b").share.memory == 16 * kMiB);
  node.charge("a", {0, 80 * kMiB}, {});
  BOOST_TEST(node.of("a").share.memory == 80 * kMiB);
  BOOST_TEST(node.nodes().front().memory.held.empty());
}

BOOST_AUTO_TEST_CASE(a_tenant_that_sheds_a_part_of_its_excess_gets_no_share) {
  Node node(100 * kMiB), other(100 * kMiB);
  node.charge("a", {}, {0, 400 * kMiB});
  node.measure(node.state);
  node.charge("a", {0, 400 * kMiB}, {0, 200 * kMiB});
  other.hears(node);
  BOOST_TEST(node.of("a").share.memory == 0U);
  BOOST_TEST(other.of("a").share.memory == 0U);
}

BOOST_AUTO_TEST_CASE(without_a_directory_records_count_as_memory) {
  Node node(std::nullopt), other(1000 * kMiB);
  node.charge("a", {}, {70 * kMiB, 10 * kMiB});
  other.hears(node);
  BOOST_TEST((node.of("a").share == Amount{}));
  BOOST_TEST((other.of("a").share == Amount{}));
}

BOOST_AUTO_TEST_CASE(the_allowance_is_used_up_and_returns) {
  Node node(0);
  BOOST_TEST(node.of("a").allowance.disk == kMiB);
  node.charge("a", {}, {kMiB, 0});
  node.measure(node.state);
  BOOST_TEST(node.of("a").allowance.disk == 0U);
  BOOST_TEST(node.of("b").allowance.disk == kMiB);
  node.charge("a", {kMiB, 0}, {kMiB / 2, 0});
  BOOST_TEST(node.of("a").allowance.disk == kMiB / 2);
}

BOOST_AUTO_TEST_CASE(growth_is_uncertain_until_reports_can_show_it) {
  Node node(1000 * kMiB);
  node.hears(Node(100 * kMiB));
  node.charge("a", {}, {30 * kMiB, 0});
  const std::uint64_t all = 80 * kMiB + node.of("b").allowance.disk / 4;
  BOOST_TEST(node.of("b").certain.disk == all);
  for (int i = 0; i < 3; ++i) {
    BOOST_TEST(node.of("a").certain.disk == all - 60 * kMiB);
    node.measure(node.state);
  }
  BOOST_TEST(node.of("a").certain.disk == all);
  node.charge("a", {}, {50 * kMiB, 0});
  BOOST_TEST(node.of("a").certain.disk == 0U);
}

BOOST_AUTO_TEST_CASE(the_fullest_working_node_of_a_place_limits) {
  Node large(100 * kMiB), small(10 * kMiB);
  large.hears(small);
  BOOST_TEST(large.of("a").share.disk == 8 * kMiB);
  large.hear({});
  large.await_only({});
  BOOST_TEST(large.of("a").share.disk == 80 * kMiB);
  const auto expect = [&](Place place, std::uint64_t share) {
    large.hears(small);
    small.hears(large);
    for (Node* node : {&large, &small}) BOOST_TEST(node->room("a", place).share.disk == share);
  };
  small.count_inbox_replicas(-1);
  expect(Place::inboxes, 80 * kMiB);
  expect(Place::everywhere, 8 * kMiB);
  small.state.works = false;
  small.measure(small.state);
  expect(Place::everywhere, 80 * kMiB);
}

BOOST_AUTO_TEST_CASE(an_absent_node_counts_for_a_while_with_all_that_it_has_missed) {
  Node large(1000 * kMiB), small(100 * kMiB);
  large.hears(small);
  large.hear({});
  large.measure(large.state);
  large.charge("a", {}, {80 * kMiB, 0});
  for (std::uint32_t i = 1; i < StorageBudgets::kAbsenceMax; ++i) large.measure(large.state);
  BOOST_TEST(large.of("a").share.disk == 0U);
  BOOST_TEST(large.of("b").share.disk == 16 * kMiB);
  large.measure(large.state);
  BOOST_TEST(large.of("a").share.disk > 100 * kMiB);
}

BOOST_AUTO_TEST_CASE(a_node_without_inboxes_estimates_an_absent_one_by_a_third) {
  Node edge(1000 * kMiB), large(200 * kMiB), small(100 * kMiB);
  edge.count_inbox_replicas(-1);
  edge.hear({{NodeId{2}, large.report()}, {NodeId{3}, small.report()}});
  for (const std::uint64_t held : {0, 80, 40}) {
    large.charge("a", large.free_and_held("a").second, {held * kMiB, 0});
    large.measure({"n", (200 - held) * kMiB, 100 * kMiB});
    edge.hears(large);
    edge.measure(edge.state);
    BOOST_TEST(edge.of("a").share.disk == (80 - held) * kMiB);
  }
}

BOOST_AUTO_TEST_CASE(a_node_that_has_gone_with_a_full_disk_limits_nobody) {
  Node large(100 * kMiB), full(0);
  full.state.is_in_reserve = true;
  full.measure(full.state);
  large.hears(full);
  large.hear({});
  BOOST_TEST(large.of("a").share.disk == 80 * kMiB);
}

BOOST_AUTO_TEST_CASE(a_small_change_makes_no_new_report) {
  Node node(100 * kMiB);
  node.charge("a", {}, {100, 100});
  const std::string before = node.report();
  node.charge("b", {}, {100, 100});
  BOOST_TEST(node.report() == before);
}

BOOST_AUTO_TEST_CASE(a_truncated_report_limits_nobody) {
  Node node(100 * kMiB), full(0);
  full.charge("a", {}, {10 * kMiB, 10 * kMiB});
  const std::string report = full.report();
  for (std::size_t size = 0; size <= report.size(); ++size) {
    node.hear({{NodeId{2}, std::string_view(report).substr(0, size)}});
    BOOST_TEST(node.of("a").share.disk == (size == report.size() ? 0 : 80 * kMiB));
  }
}

BOOST_AUTO_TEST_CASE(a_full_tenant_is_told_of_once) {
  Node node(100 * kMiB);
  node.charge("a", {}, {0, 80 * kMiB});
  BOOST_TEST(node.measure(node.state).at(0).text.starts_with("the tenant a has used up"));
  node.charge("a", {0, 80 * kMiB}, {0, 75 * kMiB});
  BOOST_TEST(node.measure(node.state).empty());
  node.charge("a", {0, 75 * kMiB}, {});
  BOOST_TEST(node.measure(node.state).at(0).text == "the tenant a has room again");
}

BOOST_AUTO_TEST_CASE(a_store_that_is_behind_slows_the_writers_of_all_nodes) {
  StorageBudgets slow, other;
  slow.measure({.level = 3});
  for (const int more : {1, -1}) {
    slow.count_stores_behind(more);
    other.hear({{NodeId{1}, slow.report()}});
    for (StorageBudgets* node : {&slow, &other}) {
      const Room room = node->room("t", Place::everywhere);
      WritePace pace;
      pace.count(2 << 20, room, 1, 0);
      BOOST_TEST(pace.is_exceeded(room, 500) == (more > 0));
      BOOST_TEST(!pace.is_exceeded(room, 1000));
    }
  }
}

}  // namespace
}  // namespace skald::tenant::budgets_test
