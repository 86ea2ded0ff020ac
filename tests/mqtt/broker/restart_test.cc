// QoS 0 for a persistent session passes through the leader of its range. When that node stops in
// order, the message must still arrive, and in its order.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/sessions/leader_changes.h"
#include "tests/mqtt/broker/plain_client.h"

namespace skald::broker::restart_test {
namespace {

/// Sends 100 messages a second, and stops the leader of the reader's range `moment` after one of
/// them. `writes_at`: the index of the writer's node among the others.
void stop_the_leader(const sim::MqttNodeOptions& options, std::size_t writes_at,
                     sim::Micros moment) {
  World world(options);
  sim::MqttNode& leader = world.cluster.node(world.node.leader_of("reader"));
  std::vector<sim::MqttNode*> others = world.cluster.in_use();
  std::erase(others, &leader);
  PlainClient reader(*others[writes_at == 0 ? 1 : 0], {.id = "reader", .expiry_s = kHour});
  PlainClient writer(*others[writes_at], {.id = "writer"});
  reader.subscribe("a");
  world.pass(kSecond);
  std::vector<std::string> sent;
  for (int i = 0; i < 200; ++i) {
    writer.publish("a", sent.emplace_back(std::to_string(i)), QoS::at_most_once);
    world.pass(moment);
    if (i == 10) leader.stop();
    world.pass(10 * kMillisecond - moment);
  }
  world.pass(100 * kMillisecond);
  BOOST_TEST(!leader.is_up());
  BOOST_TEST((reader.payloads == sent), reader.payloads.size()
                                            << " of 200 came, with the writer at " << writes_at
                                            << ", at " << moment);
}

BOOST_AUTO_TEST_SUITE(restart)

BOOST_AUTO_TEST_CASE(no_qos_0_is_lost_while_a_third_node_stops) {
  for (const std::size_t writes_at : {0U, 1U}) {
    for (const sim::Micros moment : {0U, 1000U, 2000U, 9000U})
      stop_the_leader(kThree, writes_at, moment);
  }
}

BOOST_AUTO_TEST_CASE(nor_from_a_node_that_has_no_replica_of_the_range) {
  stop_the_leader({.nodes = 4, .voters = 3}, 2, 0);
}

BOOST_AUTO_TEST_CASE(a_subscriber_stays_until_the_wills_of_a_stop_have_passed_its_window) {
  World world;
  PlainClient watcher(world.node, {.id = "watcher", .window = 1});
  watcher.subscribe("gone");
  watcher.hangs = true;
  codec::Will will;
  will.topic = "gone";
  will.qos = QoS::at_least_once;
  std::deque<PlainClient> devices;
  for (int i = 0; i < 10; ++i)
    devices.emplace_back(world.node, PlainClient::Options{.id = std::to_string(i), .will = will});
  world.pass(kSecond);
  world.node.stop();
  for (int i = 0; i < 15; ++i, watcher.acknowledge()) world.pass(100 * kMillisecond);
  BOOST_TEST(watcher.count("gone") == devices.size());
  BOOST_TEST(watcher.is_closed);
}

struct OneSession {
  bool admits(std::uint64_t term, std::uint64_t publisher, std::uint64_t sequence) {
    inbox::Deliver delivery;
    mqtt::PublicationInfo info;
    info.publisher.epoch.node = NodeId{publisher};
    info.sequence = sequence;
    delivery.publication = mqtt::Publication::make(info, "t", "a", "", "x");
    delivery.leader = {1, term, 1};
    return changes.admits(delivery, newest, 2000);
  }

  LeaderChanges changes;
  LeaderChanges::Leader newest;
};

BOOST_FIXTURE_TEST_CASE(a_former_leader_loses_only_what_its_publisher_has_overtaken, OneSession) {
  BOOST_TEST((admits(5, 1, 10) && changes.size() == 0));
  BOOST_TEST(admits(6, 1, 12));
  BOOST_TEST(!admits(5, 1, 11));
  BOOST_TEST(admits(5, 2, 3));
  BOOST_TEST(!admits(4, 3, 1));
  changes.tick(2000);
  BOOST_TEST((!admits(5, 2, 4) && changes.size() == 0));
}

BOOST_FIXTURE_TEST_CASE(it_loses_everything_when_the_table_is_full, OneSession) {
  admits(5, 0, 1);
  for (std::uint64_t publisher = 1; publisher <= LeaderChanges::kEntriesMax; ++publisher)
    BOOST_REQUIRE(admits(6, publisher, 2));
  BOOST_TEST((!admits(5, 1, 1) && !admits(5, 0, 2) && changes.size() == 0));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::restart_test
