// Scripted cases of promises that Skald does not keep yet. Each is expected to
// fail; one that passes moves to the other cases.
#include <string>

#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/site.h"

namespace skald::sim {
namespace {

using codec::QoS;

/// Publishes as fast as the broker's window allows, until all are acked.
void publish_all(broker::World& world, MqttConnection& writer, std::size_t count) {
  const std::size_t before = world.stage.history.acked;
  const Micros end = world.scheduler.now() + 60 * kSecond;
  for (std::size_t sent = 0; world.stage.history.acked < before + count;) {
    for (; sent < count && writer.room() > 0; ++sent) writer.publish("a", QoS::at_least_once);
    world.pass(kMillisecond);
    SKALD_ASSERT(world.scheduler.now() < end);
  }
}

/// Messages that a reader on this node misses, of a publisher on node 1.
std::size_t missed_by_a_slow_reader(std::size_t node) {
  constexpr std::size_t kMessages = 3000;
  MqttNodeOptions options = broker::kThree;
  options.config.mqtt.max_queued_messages = 1000;
  options.config.mqtt.max_queued_bytes = 100'000;
  options.config.mqtt.publisher_credit = 4096;
  broker::World world(options);
  MqttConnection& reader = world.connect_to(node, world.stage.session("r", 0));
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  world.subscribe(reader, "a", QoS::at_least_once);
  reader.set_reading(false);
  world.scheduler.after(3 * kSecond, [&reader] { reader.set_reading(true); });
  publish_all(world, writer, kMessages);
  world.pass(10 * kSecond);
  return kMessages - world.delivered(reader);
}

}  // namespace

Violation a_slow_reader_on_another_node_holds_its_publisher() {
  SKALD_ASSERT(missed_by_a_slow_reader(1) == 0);
  const std::size_t missed = missed_by_a_slow_reader(2);
  return missed == 0 ? Violation{} : Violation{"P8", std::to_string(missed) + " messages are lost"};
}

Violation nodes_are_replaced_one_by_one_as_soon_as_they_are_ready() {
  Site site(3);
  for (const std::size_t number : {1U, 2U})
    site.by.await_ready(site.by.replace(site[number], false));
  return site.in_balance();
}

Violation one_slow_disk_delays_no_client_of_another_node() {
  Site site(3);
  site[3].disk().slow_down(300 * kMillisecond);
  MqttConnection& client = site.connect_to(1, site.stage.session("c", 0));
  site.pass(10 * kSecond);
  const std::uint32_t operation = client.subscribe("a", {});
  site.pass(100 * kMillisecond);
  return client.answer(operation) ? Violation{} : Violation{"P8", "SUBACK takes more than 100 ms"};
}

Violation messages_of_a_worker_that_hangs_outlive_its_node() {
  constexpr std::size_t kMessages = 200;
  broker::World world(broker::kThree);
  MqttConnection& hangs = world.connect_to(1, world.stage.session("hangs", 0));
  MqttConnection& works = world.connect_to(2, world.stage.session("works", 0));
  for (MqttConnection* one : {&hangs, &works})
    world.subscribe(*one, "$share/g/a", QoS::at_least_once);
  hangs.set_reading(false);
  publish_all(world, world.connect_to(1, world.stage.session("w", 0)), kMessages);
  world.node.crash();
  world.pass(15 * kSecond);
  const std::size_t done = world.delivered(works);
  return done >= kMessages ? Violation{}
                           : Violation{"I1", std::to_string(kMessages - done) + " jobs are lost"};
}

}  // namespace skald::sim
