// Scripted cases of things that expire (docs/internals/sessions.md, "Messages that expire").
#include <string>

#include "mqtt/node/stores/inbox_replica.h"
#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/queue_checks.h"

namespace skald::sim {
namespace {

/// A world with one persistent subscriber, and a publisher on node 1.
struct Pantry : broker::World {
  explicit Pantry(const MqttNodeOptions& options, const std::string& filter = "a")
      : World(options) {
    subscribe(first, filter, codec::QoS::at_least_once);
  }

  void leave() {
    first.disconnect();
    pass(100 * kMillisecond);
  }
  void put(std::optional<std::uint32_t> expiry_s = {}) {
    writer.publish("a", codec::QoS::at_least_once, false, false, expiry_s);
    pass(50 * kMillisecond);
  }
  /// Returns when a message has expired, most of a second before its sweep.
  void put_and_let_expire() {
    pass(kSecond - scheduler.now() % kSecond + 20 * kMillisecond);
    put(1);
    pass(kSecond);
  }
  /// Checks how many messages each node has for sessions and queues.
  Violation holds(std::uint64_t wanted) {
    pass(500 * kMillisecond);  // followers hear of a commit with the next heartbeat
    for (const auto& one : cluster.nodes) {
      std::uint64_t held = 0;
      for (range::Range* range : one->ranges(StoreKind::inbox)) {
        const inbox::StateMachine& machine = stores::inbox_of(*range);
        for (const auto& [tenant, usage] : machine.usages()) held += usage.messages;
        for (const auto& [tenant, usage] : machine.queues().usages()) held += usage.messages;
      }
      if (held != wanted)
        return {"P9", std::to_string(held) + " messages are held, not " + std::to_string(wanted)};
    }
    const std::string miscount = miscount_of_queues(cluster);
    return miscount.empty() ? Violation{} : Violation{"queues", miscount};
  }
  /// Lets the subscriber return, and checks how many messages it gets.
  Violation returns_to(std::size_t wanted, const char* checker) {
    const std::size_t got = delivered(connect_to(1, session));
    if (got == wanted) return {};
    return {checker, "got " + std::to_string(got) + ", not " + std::to_string(wanted)};
  }

  MqttSession& session = stage.session("reader", broker::kHour);
  MqttConnection& first = connect_to(1, session);
  MqttConnection& writer = connect_to(1, stage.session("writer", 0));
};

/// Messages expire between lasting ones, while each node in turn is down.
Violation expire_during_a_crash(const std::string& filter) {
  for (const std::size_t dead : {0U, 1U, 2U}) {
    Pantry world(broker::kThree, filter);
    world.leave();
    for (const std::uint32_t expiry_s : {2U, 12U, 2U}) {
      world.put();
      world.put(expiry_s);
      world.put(broker::kHour);
    }
    if (Violation found = world.holds(9); !found.none()) return found;
    world.cluster.nodes[dead]->crash();
    world.pass(5 * kSecond);
    world.cluster.nodes[dead]->start();
    world.pass(10 * kSecond);
    if (Violation found = world.holds(6); !found.none()) return found;
    if (Violation found = world.returns_to(6, "I1"); !found.none()) return found;
  }
  return {};
}

/// All clocks are set while the nodes run, and again while they are down.
Violation restart_with_set_clocks(std::int64_t running_ms, std::int64_t down_ms) {
  for (const MqttNodeOptions& options : {MqttNodeOptions{}, broker::kThree}) {
    Pantry world(options);
    for (const auto& one : world.cluster.nodes) one->step_clock(running_ms);
    world.leave();
    world.put(broker::kHour);
    world.put(60);  // expires while the nodes are down
    for (const std::int64_t by_ms : {down_ms, std::int64_t{0}}) {
      for (const auto& one : world.cluster.nodes) one->crash();
      world.pass(30 * kSecond);
      for (const auto& one : world.cluster.nodes) {
        one->step_clock(by_ms);
        one->start();
      }
      world.pass(8 * kSecond);
    }
    if (Violation found = world.returns_to(1, "I1"); !found.none()) return found;
  }
  return {};
}

/// At level 4, a connection has no mark, so only hidden messages expire while it lasts.
MqttNodeOptions without_marks() {
  MqttNodeOptions options = broker::kThree;
  options.config.node.founding_level = 4;
  return options;
}

constexpr std::int64_t kTwoDaysMs = 2 * 86'400'000;

}  // namespace

SKALD_MQTT_CASE(expired_messages_leave_an_offline_session, 355) {
  return expire_during_a_crash("a");
}

SKALD_MQTT_CASE(expired_messages_leave_a_group, 348) { return expire_during_a_crash("$share/g/a"); }

/// Guard 356: the client still holds the packet id.
SKALD_MQTT_CASE(an_expired_message_that_was_sent_comes_again, 356) {
  Pantry world(broker::kThree);
  world.first.set_hanging(true);
  world.put(1);
  world.first.abort();
  world.pass(3 * kSecond);
  return world.returns_to(1, "I1");
}

/// Guard 357: the queue is full before the sweep.
SKALD_MQTT_CASE(an_expired_message_makes_room_behind_a_live_one, 357) {
  MqttNodeOptions options;
  options.config.mqtt.max_queued_messages = 2;
  Pantry world(options);
  world.leave();
  world.put();
  world.put_and_let_expire();
  world.put();
  return world.returns_to(2, "P9");
}

/// Guard 358: the client returns before the sweep. The range drops the expired message, although
/// the client's window never reaches it.
SKALD_MQTT_CASE(a_returning_client_does_not_wait_for_its_expired_messages, 358) {
  Pantry world(without_marks());
  world.leave();
  world.put();
  world.put_and_let_expire();
  world.session.receive_maximum = 1;
  world.begin_to_connect(1, world.session).set_hanging(true);
  world.pass(2 * kSecond);
  return world.holds(1);
}

/// Guard 359: the client returns, gets a later message, and leaves again before the sweep.
SKALD_MQTT_CASE(a_hidden_message_does_not_follow_a_later_one, 359) {
  Pantry world(without_marks());
  world.leave();
  world.put_and_let_expire();
  world.put();
  MqttConnection& second = world.begin_to_connect(1, world.session);
  world.pass(300 * kMillisecond);
  if (world.delivered(second) != 1) return {"I1", "the later message has not come alone"};
  second.disconnect();
  world.pass(2 * kSecond);
  return world.returns_to(0, "I3");
}

SKALD_MQTT_CASE(a_claim_that_has_expired_leaves_when_it_returns, 349) {
  Pantry world(broker::kThree, "$share/g/a");
  world.first.set_hanging(true);
  world.put(1);
  world.pass(3 * kSecond);
  world.put();
  if (Violation found = world.holds(2); !found.none()) return found;
  world.first.abort();
  world.pass(2 * kSecond);
  return world.holds(1);
}

SKALD_MQTT_CASE(a_restart_after_the_clock_was_set_expires_nothing, 491) {
  return restart_with_set_clocks(kTwoDaysMs, 0);
}

SKALD_MQTT_CASE(a_clock_that_was_behind_expires_nothing_when_it_is_right_again, 492) {
  return restart_with_set_clocks(-kTwoDaysMs, kTwoDaysMs);
}

}  // namespace skald::sim
