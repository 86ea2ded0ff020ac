// Tests whether a starting node founds a cluster, joins one or waits. Each row of the table is one
// situation, as one node sees it.
#include "balancers/range_bootstrap.h"

#include <boost/test/unit_test.hpp>

namespace skald::balancers::range_bootstrap_test {
namespace {

using Action = BootstrapPlan::Action;

constexpr std::uint64_t kSecond = 1'000'000;
const std::vector<std::string> kSeeds = {"n1:1", "n2:1", "n3:1"};

Introduction node(std::uint64_t number, std::uint64_t cluster = 0,
                  std::vector<std::string> seeds = kSeeds) {
  Introduction says;
  says.node = NodeId{number};
  says.name = "node" + std::to_string(number);
  says.endpoint = "n" + std::to_string(number) + ":1";
  says.cluster = ClusterId{cluster};
  says.seeds = std::move(seeds);
  return says;
}

Introduction yielding(std::uint64_t number, std::uint64_t cluster) {
  Introduction says = node(number, cluster);
  says.yields = true;
  return says;
}

Introduction bootstrapping(std::uint64_t number, std::vector<std::string> seeds = kSeeds) {
  Introduction says = node(number, 0, std::move(seeds));
  says.bootstrap = true;
  return says;
}

struct Case {
  const char* name;
  Introduction self;
  std::vector<BootstrapView::Peer> peers;
  std::uint64_t age_s;  ///< seconds since the node started
  Action action;
  std::uint64_t cluster = 0;   ///< the cluster to join
  const char* waits_for = "";  ///< a substring of the reason for waiting
  std::size_t conflicts = 0;
};

BootstrapView::Peer heard(Introduction says, std::uint64_t at_s) {
  return {std::move(says), at_s * kSecond};
}

const std::vector<std::string> kOther = {"n1:1", "n2:1"};
const std::vector<std::string> kOnlyFirst = {"n1:1"};

// In all cases, the current time is 100 s.
const Case kCases[] = {
    {"nobody answers yet",
     node(1),
     {},
     1,
     Action::kWait,
     0,
     "1 of 3 seeds answers; waiting for n2:1, n3:1"},
    {"one is missing",
     node(1),
     {heard(node(2), 99)},
     60,
     Action::kWait,
     0,
     "2 of 3 seeds answer; waiting for n3:1"},
    {"all blank, the first founds",
     node(1),
     {heard(node(2), 99), heard(node(3), 98)},
     1,
     Action::kFound},
    {"all blank, the second waits",
     node(2),
     {heard(node(1), 99), heard(node(3), 98)},
     60,
     Action::kWait,
     0,
     "waiting for n1:1 to found"},
    {"an old answer does not count",
     node(1),
     {heard(node(2), 99), heard(node(3), 95)},
     60,
     Action::kWait,
     0,
     "waiting for n3:1"},
    {"lists differ",
     node(1),
     {heard(node(2), 99), heard(node(3, 0, kOther), 99)},
     60,
     Action::kWait,
     0,
     "different lists",
     1},
    {"a seed has a cluster", node(1), {heard(node(2, 7), 99)}, 1, Action::kJoin, 7},
    {"any node that called has a cluster",
     node(1, 0, kOnlyFirst),
     {heard(node(9, 7), 99)},
     1,
     Action::kJoin,
     7},
    {"the cluster of the first seed",
     node(3),
     {heard(node(2, 8), 99), heard(node(1, 7), 99)},
     1,
     Action::kJoin,
     7},
    {"only itself in the list: time to be called",
     node(1, 0, kOnlyFirst),
     {},
     9,
     Action::kWait,
     0,
     "no cluster has contacted"},
    {"only itself in the list: nobody called", node(1, 0, kOnlyFirst), {}, 10, Action::kFound},
    {"bootstrap: time to be called", bootstrapping(2), {}, 9, Action::kWait, 0, "has contacted"},
    {"bootstrap: nobody called", bootstrapping(2), {heard(node(1), 99)}, 10, Action::kFound},
    {"bootstrap: others leave it to that node",
     node(1),
     {heard(bootstrapping(2), 99), heard(node(3), 99)},
     60,
     Action::kWait,
     0,
     "node2 is to found"},
    {"bootstrap twice",
     bootstrapping(1),
     {heard(bootstrapping(2), 99)},
     60,
     Action::kWait,
     0,
     "two nodes",
     1},
    {"without seeds", node(1, 0, {}), {heard(node(2, 0, {}), 99)}, 60, Action::kWait, 0, "contact"},
    {"settled", node(1, 7), {heard(node(2), 99)}, 1, Action::kStay, 7},
    {"settled, beside another cluster",
     node(1, 7),
     {heard(node(2, 8), 99)},
     1,
     Action::kStay,
     7,
     "",
     1},
    {"founded alone and empty: joins",
     yielding(2, 8),
     {heard(node(1, 7), 99)},
     1,
     Action::kJoin,
     7},
    {"three that were alone: the first goes on",
     yielding(1, 7),
     {heard(yielding(2, 8), 99), heard(yielding(3, 9), 99)},
     1,
     Action::kFound},
    {"three that were alone: the others wait",
     yielding(2, 8),
     {heard(yielding(1, 7), 99), heard(yielding(3, 9), 99)},
     1,
     Action::kWait,
     0,
     "to found"},
    {"one with data among empty ones",
     node(3, 9),
     {heard(yielding(1, 7), 99), heard(yielding(2, 8), 99)},
     1,
     Action::kStay,
     9},
};

BOOST_AUTO_TEST_CASE(who_founds_and_who_joins) {
  for (const Case& one : kCases) {
    BootstrapView view;
    view.self = one.self;
    view.now_us = 100 * kSecond;
    view.started_us = view.now_us - one.age_s * kSecond;
    view.peers = one.peers;
    const BootstrapPlan plan = range_bootstrap(view);
    BOOST_TEST_CONTEXT(one.name << ": " << plan.waits_for) {
      BOOST_CHECK(plan.action == one.action);
      BOOST_CHECK(plan.cluster == ClusterId{one.cluster});
      BOOST_CHECK(plan.waits_for.contains(one.waits_for));
      BOOST_CHECK_EQUAL(plan.waits_for.empty(), one.action != Action::kWait);
      BOOST_CHECK_EQUAL(plan.conflicts.size(), one.conflicts);
    }
  }
}

BOOST_AUTO_TEST_CASE(without_a_cluster_section_a_node_founds_at_once) {
  BootstrapView view;
  view.self = node(1, 0, {});
  view.clustered = false;
  BOOST_CHECK(range_bootstrap(view).action == Action::kFound);
  view.self.cluster = ClusterId{7};
  view.self.yields = true;
  BOOST_CHECK(range_bootstrap(view).action == Action::kStay);
}

/// Among new nodes with the same seed list, at most one founds a cluster, whichever peers each has
/// heard from.
BOOST_AUTO_TEST_CASE(at_most_one_founds) {
  for (unsigned knows = 0; knows < 64; ++knows) {
    unsigned founders = 0;
    for (std::uint64_t self = 1; self <= 3; ++self) {
      BootstrapView view;
      view.self = node(self);
      view.now_us = 100 * kSecond;
      for (std::uint64_t peer = 1, bit = (self - 1) * 2; peer <= 3; ++peer) {
        if (peer == self) continue;
        if ((knows >> bit++ & 1) != 0) view.peers.push_back(heard(node(peer), 99));
      }
      founders += range_bootstrap(view).action == Action::kFound ? 1 : 0;
    }
    BOOST_CHECK_LE(founders, 1);
  }
}

}  // namespace
}  // namespace skald::balancers::range_bootstrap_test
