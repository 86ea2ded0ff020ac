// Tests that a tenant's total limits hold across a cluster whose nodes exchange usage reports.
#include <algorithm>
#include <array>
#include <boost/test/unit_test.hpp>
#include <memory>
#include <numeric>

#include "config/base/random.h"
#include "mqtt/access/tenant/usage.h"

namespace skald::tenant::cluster_test {
namespace {

using config::TenantKey;
using config::TenantSettings;

constexpr TenantKey kConnections = TenantKey::total_connections;
constexpr TenantKey kSessions = TenantKey::total_persistent_sessions;
constexpr TenantKey kRate = TenantKey::total_inbound_bytes_per_second;

/// Nodes with the same limits for the tenant "red".
struct Cluster {
  explicit Cluster(std::size_t count, TenantKey total, std::int64_t limit) {
    TenantSettings settings;
    settings.set(total, limit);
    for (std::size_t i = 0; i < count; ++i) {
      nodes.push_back(std::make_unique<Usage>());
      nodes.back()->set_limits("red", settings);
    }
  }
  Usage& operator[](std::size_t index) { return *nodes[index]; }
  static NodeId id(std::size_t index) { return NodeId{index + 1}; }

  /// Delivers each node's usage report to the others. Returns how many nodes had a change to
  /// report.
  std::size_t exchange(std::uint64_t now_ms = 0) {
    std::size_t told = 0;
    for (std::size_t from = 0; from < nodes.size(); ++from) {
      const auto news = nodes[from]->news(now_ms);
      if (!news) continue;
      ++told;
      for (std::size_t to = 0; to < nodes.size(); ++to) {
        if (to != from) nodes[to]->heard(id(from), *news);
      }
    }
    return told;
  }
  bool all_refuse(TenantKey total) {
    return std::ranges::none_of(nodes, [total](auto& one) { return one->take("red", total); });
  }

