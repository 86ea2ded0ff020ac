// Rules about room whose bounds depend on when nodes report. Under virtual time they are exact.
#include <boost/test/unit_test.hpp>
#include <list>

#include "tests/mqtt/broker/plain_client.h"

namespace skald::broker::room_test {
namespace {

struct Small : World {
  Small(std::uint32_t nodes, std::uint64_t memory, bool has_small_slices = true)
      : World({.nodes = nodes, .voters = nodes, .has_small_slices = has_small_slices}) {
    for (const auto& one : cluster.nodes) one->capacity.memory = memory;
    pass(kSecond);
  }

  /// Clients go to all nodes and loops in turn.
  PlainClient& client(PlainClient::Options options = {}) {
    const std::size_t number = clients.size(), nodes = cluster.nodes.size();
    if (options.id.empty()) options.id = "client" + std::to_string(number);
    options.loop = static_cast<std::uint16_t>(number / nodes);
    clients.emplace_back(*cluster.nodes[number % nodes], options);
    pass(100 * kMillisecond);
    return clients.back();
  }
  std::uint64_t held() const { return node.charges()["default"].memory; }
  /// The most memory that the tenant holds within `time`.
  std::uint64_t peak(sim::Micros time) {
    std::uint64_t most = 0;
    for (const sim::Micros end = scheduler.now() + time; scheduler.now() < end; pass(kMillisecond))
      most = std::max(most, held());
    return most;
  }
  static std::size_t taken(const PlainClient& writer) {
    return std::ranges::count_if(
        writer.acks, [](const codec::Ack& one) { return !codec::is_error(one.reason); });
  }
  void fill_with_retained() {
    PlainClient& writer = client();
    for (const std::size_t bytes : {7000, 300, 1}) {  // of the topic, which stays in memory
      for (int i = 0; i < 60; ++i)
        writer.publish("r/" + std::to_string(i) + std::string(bytes, 'x'), "x", QoS::at_least_once,
                       true);
    }
    pass(15 * kSecond);
    BOOST_REQUIRE(writer.acks.size() == 180 && codec::is_error(writer.acks.back().reason));
  }

  std::list<PlainClient> clients;
};

BOOST_AUTO_TEST_SUITE(room)

/// One loop may fill the share while each other one has its part of it in flight.
BOOST_AUTO_TEST_CASE(a_burst_of_delayed_messages_counts_while_it_is_in_flight) {
  constexpr std::uint64_t kBudget = 256 << 10;
  for (const std::uint32_t nodes : {1, 3}) {
    for (const QoS qos : {QoS::at_most_once, QoS::at_least_once}) {
      Small world(nodes, kBudget);
      for (int i = 0; i < 30; ++i) world.client();
      for (PlainClient& writer : world.clients) {
        for (int i = 0; i < 1000; ++i) writer.publish("$delayed/600/a", "x", qos);
      }
      BOOST_TEST(world.peak(5 * kSecond) <= 2 * tenant::room_of(0, kBudget));
      BOOST_TEST(world.held() > kBudget / 4);
    }
  }
}

BOOST_AUTO_TEST_CASE(delayed_messages_that_are_refused_when_due_need_no_more_room_and_arrive) {
  constexpr std::uint64_t kBudget = 256 << 10;
  constexpr int kDevices = 10;
  for (const std::uint32_t nodes : {1, 3}) {
    Small world(nodes, kBudget, /*has_small_slices=*/false);
    for (int i = 0; i < kDevices; ++i)
      world.client({"away" + std::to_string(i), kHour}).subscribe("a");
    world.pass(kSecond);
    for (PlainClient& one : world.clients) one.close();
    PlainClient& writer = world.client();
    for (int i = 0; i < 2000; ++i) writer.publish("$delayed/10/a", "x");
    BOOST_TEST(world.peak(20 * kSecond) <= kBudget);
    const std::size_t taken = Small::taken(writer);
    BOOST_TEST(taken * kDevices * tenant::kSessionMessage.memory > kBudget);
    std::vector<const PlainClient*> devices;
    for (int i = 0; i < kDevices; ++i)
      devices.push_back(&world.client({"away" + std::to_string(i), kHour}));
    world.pass(60 * kSecond);
    for (const PlainClient* one : devices) BOOST_TEST(one->topics.size() == taken);
  }
}

BOOST_AUTO_TEST_CASE(a_full_tenant_closes_mqtt_3_only_for_what_it_must_acknowledge) {
  Small world(1, 1 << 20);
  PlainClient& device = world.client({.id = "", .version = codec::Version::v311});
  device.subscribe("status");
  world.fill_with_retained();
  const std::uint64_t before = world.held();
  device.publish("status", std::string(100, 'x'), QoS::at_most_once, true);
  world.pass(kSecond);
  BOOST_TEST((!device.is_closed && device.topics.size() == 1 && world.held() == before));
  device.publish("status", std::string(100, 'x'), QoS::at_least_once, true);
  world.pass(kSecond);
  BOOST_TEST((device.is_closed && device.topics.size() == 1 && device.acks.empty()));
}

BOOST_AUTO_TEST_CASE(the_envelope_is_admitted_with_its_message) {
  constexpr std::uint64_t kDisk = 8 << 20;
  for (const QoS qos : {QoS::at_most_once, QoS::at_least_once}) {
    Small world(1, 1 << 30);
    world.node.capacity.disk = kDisk;
    world.pass(kSecond);
    PlainClient& writer = world.client({std::string(60'000, 'i')});
    for (int i = 0; i < 1000; ++i) writer.publish("$delayed/600/a", "x", qos);
    world.pass(20 * kSecond);
    const std::uint64_t stored = world.node.charges()["default"].disk;
    BOOST_TEST((stored > 60'000 && stored < kDisk), stored);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::room_test
