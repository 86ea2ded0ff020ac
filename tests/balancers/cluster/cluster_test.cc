// Tests the Cluster core of one node with scripted peers. Whole clusters are tested in
// tests/sim/cases/operator_cases.cc.
#include "balancers/cluster/cluster.h"

#include <boost/test/unit_test.hpp>

#include "balancers/cluster/margin.h"
#include "kv/host/store_id.h"

namespace skald::cluster::cluster_test {
namespace {

Introduction member(std::uint64_t number) {
  Introduction says;
  says.node = NodeId{number};
  says.name = says.endpoint = "n" + std::to_string(number);
  says.cluster = ClusterId{7};
  says.level = kLevelNow;
  says.supported_level = kLevelNow;
  return says;
}

struct Fixture : Environment {
  Fixture() {
    cluster.tick();
    cluster.decide(balancers::range_bootstrap(*cluster.take_ready().bootstrap));
  }
  virtual ~Fixture() = default;

  std::uint64_t now_us() const override { return now; }
  std::uint64_t wall_us() const override { return now; }
  std::uint64_t silent_us(NodeId) const override { return 0; }
  std::string refusal() const override { return {}; }
  bool is_refused_as_removed() const override { return false; }
  std::uint32_t level() const override { return kLevelNow; }

  std::uint64_t now = 1;
  config::Options options;
  Cluster cluster{Start{member(1)}, options, *this};
};

BOOST_FIXTURE_TEST_CASE(a_voter_without_data_is_no_part_of_the_margin, Fixture) {
  range::Descriptor range;
  range.id = RangeId{1};
  std::set<NodeId> all;
  for (const std::uint64_t number : {1, 2, 3}) {
    all.insert(NodeId{number});
    range.replicas.push_back({store_of(NodeId{number}), ReplicaId{number}});
  }
  landscape::StoreAnnouncement says;
  says.replicas = {{range}};
  for (const StoreKind store : kStoreKinds) cluster.landscapes().announce(store, says, {});
  BOOST_TEST(margin_of(cluster.landscapes(), all) == 1);
  says.replicas.clear();
  says.empty = {range.id};
  cluster.landscapes().announce(StoreKind::inbox, says, {});
  BOOST_TEST(margin_of(cluster.landscapes(), all) == 0);
}

/// Introductions must be repeated. Otherwise a peer that missed the first one would ignore this
/// node's gossip for ever.
BOOST_FIXTURE_TEST_CASE(a_node_goes_on_introducing_itself_to_members, Fixture) {
  cluster.settle();
  cluster.on_peer(NodeId{2}, true);
  cluster.hear(member(2));
  for (int i = 0; i < 3; ++i, now += timing::kIntroduceUs) {
    cluster.tick();
    BOOST_CHECK(cluster.take_ready().introduction == member(1));
  }
}

BOOST_FIXTURE_TEST_CASE(others_hear_of_the_cluster_only_when_it_is_stored, Fixture) {
  cluster.on_peer(NodeId{2}, true);
  cluster.tick();
  BOOST_TEST(!cluster.take_ready().introduction->cluster);
}

BOOST_FIXTURE_TEST_CASE(a_node_of_another_cluster_removes_nobody_and_is_logged_once, Fixture) {
  Introduction stranger = member(2);
  stranger.cluster = ClusterId{8};
  stranger.removed.push_back({NodeId{1}, "n1", "n1"});
  std::size_t errors = 0;
  for (const char* name : {"n2", "n2"}) {
    stranger.seeds.emplace_back(name);
    cluster.hear(stranger);
    cluster.tick();
    cluster.decide(balancers::range_bootstrap(*cluster.take_ready().bootstrap));
    const Ready ready = cluster.take_ready();
    BOOST_TEST(ready.news.empty());
    errors += ready.notices.size();
  }
  BOOST_TEST(errors == 1U);
  BOOST_TEST(!cluster.drain(NodeId{2}, 1).ok());
}

}  // namespace
}  // namespace skald::cluster::cluster_test
