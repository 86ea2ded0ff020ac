// Scripted cases for the wills of clients that return under another client id
// (docs/internals/sessions.md#wills). Guard numbers refer to mqtt/broker/loop/guards.h.
#include <algorithm>

#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace will_cases {

using broker::kHour;
using codec::QoS;

enum class Loss : std::uint8_t { restart, kill, drain };

struct Scene {
  const char* name;
  std::uint32_t nodes;
  Loss loss;
  /// How long before the loss a message must be published, so that the will surely replaces it.
  Micros margin;
};
constexpr Scene kScenes[] = {{"one node restarts", 1, Loss::restart, 0},
                             {"one node is killed", 1, Loss::kill, 0},
                             {"one of three is killed", 3, Loss::kill, 8 * kSecond},
                             {"one of three is drained", 3, Loss::drain, 2 * kSecond}};

/// Devices begin at the last node, and all other clients use the first.
struct Fleet : broker::World {
  explicit Fleet(const Scene& one)
      : World({.nodes = one.nodes, .voters = one.nodes, .clock_skew = 500 * kMillisecond}),
        scene(one) {}

  MqttConnection& device(const std::string& id, const MqttWill& will) {
    MqttConnection& connection = begin_to_connect(scene.nodes, stage.session(id, 0), will);
    pass(500 * kMillisecond);
    return connection;
  }
  MqttWill will_on(const std::string& topic) {
    return {.message = stage.history.new_message(), .topic = topic, .retain = true};
  }
  /// Returns as soon as the client can connect again.
  void lose(const MqttConnection& connection) {
    MqttNode& lost = *cluster.nodes.back();
    if (scene.loss == Loss::restart) lost.stop();
    if (scene.loss == Loss::kill) lost.crash();
    if (scene.loss == Loss::drain) lost.send_clients_away();
    await([&] { return connection.is_closed(); });
    if (scene.nodes > 1) return;
    await([&] { return !lost.is_up(); });
    lost.start();
    await([&] { return lost.serves(); });
  }
  MqttConnection& client(const std::string& id, std::uint32_t expiry_s = 0) {
    MqttConnection& connection = begin_to_connect(1, stage.session(id, expiry_s));
    await([&] { return connection.is_open(); });
    return connection;
  }
  /// Returns the number of the message.
  std::uint64_t retain(MqttConnection& writer, const std::string& topic) {
    const std::size_t before = writer.acked;
    writer.publish(topic, QoS::at_least_once, true);
    await([&] { return writer.acked > before; });
    return stage.history.last_message();
  }
  bool is_retained(std::uint64_t message, const std::string& topic) {
    MqttConnection& reader = client("reader");
    subscribe(reader, topic, QoS::at_least_once);
    pass(kSecond);
    return messages(reader) == std::vector{message};
  }
  void await(auto is_done) {
    for (const Micros end = scheduler.now() + 20 * kSecond; !is_done(); pass(kMillisecond))
      SKALD_ASSERT(scheduler.now() < end);
  }
  Violation fault(const std::string& what) const { return {"I8", scene.name + (": " + what)}; }

  const Scene scene;
};

}  // namespace will_cases

/// The will is still delivered, because the topic may be shared with another device.
SKALD_MQTT_CASE(a_late_will_spares_the_birth_of_a_new_client_id, 852) {
  using namespace will_cases;
  for (const Scene& scene : kScenes) {
    for (const std::string id : {"", "device"}) {
      Fleet fleet(scene);
      MqttConnection& away = fleet.client("watcher", kHour);
      fleet.subscribe(away, "state", QoS::at_least_once);
      away.disconnect();
      const MqttWill will = fleet.will_on("state");
      fleet.lose(fleet.device(id, will));
      const std::uint64_t birth = fleet.retain(fleet.client(id.empty() ? id : "new"), "state");
      fleet.pass(35 * kSecond);
      if (!fleet.is_retained(birth, "state")) return fleet.fault("the device stays offline");
      const MqttConnection& watcher = fleet.client("watcher", kHour);
      fleet.pass(kSecond);
      if (std::ranges::count(fleet.messages(watcher), will.message) != 1)
        return fleet.fault("the will is not delivered once");
    }
  }
  return {};
}

/// One subscriber is on the device's loop, and one on the other.
SKALD_MQTT_CASE(subscribers_get_the_wills_of_a_stop) {
  using namespace will_cases;
  Fleet fleet(kScenes[0]);
  std::vector<MqttConnection*> watchers;
  for (const std::uint16_t loop : {std::uint16_t{0}, std::uint16_t{1}}) {
    MqttSession& session = fleet.stage.session("watcher" + std::to_string(loop), 0);
    watchers.push_back(&fleet.connect_to(1, session, loop));
    fleet.subscribe(*watchers.back(), "state", QoS::at_least_once);
  }
  MqttWill will = fleet.will_on("state");
  will.retain = false;
  fleet.lose(fleet.device("device", will));
  for (const MqttConnection* watcher : watchers) {
    if (fleet.messages(*watcher) != std::vector{will.message})
      return fleet.fault("a subscriber misses the will");
  }
  return {};
}

