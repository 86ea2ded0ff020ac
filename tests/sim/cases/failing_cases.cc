// Scripted cases of promises that Skald does not keep yet. Each is expected to
// fail; one that passes moves to the other cases.
#include <string>

#include "tests/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {

using codec::QoS;

Violation messages_of_a_worker_that_hangs_outlive_its_node() {
  constexpr std::size_t kMessages = 200;
  broker::World world(broker::kThree);
  MqttConnection& hangs = world.connect_to(1, world.stage.session("hangs", 0));
  MqttConnection& works = world.connect_to(2, world.stage.session("works", 0));
  for (MqttConnection* one : {&hangs, &works})
    world.subscribe(*one, "$share/g/a", QoS::at_least_once);
  hangs.set_reading(false);
  world.publish_all(world.connect_to(1, world.stage.session("w", 0)), "a", kMessages);
  world.node.crash();
  world.pass(15 * kSecond);
  const std::size_t done = world.delivered(works);
  return done >= kMessages ? Violation{}
                           : Violation{"I1", std::to_string(kMessages - done) + " jobs are lost"};
}

}  // namespace skald::sim