  std::vector<std::unique_ptr<Usage>> nodes;
};

BOOST_AUTO_TEST_CASE(connections_of_all_nodes_count) {
  Cluster cluster(3, kConnections, 6);
  // Each node reports once even without any usage, to replace its report from before a restart.
  BOOST_TEST(cluster.exchange() == 3U);
  BOOST_TEST(cluster.exchange() == 0U);
  for (const std::size_t at : {0, 0, 0, 1, 1, 2}) BOOST_TEST(cluster[at].take("red", kConnections));
  BOOST_TEST(cluster.exchange() == 3U);
  BOOST_TEST(cluster.all_refuse(kConnections));
  BOOST_TEST(cluster.exchange() == 0U);  // a refused connection changes no usage
  BOOST_TEST(cluster[0].limited(9).at(0).used == 3U);
  BOOST_TEST(cluster[0].limited(9).at(0).used_by_all == 6U);
  BOOST_TEST(cluster[0].take("blue", kConnections));
  BOOST_TEST(cluster.exchange() == 0U);  // "blue" has no limit, so its usage is not reported
  cluster[0].give_back("red", kConnections);
  cluster.exchange();
  BOOST_TEST(cluster[2].take("red", kConnections));
  cluster.exchange();
  BOOST_TEST(cluster.all_refuse(kConnections));
  cluster[1].heard(Cluster::id(0), {});  // node 0 has died, so its usage is cleared
  BOOST_TEST(cluster[1].take("red", kConnections));
  BOOST_TEST(cluster[1].take("red", kConnections));
  BOOST_TEST(!cluster[1].take("red", kConnections));
  cluster[1].leave();
  BOOST_TEST(cluster.exchange() == 1U);
  for (int i = 0; i < 2; ++i) BOOST_TEST(cluster[2].take("red", kConnections));
  BOOST_TEST(!cluster[2].take("red", kConnections));
}

BOOST_AUTO_TEST_CASE(a_limit_that_comes_later_counts_what_was_told_before) {
  Cluster cluster(2, kConnections, 2);
  cluster[1].clear_limits();
  BOOST_TEST(cluster[0].take("red", kConnections));
  cluster.exchange();
  TenantSettings settings;
  settings.set(kConnections, 2);
  cluster[1].set_limits("red", settings);
  BOOST_TEST(cluster[1].take("red", kConnections));
  BOOST_TEST(!cluster[1].take("red", kConnections));
}

/// Gossip keeps the last whole report and the last changes, and may skip any earlier ones.
BOOST_AUTO_TEST_CASE(among_many_tenants_only_changes_are_told_and_any_may_be_missed) {
  constexpr std::size_t kTenants = 3000, kRounds = 1000;
  TenantSettings settings;
  settings.set(kConnections, 1);
  Usage own, other;
  for (std::size_t i = 0; i < kTenants; ++i) {
    for (Usage* node : {&own, &other}) node->set_limits(std::to_string(i), settings);
    own.take(std::to_string(i), kConnections);
  }
  Random random(1);
  std::size_t told = 0;
  for (std::size_t round = 0; round < kRounds; ++round) {
    const std::string name = std::to_string(random.below(50));
    if (!own.take(name, kConnections)) own.give_back(name, kConnections);
    const UseNews news = *own.news(0);
    told += news.size();
    if (!news.is_whole && random.one_in(2)) continue;
    const NodeUse use = *decode_node_use(encode(news));
    news.is_whole ? other.heard(NodeId{1}, use) : other.heard_changes(NodeId{1}, use);
    for (int i = 0; i < 60; ++i)
      BOOST_REQUIRE(other.exhausted(std::to_string(i), kConnections) ==
                    own.exhausted(std::to_string(i), kConnections));
  }
  BOOST_TEST(told < kRounds * kTenants / 20);
}

BOOST_AUTO_TEST_CASE(the_order_in_which_nodes_are_heard_does_not_matter) {
  constexpr std::size_t kNodes = 4;
  std::array<std::size_t, kNodes> order{};
  std::iota(order.begin(), order.end(), 0);
  do {
    Cluster cluster(kNodes, kConnections, 20);
    std::vector<NodeUse> told;
    for (std::size_t i = 0; i < kNodes; ++i) {
      for (std::size_t n = 0; n <= i; ++n) BOOST_TEST(cluster[i].take("red", kConnections));
      told.push_back(*cluster[i].news(0));
    }
    Usage& other = cluster[0];
    for (const std::size_t from : order) {
      if (from != 0) other.heard(Cluster::id(from), told[from]);
      // A repeated report changes nothing.
      if (from != 0) other.heard(Cluster::id(from), told[from]);
    }
    BOOST_TEST(other.limited(1).at(0).used_by_all == 10U);
  } while (std::next_permutation(order.begin(), order.end()));
}

/// Checks the bound in docs/guides/tenants.md. Nodes admit clients independently between two usage
/// reports, so the cluster may overshoot a limit. With three nodes, the overshoot is at most the
/// amount that two of them admit in that interval.
BOOST_AUTO_TEST_CASE(only_what_is_admitted_unheard_comes_on_top) {
  constexpr std::uint64_t kLimit = 50;
  Random random(3);
  std::uint64_t most = 0;
  for (int run = 0; run < 200; ++run) {
    Cluster cluster(3, kConnections, kLimit);
    std::array<std::uint64_t, 3> used{};
    const auto sum = [&used] {
      return std::accumulate(used.begin(), used.end(), std::uint64_t{0});
    };
    for (int turn = 0; turn < 50; ++turn) {
      cluster.exchange();
      const std::uint64_t before = sum();
      std::array<std::uint64_t, 3> admitted{};
      for (std::uint64_t steps = random.below(40); steps > 0; --steps) {
        const std::size_t at = random.below(3);
        if (random.below(3) != 0) {
          if (!cluster[at].take("red", kConnections)) continue;
          ++admitted[at];
          ++used[at];
        } else if (used[at] > 0) {
          cluster[at].give_back("red", kConnections);
          --used[at];
        }
      }
      const std::uint64_t all = std::accumulate(admitted.begin(), admitted.end(), std::uint64_t{0});
      const std::uint64_t others = all - *std::max_element(admitted.begin(), admitted.end());
      BOOST_TEST(sum() <= std::max(before, kLimit + others));
      most = std::max(most, sum());
    }
  }
  BOOST_TEST(most > kLimit);  // the limit is indeed exceeded sometimes
}

BOOST_AUTO_TEST_CASE(what_is_stored_counts_once_however_many_replicas_there_are) {
  // There are two ranges, both led by node 0. Nodes 0 and 1 have replicas of both, and node 2 has a
  // replica of only one.
  Cluster cluster(3, kSessions, 10);
  cluster[2].set_has_all(false);
  for (const std::size_t at : {0, 1, 2}) cluster[at].stored("red", kSessions, 4);
  for (const std::size_t at : {0, 1}) cluster[at].stored("red", kSessions, 5);
  cluster[0].led("red", kSessions, 9);
  cluster.exchange();
  for (const std::size_t at : {0, 1, 2}) {
    BOOST_TEST(cluster[at].limited(1).at(0).used_by_all == 9U);
    BOOST_TEST(cluster[at].reserve("red", kSessions));
    BOOST_TEST(!cluster[at].reserve("red", kSessions));
    cluster[at].release("red", kSessions);
  }
  // The leader changes, and a session ends.
  cluster[0].led("red", kSessions, -9);
  cluster[1].led("red", kSessions, 9);
  for (const std::size_t at : {0, 1}) cluster[at].stored("red", kSessions, -1);
  cluster[1].led("red", kSessions, -1);
  BOOST_TEST(cluster[0].reserve("red", kSessions, 2));  // node 0's replica shows the end at once
  BOOST_TEST(!cluster[2].reserve("red", kSessions, 2));
  cluster.exchange();
  BOOST_TEST(cluster[2].reserve("red", kSessions, 2));
  BOOST_TEST(!cluster[2].reserve("red", kSessions, 1));
}

/// Offers `wanted[i]` bytes per second to node i, in pieces of 100. Returns the rate that each node
/// admits after the first three seconds.
std::vector<std::uint64_t> let_through(Cluster& cluster, const std::vector<std::uint64_t>& wanted) {
  constexpr std::uint64_t kSeconds = 20;
  constexpr std::uint64_t kTickMs = 10;
  constexpr std::uint64_t kPiece = 100;
  std::vector<std::uint64_t> passed(wanted.size());
  std::vector<std::uint64_t> offered(wanted.size());
  for (std::uint64_t now = 0; now < (3 + kSeconds) * 1000; now += kTickMs) {
    if (now % 200 == 0) cluster.exchange(100'000 + now);
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      for (offered[i] += wanted[i] * kTickMs; offered[i] >= kPiece * 1000;
           offered[i] -= kPiece * 1000) {
        const bool passes = cluster[i].spend("red", kRate, kPiece, 100'000 + now);
        if (passes && now >= 3000) passed[i] += kPiece;
      }
    }
  }
  for (std::uint64_t& one : passed) one /= kSeconds;
  return passed;
}

BOOST_AUTO_TEST_CASE(a_rate_is_shared_by_what_nodes_ask_for) {
  const struct {
    std::vector<std::uint64_t> wanted, expected;
  } cases[] = {
      {{90'000, 0, 0}, {64'000, 0, 0}},  // one node may use the whole rate
      {{90'000, 90'000, 90'000}, {21'333, 21'333, 21'333}},
      {{90'000, 90'000, 0}, {32'000, 32'000, 0}},
      {{90'000, 10'000, 0}, {54'000, 10'000, 0}},
      {{90'000, 50'000, 10'000}, {27'000, 27'000, 10'000}},
      {{20'000, 20'000, 20'000}, {20'000, 20'000, 20'000}},  // the sum is below the limit
      {{90'000, 90'000, 90'000, 90'000, 0}, {16'000, 16'000, 16'000, 16'000, 0}},
  };
  for (const auto& [wanted, expected] : cases) {
    Cluster cluster(wanted.size(), kRate, 64'000);
    const std::vector<std::uint64_t> passed = let_through(cluster, wanted);
    for (std::size_t i = 0; i < wanted.size(); ++i) {
      BOOST_TEST_CONTEXT("node " << i << " of " << wanted.size() << " wants " << wanted[i]) {
        BOOST_TEST(passed[i] + 1300 >= expected[i]);
        BOOST_TEST(passed[i] <= expected[i] + 1300);
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(a_small_rate_shares_fractions) {
  Cluster cluster(3, TenantKey::total_connect_per_second, 2);
  std::uint64_t passed = 0;
  for (std::uint64_t now = 0; now < 33'000; now += 10) {
    if (now % 200 == 0) cluster.exchange(100'000 + now);
    for (const std::size_t at : {0, 1, 2}) {
      const bool passes =
          cluster[at].spend("red", TenantKey::total_connect_per_second, 1, 100'000 + now);
      if (passes && now >= 3000) ++passed;
    }
  }
  BOOST_TEST(passed >= 57U);
  BOOST_TEST(passed <= 63U);
}

BOOST_AUTO_TEST_CASE(an_idle_node_tells_nothing) {
  Cluster cluster(2, kRate, 64'000);
  std::uint64_t now = 1'000'000;
  cluster.exchange(now);
  const auto told_in = [&](std::uint64_t seconds, std::uint64_t bytes_a_second) {
    std::size_t told = 0;
    for (const std::uint64_t end = now + seconds * 1000; now < end; now += 200) {
      cluster[0].spend("red", kRate, bytes_a_second / 5, now);
      told += cluster.exchange(now);
    }
    return told;
  };
  BOOST_TEST(told_in(60, 0) == 0U);
  BOOST_TEST(told_in(60, 400) == 0U);  // a change below 1 % of the limit is not reported
  const std::size_t told = told_in(60, 30'000);
  BOOST_TEST(told >= 1U);
  BOOST_TEST(told <= 3U);
  BOOST_TEST(cluster[1].limited(1).at(0).used_by_all == 30'000U);
  BOOST_TEST(told_in(60, 0) <= 2U);  // the traffic has stopped
  BOOST_TEST(cluster[1].limited(1).at(0).used_by_all == 0U);
}

}  // namespace
}  // namespace skald::tenant::cluster_test