/// A message from before the end of the connection is no sign of a return. Neither is a later one
/// of a client that has been there all the time.
SKALD_MQTT_CASE(a_late_will_replaces_all_other_messages) {
  using namespace will_cases;
  for (const Scene& scene : kScenes) {
    Fleet fleet(scene);
    fleet.client("older", kHour).disconnect();
    fleet.pass(kSecond);
    const MqttWill first = fleet.will_on("before"), second = fleet.will_on("after");
    fleet.device("first", first);
    const MqttConnection& device = fleet.device("second", second);
    fleet.pass(kSecond);
    fleet.retain(fleet.client("newer"), "before");
    fleet.pass(scene.margin + 10 * kMillisecond);
    fleet.lose(device);
    // After the kill of the only node, the will is out before any client can publish.
    if (scene.nodes > 1 || scene.loss != Loss::kill)
      fleet.retain(fleet.client("older", kHour), "after");
    fleet.pass(35 * kSecond);
    if (!fleet.is_retained(first.message, "before")) return fleet.fault("an earlier message stays");
    if (!fleet.is_retained(second.message, "after")) return fleet.fault("an older client wins");
  }
  return {};
}

/// Slow disks keep the commit of the Detach apart from those of the will.
SKALD_MQTT_CASE(a_client_that_cannot_cancel_its_will_is_sent_away_after_it, 851) {
  using namespace will_cases;
  for (const std::uint32_t nodes : {1U, 3U}) {
    for (const bool retain : {false, true}) {
      Fleet fleet({"a drain", nodes, Loss::drain, 0});
      MqttWill will = fleet.will_on("state");
      will.retain = retain;
      MqttConnection& watcher = fleet.client("watcher", kHour);
      fleet.subscribe(watcher, "state", QoS::at_least_once);
      const MqttConnection& device = fleet.device(retain ? "" : "device", will);
      for (const auto& node : fleet.cluster.nodes) node->disk().slow_down(50 * kMillisecond);
      const Micros began = fleet.scheduler.now();
      // Only the newest connection goes, so the watcher stays even on a single node.
      fleet.cluster.nodes.back()->call_broker([](broker::Broker& one) { one.send_away(1, ""); });
      fleet.await([&] { return device.is_closed(); });
      if (fleet.delivered(watcher) != 1) return fleet.fault("the client can overtake its will");
      if (fleet.scheduler.now() > began + kSecond) return fleet.fault("it waits for a timeout");
    }
  }
  return {};
}

namespace will_cases {

/// Stops a node with a slow disk, and returns how many wills a persistent session gets in the end.
std::size_t wills_of_a_stop(std::size_t devices, std::optional<Micros> disk_stalls_after) {
  Fleet fleet(kScenes[0]);
  MqttConnection& away = fleet.client("watcher", kHour);
  fleet.subscribe(away, "state", QoS::at_least_once);
  away.disconnect();
  for (std::size_t i = 0; i < devices; ++i) {
    const MqttWill will{.message = fleet.stage.history.new_message(), .topic = "state"};
    fleet.begin_to_connect(1, fleet.stage.session(std::to_string(i), 0), will);
  }
  fleet.pass(2 * kSecond);
  fleet.node.disk().slow_down(300 * kMillisecond);
  fleet.node.stop();
  if (disk_stalls_after) {
    fleet.pass(*disk_stalls_after);
    fleet.node.disk().stall(8 * kSecond);
  }
  fleet.await([&] { return !fleet.node.is_up(); });
  fleet.node.disk().slow_down(0);
  fleet.node.start();
  fleet.pass(5 * kSecond);
  const MqttConnection& watcher = fleet.client("watcher", kHour);
  fleet.pass(5 * kSecond);
  return fleet.delivered(watcher);
}

}  // namespace will_cases

/// The stop has too little time for all wills, and an inbox remembers fewer publishers than there
/// are devices. Only a disk that stalls makes the few open wills come again, as after a crash.
SKALD_MQTT_CASE(a_stop_that_cannot_publish_all_wills_doubles_none) {
  constexpr std::size_t kDevices = 800;
  const std::size_t all = will_cases::wills_of_a_stop(kDevices, std::nullopt);
  if (all != kDevices) return {"I8", std::to_string(all) + " wills came"};
  for (const Micros after_ms : {750, 1050}) {
    const std::size_t count = will_cases::wills_of_a_stop(kDevices, after_ms * kMillisecond);
    if (count < kDevices || count > kDevices + 256)
      return {"I8", std::to_string(count) + " wills came after a stall"};
  }
  return {};
}

}  // namespace skald::sim
