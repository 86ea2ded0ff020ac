// Scripted cases for the guards of mqtt/state/presence_guards.h that random seeds rarely reach.
#include <string>

#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

constexpr const char* kEvents = "$SYS/brokers/+/clients/#";

MqttNodeOptions three_with_events() {
  MqttNodeOptions options = broker::kThree;
  config::TenantSettings settings;
  settings.set(config::TenantKey::presence, static_cast<std::int64_t>(config::Presence::events));
  options.config.tenants = {{std::string(auth::kDefaultTenant), settings}};
  return options;
}

/// Makes six devices reconnect to `node` repeatedly for `duration`, and leaves them connected.
/// Returns the number of presence events that this should cause.
std::size_t reconnect(broker::World& world, std::size_t node, Micros duration) {
  std::vector<MqttConnection*> devices(6);
  std::size_t connections = 0;
  for (Micros passed = 0; passed < duration; passed += 5 * kMillisecond) {
    for (std::size_t i = 0; i < devices.size(); ++i) {
      if (devices[i] != nullptr && !devices[i]->is_open()) continue;
      devices[i] =
          &world.begin_to_connect(node, world.stage.session("w9-device-" + std::to_string(i), 0));
      ++connections;
    }
    world.pass(5 * kMillisecond);
  }
  return 2 * connections - devices.size();
}

Violation expect_events(broker::World& world, std::size_t owed) {
  world.pass(10 * kSecond);
  const std::size_t came = world.count(" presence c=");
  if (came == owed) return {};
  return {"I14", std::to_string(came) + " events of " + std::to_string(owed)};
}

}  // namespace

/// The node that leads an inbox range loses its serve lease, and then its liveness epoch. Devices
/// keep reconnecting meanwhile, and none of their presence events may be lost.
SKALD_MQTT_CASE(events_outlast_the_epoch_of_their_leader) {
  for (const std::size_t number : {1U, 2U, 3U}) {
    broker::World world(three_with_events());
    MqttNode& node = *world.cluster.nodes[number - 1];
    node.on_begin_anew = [] {};
    const std::size_t other = number % 3 + 1;
    MqttConnection& watcher = world.connect_to(other, world.stage.session("w", broker::kHour));
    world.subscribe(watcher, kEvents, codec::QoS::at_least_once);
    node.break_data(StoreKind::dist, 6 * kSecond);
    watcher.subscribe("another", {});
    const Violation found = expect_events(world, reconnect(world, other, 10 * kSecond));
    if (!found.none()) return found;
  }
  return {};
}

/// Guard 603: a range's leader cannot deliver a presence event to the watcher's inbox, and then
/// dies. The watcher must still get the event.
SKALD_MQTT_CASE(an_event_on_its_way_outlives_its_leader, 603) {
  for (const char* name : {"w", "x", "y", "z"}) {
    for (const Machine step : {0U, 1U}) {
      broker::World world(three_with_events());
      const auto home = static_cast<Machine>(world.node.leader_of(name).value);
      const Machine dies = (home + step) % 3 + 1;
      const Machine third = 6 - home - dies;
      MqttConnection& watcher = world.connect_to(third, world.stage.session(name, broker::kHour));
      world.subscribe(watcher, kEvents, codec::QoS::at_least_once);
      world.cut(home, dies, true);
      const std::size_t owed = reconnect(world, third, 400 * kMillisecond);
      world.cluster.nodes[dies - 1]->crash();
      if (Violation found = expect_events(world, owed); !found.none()) return found;
    }
  }
  return {};
}

/// Guard 608: the node that publishes a presence event is cut off from the dist range's leader, and
/// so misses the watcher's subscription. It must hold the event until its routes are current.
SKALD_MQTT_CASE(an_event_waits_for_the_routes_of_its_node, 608) {
  for (const Machine third : {1U, 2U, 3U}) {
    broker::World world(three_with_events());
    MqttConnection& watcher = world.connect_to(third, world.stage.session("w", broker::kHour));
    world.cut(third % 3 + 1, (third + 1) % 3 + 1, true);
    const std::uint32_t operation = watcher.subscribe(kEvents, {.qos = codec::QoS::at_least_once});
    for (int i = 0; i < 500 && !watcher.answer(operation); ++i) world.pass(10 * kMillisecond);
    const std::size_t owed = reconnect(world, third, 500 * kMillisecond);
    world.cut(third % 3 + 1, (third + 1) % 3 + 1, false);
    if (Violation found = expect_events(world, owed); !found.none()) return found;
  }
  return {};
}

}  // namespace skald::sim
