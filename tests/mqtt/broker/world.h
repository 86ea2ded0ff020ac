// Runs the real brokers of one or more nodes without CAF and sockets. The clients are scripted. The
// ranges are real, but use in-memory storage (tests/sim/nodes/mqtt_node.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "config/base/assert.h"
#include "tests/sim/nodes/mqtt_scripts.h"

namespace skald::broker {

using codec::QoS;
using sim::kMillisecond;
using sim::kSecond;
using sim::MqttConnection;
using sim::MqttSession;

inline constexpr std::uint32_t kHour = 3600;
inline const sim::MqttNodeOptions kThree{.nodes = 3, .voters = 3};
inline const sim::MqttNodeOptions kThreeUnsliced{
    .nodes = 3, .voters = 3, .has_small_slices = false};

struct World {
  /// The seed decides which loop each client connects to.
  explicit World(const sim::MqttNodeOptions& options = {}, std::uint64_t seed = 2,
                 const sim::NetworkOptions& network = {})
      : cluster(options, network, scheduler, trace, Random(1)),
        stage(cluster, scheduler, Random(seed)) {
    // Without initial voters, the caller starts the nodes, which then form a cluster (see
    // sim::Site).
    if (options.voters == 0) return;
    for (const auto& one : cluster.nodes) one->start();
    pass(options.nodes == 1 ? 2 * kSecond : 5 * kSecond);
    for (const auto& one : cluster.nodes) SKALD_ASSERT(one->serves());
  }

  void pass(sim::Micros time) {
    const sim::Micros end = scheduler.now() + time;
    while (scheduler.step(end)) {
    }
  }
  MqttConnection& connect(MqttSession& session) {
    MqttConnection& connection = stage.connect(session);
    pass(100 * kMillisecond);
    return connection;
  }
  /// Sends a CONNECT to node `number` (counted from 1), and does not wait for the answer.
  MqttConnection& begin_to_connect(std::size_t number, MqttSession& session,
                                   const std::optional<sim::MqttWill>& will = {},
                                   std::uint16_t loop = 0) {
    sim::MqttNode& to = *cluster.nodes[number - 1];
    placed.push_back(std::make_unique<MqttConnection>(to, stage.history, scheduler, session));
    placed.back()->connect(loop, session.expiry_s == 0, will);
    return *placed.back();
  }
  /// Like begin_to_connect(), but waits for the CONNACK.
  MqttConnection& connect_to(std::size_t number, MqttSession& session, std::uint16_t loop = 0) {
    MqttConnection& connection = begin_to_connect(number, session, {}, loop);
    pass(500 * kMillisecond);
    SKALD_ASSERT(connection.is_open());
    return connection;
  }
  /// Connects with a transient session.
  MqttConnection& connect(const std::string& client) { return connect(stage.session(client, 0)); }
  /// Breaks the link between two nodes in both directions, or heals it.
  void cut(sim::Machine one, sim::Machine other, bool broken) {
    sim::Network& network = cluster.links.network();
    for (const auto& [from, to] : {std::pair(one, other), std::pair(other, one)}) {
      broken ? network.cut(from, to) : network.heal(from, to);
    }
  }
  /// Breaks or heals all links of a node.
  void cut_off(sim::Machine one, bool broken) {
    for (sim::Machine other = 1; other <= cluster.nodes.size(); ++other) {
      if (other != one) cut(one, other, broken);
    }
  }
  void subscribe(MqttConnection& connection, const std::string& filter, QoS qos) {
    const std::uint32_t operation = connection.subscribe(filter, {.qos = qos});
    pass(100 * kMillisecond);
    SKALD_ASSERT(connection.answer(operation));
  }
  /// Publishes `count` messages at QoS 1, as fast as the broker's window allows, and waits until
  /// all are acked.
  void publish_all(MqttConnection& writer, const std::string& topic, std::size_t count) {
    const std::size_t before = stage.history.acked;
    const sim::Micros end = scheduler.now() + 60 * kSecond;
    for (std::size_t sent = 0; stage.history.acked < before + count;) {
      for (; sent < count && writer.room() > 0; ++sent) writer.publish(topic, QoS::at_least_once);
      pass(kMillisecond);
      SKALD_ASSERT(scheduler.now() < end);
    }
  }
  /// Counts the occurrences of `text` in the recorded history.
  std::size_t count(const std::string& text) const {
    std::size_t n = 0;
    const std::string& all = stage.history.text();
    for (std::size_t at = all.find(text); at != std::string::npos; at = all.find(text, at + 1)) ++n;
    return n;
  }
  std::size_t delivered(const MqttConnection& to) const {
    return count(" deliver c=" + std::to_string(to.number()) + " ");
  }
  /// Returns the numbers of the messages that the client received, in order. Considers only the
  /// history lines that contain the text `with`.
  std::vector<std::uint64_t> messages(const MqttConnection& to,
                                      const std::string& with = "") const {
    const std::string start = " deliver c=" + std::to_string(to.number()) + " m=";
    std::vector<std::uint64_t> numbers;
    std::istringstream lines(stage.history.text());
    for (std::string line; std::getline(lines, line);) {
      const std::size_t at = line.find(start);
      if (at == std::string::npos || !line.contains(with)) continue;
      numbers.push_back(std::stoull(line.substr(at + start.size())));
    }
    return numbers;
  }

  sim::Scheduler scheduler;
  sim::Trace trace{scheduler, false};
  sim::MqttCluster cluster;
  sim::MqttNode& node{*cluster.nodes.front()};
  sim::MqttStage stage;
  std::vector<std::unique_ptr<MqttConnection>> placed;
};

}  // namespace skald::broker
