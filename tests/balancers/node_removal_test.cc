// Tests the conditions under which an operator may remove a node from the cluster.
#include "balancers/node_removal.h"

#include <boost/test/unit_test.hpp>

#include "kv/timing.h"

namespace skald::balancers::node_removal_test {
namespace {

using range::StoreId;
using Role = range::Replica::Role;

constexpr std::uint64_t kDead = 60'000'000;

Ranges one_range(std::initializer_list<std::uint64_t> voters) {
  range::Descriptor range;
  for (const std::uint64_t store : voters) {
    range.replicas.push_back({StoreId{store}, ReplicaId{store}, Role::kVoter});
  }
  return {{RangeId{1}, range}};
}

BOOST_AUTO_TEST_CASE(a_node_may_go_while_others_can_take_over) {
  const Ranges three = one_range({1, 2, 3});
  const std::vector<StoreInfo> all = {{StoreId{1}, 0}, {StoreId{2}, 0}, {StoreId{3}, 0}};
  const std::vector<StoreInfo> two = {{StoreId{1}, 0}, {StoreId{2}, 0}, {StoreId{3}, kDead}};
  const std::vector<StoreInfo> one = {{StoreId{1}, 0}, {StoreId{2}, kDead}, {StoreId{3}, kDead}};
  BOOST_TEST(why_not_removed(StoreId{3}, all, three) == "");
  BOOST_TEST(why_not_removed(StoreId{3}, two, three) == "");
  BOOST_TEST(why_not_removed(StoreId{2}, two, three) == "");
  BOOST_TEST(why_not_removed(StoreId{3}, one, three).starts_with("ranges have lost most"));
  BOOST_TEST(why_not_removed(StoreId{1}, one, three).starts_with("no other node is alive"));
  BOOST_TEST(why_not_removed(StoreId{1}, {{StoreId{1}, 0}}, one_range({1})) != "");
  // The only other node is being removed, too.
  BOOST_TEST(
      why_not_removed(StoreId{1}, {{StoreId{1}, 0}, {StoreId{2}, 0, true}}, one_range({1})) != "");
}

BOOST_AUTO_TEST_CASE(nothing_is_left_when_no_range_names_it) {
  BOOST_TEST(has_replicas(StoreId{3}, one_range({1, 2, 3})));
  BOOST_TEST(!has_replicas(StoreId{4}, one_range({1, 2, 3})));
}

BOOST_AUTO_TEST_CASE(the_others_part_from_it_when_it_is_empty) {
  const landscape::KnownNode two{NodeId{2}, "n2:1", "node2"}, three{NodeId{3}, "n3:1", "node3"};
  Removals removals({two});
  BOOST_TEST(!removals.learn({two}));
  BOOST_TEST(removals.learn({two, three}));
  BOOST_TEST(removals.all().size() == 2U);
  bool full = true;
  const auto has = [&full](NodeId) { return full; };
  const std::set<NodeId> connected = {NodeId{3}};
  BOOST_TEST(removals.take_gone(1, has, connected).empty());
  full = false;
  // The dead node is removed at once. The live node first gets time to disconnect its clients.
  BOOST_TEST((removals.take_gone(2, has, connected) == std::vector{two}));
  BOOST_TEST(removals.take_gone(3, has, connected).empty());
  full = true;  // a late membership change gives the node a replica again
  BOOST_TEST(removals.take_gone(4, has, connected).empty());
  full = false;
  BOOST_TEST(removals.take_gone(5, has, connected).empty());
  BOOST_TEST(removals.take_gone(4 + timing::kPartingUs, has, connected).empty());
  BOOST_TEST((removals.take_gone(5 + timing::kPartingUs, has, connected) == std::vector{three}));
  BOOST_TEST(removals.is_gone(NodeId{3}));
}

BOOST_AUTO_TEST_CASE(the_operator_is_told_what_is_left) {
  const auto told = [](std::uint64_t alive, std::uint64_t silent) {
    std::vector<StoreInfo> stores = {{.store = range::StoreId{99}, .leaves = true}};
    for (std::uint64_t i = 0; i < alive + silent; ++i) {
      stores.push_back({.store = range::StoreId{i + 1}, .silent_us = i < alive ? 0U : 1U});
    }
    return describe_rest(stores, {});
  };
  BOOST_TEST(told(5, 0) == "5 nodes are left; each range is to have 5 voters");
  BOOST_TEST(told(3, 1) == "4 nodes are left, 1 of them silent; each range is to have 3 voters");
  BOOST_TEST(told(2, 0).starts_with("2 nodes are left: only one of them votes"));
  BOOST_TEST(told(1, 2).starts_with("3 nodes are left, 2 of them silent: sessions may be kept on"));
}

}  // namespace
}  // namespace skald::balancers::node_removal_test
