// Scripted cases of tries, pauses, ack timeouts and delayed messages (mqtt/state/queue/guards.h).
// The world "workers" (tests/sim/nodes/workers_world.h) mixes them at random.
#include <vector>

#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/shop.h"

namespace skald::sim {

/// Guard 343: each worker gets all jobs, does one and leaves.
SKALD_MQTT_CASE(a_job_that_was_only_in_flight_is_charged_no_try, 343) {
  Shop shop;
  shop.declare(kGroup, {.max_deliveries = 1});
  shop.publish_all(shop.client(0), "a", 20);
  for (int i = 0; i < 20; ++i) {
    MqttSession& session = shop.new_session();
    std::vector<std::uint16_t> ids;
    session.takes = [&ids](const session::testing::Message& message) {
      ids.push_back(message.packet_id);
      return true;
    };
    MqttConnection& worker = shop.join(0, session, {});
    shop.pass(100 * kMillisecond);
    if (ids.empty()) return {"I9", "jobs were dropped untried"};
    worker.puback(ids.front());
    worker.disconnect();
    shop.pass(100 * kMillisecond);
  }
  shop.expect(shop.only_queue().header().counters.settled == 20, "I9", "not all were done");
  return shop.verdict();
}

/// Guards 344, 345: a worker rejects the first job of an ordered queue once. That job must wait,
/// and so must the next of its topic. Another topic passes.
SKALD_MQTT_CASE(a_rejected_job_pauses_with_its_topic, 344, 345) {
  Shop shop(broker::kThree);
  shop.declare(kGroup, {.ordered = true, .prefetch = 1});
  MqttConnection& writer = shop.client(2);
  shop.publish_all(writer, "a/one", 2);
  shop.publish_all(writer, "a/other", 1);
  MqttSession& session = shop.new_session();
  std::uint16_t first = 0;
  session.takes = [&first](const session::testing::Message& message) {
    return first == 0 && (first = message.packet_id) != 0;
  };
  MqttConnection& worker = shop.join(1, session, {.filter = "$queue/g"});
  shop.await([&first] { return first != 0; });
  worker.puback(first, codec::ReasonCode::unspecified_error);
  shop.pass(900 * kMillisecond);
  shop.expect(shop.messages(worker) == std::vector<std::uint64_t>{1, 3}, "I3", "no pause");
  shop.pass(kSecond);
  shop.expect(shop.messages(worker) == std::vector<std::uint64_t>{1, 3, 1, 2}, "I3", "no retry");
  return shop.verdict();
}

/// Guard 346: a worker withholds an ack. Only its oldest job is charged.
SKALD_MQTT_CASE(a_worker_that_withholds_an_ack_is_closed, 346) {
  Shop shop(broker::kThree);
  shop.declare(kGroup, {.max_deliveries = 1, .ack_timeout_s = 5});
  const MqttConnection& hangs = shop.join(1, {.hangs = true});
  shop.publish_all(shop.client(2), "a", 3);
  shop.pass(4 * kSecond);
  shop.expect(hangs.is_open(), "liveness", "closed too early");
  shop.pass(4 * kSecond);
  shop.expect(hangs.is_closed(), "liveness", "the job is held for good");
  const MqttConnection& works = shop.join(0);
  shop.pass(kSecond);
  shop.expect(shop.messages(works) == std::vector<std::uint64_t>{2, 3}, "I9", "wrong jobs");
  return shop.verdict();
}

/// Guard 347: the leader of the delayed messages dies while it publishes one. The message is in
/// the inbox for only about 2 ms before its queue knows that, so the steps must be smaller.
SKALD_MQTT_CASE(a_delayed_message_that_two_leaders_publish_comes_once, 347) {
  for (Micros moment = 0; moment < 20 * kMillisecond; moment += kMillisecond / 2) {
    Shop shop(broker::kThree);
    const NodeId leader = shop.node.leader_of(queue::inbox_of(queue::kDelayedId));
    const std::size_t other = leader.value % 3 + 1;
    MqttSession& session = shop.new_session(broker::kHour);
    MqttConnection& reader = shop.connect_to(other, session);
    shop.subscribe(reader, "d", codec::QoS::exactly_once);
    reader.disconnect();
    MqttConnection& writer = shop.connect_to(leader.value, shop.new_session());
    shop.subscribe(writer, "d", codec::QoS::at_most_once);
    writer.publish("$delayed/1/d", codec::QoS::exactly_once);
    shop.await([&] { return shop.delivered(writer) > 0; });
    shop.pass(moment);
    shop.cluster.node(leader).crash();
    shop.pass(6 * kSecond);
    const MqttConnection& again = shop.connect_to(other, session);
    shop.expect_got(again, 1, shop.delivered(again) > 1 ? "I2" : "I9");
    if (!shop.violation().none()) return shop.violation();
  }
  return {};
}

}  // namespace skald::sim
