#include "mqtt/broker/dispatch/to_nodes.h"

#include <boost/test/unit_test.hpp>
#include <map>
#include <vector>

#include "config/base/random.h"

namespace skald::dispatch::to_nodes_test {
namespace {

BOOST_AUTO_TEST_SUITE(to_nodes)

BOOST_AUTO_TEST_CASE(each_run_can_be_read_alone_and_each_node_gets_its_own_in_order) {
  const std::vector<dist::NodeReceiver> all{{{NodeId{1}, EpochNumber{1}}},
                                            {{NodeId{2}, EpochNumber{1}}, true},
                                            {{NodeId{3}, EpochNumber{1}}}};
  const std::string packet(500, 'x');
  mqtt::PublicationView publication;
  publication.frame = packet;
  publication.topic = publication.frame.substr(4, 1);
  publication.payload = publication.frame.substr(5);
  Random random(1);
  ToNodes pending;
  std::map<NodeId, std::vector<std::uint64_t>> sent, got;
  std::span<const dist::NodeReceiver> nodes(all);
  for (int burst = 0; burst < 20; ++burst) {
    for (int i = 0; i < 200; ++i) {
      if (random.one_in(30)) nodes = std::span(all).subspan(random.below(2), 1 + random.below(2));
      ++publication.info.sequence;
      pending.add(nodes, publication, 0);
      for (const auto& to : nodes) sent[to.epoch.node].push_back(publication.info.sequence);
    }
    BOOST_TEST(pending.runs().size() < 50U);
    for (const ToNodes::Run& run : pending.runs()) {
      BOOST_TEST(pending.items(run).size() <= 16U << 10);
      wire::ItemReader reader(pending.items(run));
      wire::DeliveryItemView item;
      for (std::uint32_t i = 0; i < run.count; ++i) {
        BOOST_REQUIRE(reader.next(item));
        got[run.to.node].push_back(item.publication.info.sequence);
      }
      BOOST_TEST((!reader.next(item) && reader.ok()));
    }
    pending.clear();
  }
  BOOST_TEST((got == sent));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dispatch::to_nodes_test
