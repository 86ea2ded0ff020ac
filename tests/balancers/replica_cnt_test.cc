// Tests the choice of stores as voters and learners. Each row of the table is one situation.
#include "balancers/replica_cnt.h"

#include <boost/test/unit_test.hpp>

namespace skald::balancers::replica_cnt_test {
namespace {

using range::StoreId;
using Role = range::Replica::Role;
using Stores = std::vector<std::uint64_t>;

constexpr std::uint64_t kSecond = 1'000'000;

struct Case {
  const char* name;
  Stores voters;
  Stores learners;
  /// The known stores, each with the number of seconds for which it has been silent.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> seen;
  ReplicaCount wanted;
  bool changes;
  Stores next_voters = {};
  Stores next_learners = {};
  Stores leaving = {};  ///< stores whose nodes an operator is removing
};

const ReplicaCount kAll = {0, -1};
const ReplicaCount kInbox = {0, 0};

const Case kCases[] = {
    {"alone", {1}, {}, {{1, 0}}, kAll, false},
    {"two nodes: the second learns", {1}, {}, {{1, 0}, {2, 0}}, kAll, true, {1}, {2}},
    {"two nodes, no learners", {1}, {}, {{1, 0}, {2, 0}}, kInbox, false},
    {"from one to three at once", {1}, {2}, {{1, 0}, {2, 0}, {3, 0}}, kAll, true, {1, 2, 3}, {}},
    {"two voters never stand", {1}, {2}, {{1, 0}, {2, 0}, {3, 4}}, kAll, false},
    {"as it should be", {1, 2, 3}, {}, {{1, 0}, {2, 0}, {3, 0}}, kAll, false},
    {"the fourth learns",
     {1, 2, 3},
     {},
     {{1, 0}, {2, 0}, {3, 0}, {4, 0}},
     kAll,
     true,
     {1, 2, 3},
     {4}},
    {"five of five",
     {1, 2, 3},
     {4},
     {{1, 0}, {2, 0}, {3, 0}, {4, 0}, {5, 0}},
     kAll,
     true,
     {1, 2, 3, 4, 5},
     {}},
    {"pinned to one", {1}, {2}, {{1, 0}, {2, 0}, {3, 0}}, {1, -1}, true, {1}, {2, 3}},
    {"a dead voter keeps its seat for a while",
     {1, 2, 3},
     {4},
     {{1, 0}, {2, 0}, {3, 9}, {4, 0}},
     kAll,
     false},
    {"a dead voter's seat goes to a learner",
     {1, 2, 3},
     {4},
     {{1, 0}, {2, 0}, {3, 10}, {4, 0}},
     kAll,
     true,
     {1, 2, 4},
     {}},
    {"of two dead voters, the one that is silent for longer loses its seat",
     {1, 2, 3, 4, 5},
     {6},
     {{1, 0}, {2, 0}, {3, 20}, {4, 60}, {5, 0}, {6, 0}},
     kAll,
     true,
     {1, 2, 3, 5, 6},
     {}},
    {"a new copy takes longer", {1, 2, 3}, {}, {{1, 0}, {2, 0}, {3, 299}, {4, 0}}, kInbox, false},
    {"a new copy after five minutes",
     {1, 2, 3},
     {},
     {{1, 0}, {2, 0}, {3, 300}, {4, 0}},
     kInbox,
     true,
     {1, 2, 4},
     {}},
    {"nobody to take the dead voter's seat",
     {1, 2, 3},
     {},
     {{1, 0}, {2, 0}, {3, 900}},
     kAll,
     false},
    {"no live quorum", {1, 2, 3}, {4}, {{1, 0}, {2, 60}, {3, 60}, {4, 0}}, kAll, false},
    {"a voter that was never heard of is not dead for long",
     {1, 2, 3},
     {4},
     {{1, 0}, {2, 0}, {4, 0}},
     kAll,
     false},
    {"a learner that is away stays one",
     {1, 2, 3},
     {4},
     {{1, 0}, {2, 0}, {3, 0}, {4, 900}},
     kAll,
     false},
    {"removed: its seat goes to a new copy at once",
     {1, 2, 3},
     {},
     {{1, 0}, {2, 0}, {3, 1}, {4, 0}},
     kInbox,
     true,
     {1, 2, 4},
     {},
     {3}},
    {"removed while it lives",
     {1, 2, 3},
     {4},
     {{1, 0}, {2, 0}, {3, 0}, {4, 0}},
     kAll,
     true,
     {1, 2, 4},
     {},
     {3}},
    {"of two nodes the one with the data is removed",
     {1},
     {2},
     {{1, 0}, {2, 0}},
     kAll,
     true,
     {2},
     {},
     {1}},
    {"from five voters to three, without the dead one",
     {1, 2, 3, 4, 5},
     {},
     {{1, 0}, {2, 0}, {3, 0}, {4, 60}, {5, 60}},
     kAll,
     true,
     {1, 2, 3},
     {},
     {5}},
    {"six nodes: five voters stay",
     {1, 2, 3, 4, 5},
     {6},
     {{1, 0}, {2, 0}, {3, 0}, {4, 0}, {5, 0}, {6, 0}},
     kAll,
     true,
     {1, 2, 3, 4, 6},
     {},
     {5}},
    {"pinned to three, two are left: one votes, the one that lives",
     {1, 2, 3},
     {},
     {{1, 0}, {2, 0}, {3, 60}},
     {3, 0},
     true,
     {1},
     {},
     {2}},
    {"a learner is removed", {1}, {2}, {{1, 0}, {2, 0}}, kAll, true, {1}, {}, {2}},
    {"nothing is left of it", {1}, {}, {{1, 0}, {2, 9}}, kAll, false, {}, {}, {2}},
    {"removed, but no live quorum",
     {1, 2, 3},
     {},
     {{1, 0}, {2, 60}, {3, 60}},
     kAll,
     false,
     {},
     {},
     {3}},
    {"the last that lives is removed", {1}, {2}, {{1, 0}, {2, 60}}, kAll, false, {}, {}, {1}},
};

BOOST_AUTO_TEST_CASE(who_votes_and_who_learns) {
  for (const Case& one : kCases) {
    range::Descriptor range;
    range.id = RangeId{5};
    for (const std::uint64_t store : one.voters) {
      range.replicas.push_back({StoreId{store}, ReplicaId{store}, Role::kVoter});
    }
    for (const std::uint64_t store : one.learners) {
      range.replicas.push_back({StoreId{store}, ReplicaId{store}, Role::kLearner});
    }
    std::vector<StoreInfo> seen;
    for (const auto& [store, silent_s] : one.seen) {
      seen.push_back(
          {StoreId{store}, silent_s * kSecond, std::ranges::count(one.leaving, store) > 0});
    }
    const auto change = replica_cnt(range, seen, one.wanted);
    BOOST_TEST_CONTEXT(one.name) {
      BOOST_REQUIRE_EQUAL(change.has_value(), one.changes);
      if (!change) continue;
      std::set<StoreId> voters, learners;
      for (const std::uint64_t store : one.next_voters) voters.insert(StoreId{store});
      for (const std::uint64_t store : one.next_learners) learners.insert(StoreId{store});
      BOOST_CHECK(change->voters == voters);
      BOOST_CHECK(change->learners == learners);
    }
  }
}

BOOST_AUTO_TEST_CASE(nothing_while_a_change_is_under_way) {
  range::Descriptor range;
  range.replicas = {{StoreId{1}, ReplicaId{1}, Role::kVoter},
                    {StoreId{2}, ReplicaId{2}, Role::kIncoming}};
  BOOST_CHECK(!replica_cnt(range, {{StoreId{1}, 0}, {StoreId{2}, 0}, {StoreId{3}, 0}}, {}));
}

BOOST_AUTO_TEST_CASE(what_the_nodes_allow_survives_the_loss_of_one) {
  range::Descriptor alone, three;
  alone.replicas = {{StoreId{1}, ReplicaId{1}, Role::kVoter},
                    {StoreId{2}, ReplicaId{2}, Role::kLearner},
                    {StoreId{3}, ReplicaId{3}, Role::kIncoming}};
  for (std::uint64_t store = 1; store <= 3; ++store) {
    three.replicas.push_back({StoreId{store}, ReplicaId{store}, Role::kVoter});
  }
  const std::set<StoreId> all = {StoreId{1}, StoreId{2}, StoreId{3}};
  for (const std::size_t nodes : {1, 2}) BOOST_CHECK(survives_a_loss(alone, {}, nodes, all));
  for (const std::size_t nodes : {3, 5}) {
    BOOST_CHECK(!survives_a_loss(alone, {}, nodes, all));
    BOOST_CHECK(survives_a_loss(three, {}, nodes, all));
    BOOST_CHECK(!survives_a_loss(three, {}, nodes, {StoreId{1}, StoreId{2}, StoreId{4}}));
  }
  range::Descriptor five = three;
  for (std::uint64_t store = 4; store <= 5; ++store) {
    five.replicas.push_back({StoreId{store}, ReplicaId{store}, Role::kVoter});
  }
  BOOST_CHECK(!survives_a_loss(five, {}, 5, all));
  BOOST_CHECK(survives_a_loss(five, {}, 5, {StoreId{1}, StoreId{2}, StoreId{3}, StoreId{4}}));
  BOOST_CHECK(survives_a_loss(alone, {1, 0}, 3, all));  // only one voter is configured
}

/// Removing one of three nodes leaves a single voter, because the balancer never chooses exactly
/// two voters.
BOOST_AUTO_TEST_CASE(two_nodes_are_left) {
  range::Descriptor range;
  range.id = RangeId{5};
  for (std::uint64_t store = 1; store <= 3; ++store) {
    range.replicas.push_back({StoreId{store}, ReplicaId{store}, Role::kVoter});
  }
  for (const std::uint64_t silent_us : {0, 60'000'000}) {
    const auto change =
        replica_cnt(range, {{StoreId{1}, 0}, {StoreId{2}, 0}, {StoreId{3}, silent_us, true}}, kAll);
    BOOST_REQUIRE(change);
    BOOST_CHECK_EQUAL(change->voters.size(), 1);
    BOOST_CHECK_EQUAL(change->learners.size(), 1);
    BOOST_CHECK(!change->voters.contains(StoreId{3}) && !change->learners.contains(StoreId{3}));
  }
}

/// Node 3 is being removed. Its only possible replacement is node 4, which may be down, so the
/// removal waits. Otherwise the range would shrink to one voter, because the balancer never chooses
/// exactly two.
BOOST_AUTO_TEST_CASE(a_removal_waits_while_the_only_other_node_is_suspect) {
  std::vector<StoreInfo> stores = {{StoreId{1}}, {StoreId{2}}, {StoreId{3}, 0, true}, {StoreId{4}}};
  stores.back().is_suspect = true;
  range::Descriptor range;
  for (std::uint64_t store = 1; store <= 3; ++store) {
    range.replicas.push_back({StoreId{store}, ReplicaId{store}, Role::kVoter});
  }
  BOOST_TEST(!replica_cnt(range, stores, kAll));
  stores.back().is_suspect = false;
  BOOST_TEST(replica_cnt(range, stores, kAll)->voters.size() == 3U);
}

/// Returns the planned voters of a range whose current voters are stores 1 to 3. `stores` has one
/// character per store:
/// * '+': alive
/// * 'x': dead for an hour
/// * 'd': declines, i.e. is configured to hold no replicas of this kind
/// * 's': declines, and is starting
std::string voters_with(std::string_view stores, const ReplicaCount& wanted = kInbox) {
  range::Descriptor range;
  std::vector<StoreInfo> seen;
  for (const char state : stores) {
    const std::uint64_t store = seen.size() + 1;
    if (store <= 3) range.replicas.push_back({StoreId{store}, ReplicaId{store}, Role::kVoter});
    seen.push_back({.store = StoreId{store},
                    .silent_us = state == 'x' ? 3600 * kSecond : 0,
                    .declines = state == 'd' || state == 's',
                    .starts = state == 's'});
  }
  const auto change = replica_cnt(range, seen, wanted);
  std::string voters;
  for (const StoreId store : change ? change->voters : membership_of(range).voters) {
    voters += std::to_string(store.value);
  }
  return voters;
}

BOOST_AUTO_TEST_CASE(a_node_that_declines_is_spared_if_that_is_safe) {
  BOOST_TEST(voters_with("+++dd") == "123");
  BOOST_TEST(voters_with("d+++") == "234");
  BOOST_TEST(voters_with("ddd+++") == "456");
  BOOST_TEST(voters_with("++xd") == "123");
  BOOST_TEST(voters_with("++xs") == "124");
  BOOST_TEST(voters_with("+++s") == "123");
  BOOST_TEST(voters_with("++d") == "123");
  BOOST_TEST(voters_with("++dx") == "123");
  BOOST_TEST(voters_with("+++dd", {5, 0}) == "12345");
}

/// 64 ranges start with store 1 as their only voter, and grow to three voters each. The new voters
/// must be spread about evenly over the other four stores.
BOOST_AUTO_TEST_CASE(voters_of_many_ranges_are_spread) {
  std::map<StoreId, int> votes;
  for (std::uint64_t id = 1; id <= 64; ++id) {
    range::Descriptor range;
    range.id = RangeId{id * 0x123456789ABCDEFULL};
    range.replicas = {{StoreId{1}, ReplicaId{1}, Role::kVoter}};
    std::vector<StoreInfo> seen;
    for (std::uint64_t store = 1; store <= 5; ++store) seen.push_back({StoreId{store}, 0});
    const auto change = replica_cnt(range, seen, {3, 0});
    BOOST_REQUIRE(change);
    BOOST_CHECK_EQUAL(change->voters.size(), 3);
    for (const StoreId store : change->voters) ++votes[store];
  }
  for (std::uint64_t store = 2; store <= 5; ++store) {
    BOOST_CHECK_GT(votes[StoreId{store}], 16);
    BOOST_CHECK_LT(votes[StoreId{store}], 48);
  }
}

}  // namespace
}  // namespace skald::balancers::replica_cnt_test
