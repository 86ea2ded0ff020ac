// Scripted cases for broker faults that random simulations rarely detect. A case that names a guard
// fails if that safety check is switched off (mqtt/broker/loop/guards.h,
// mqtt/state/queue/guards.h).
#include <algorithm>
#include <set>
#include <string>

#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

using broker::kHour;
using broker::World;
using codec::QoS;

bool came_as_retained(const MqttConnection& reader, const std::string& topic) {
  const auto& topics = reader.retained_topics;
  return std::find(topics.begin(), topics.end(), topic) != topics.end();
}

}  // namespace

/// Guard 204: a second publish arrives while the retained publish before it is still being stored.
/// It must not overtake that publish.
SKALD_MQTT_CASE(a_publish_waits_for_the_retained_publish_before_it, 204) {
  World world;
  MqttConnection& reader = world.connect("r");
  world.subscribe(reader, "t", QoS::at_least_once);
  MqttConnection& writer = world.connect("w");
  for (int i = 0; i < 10; ++i) {
    writer.publish("t", QoS::at_least_once, true);
    writer.publish("t", QoS::at_least_once, false);
    world.pass(500 * kMillisecond);
  }
  const auto got = world.messages(reader);
  if (got.size() == 20 && std::ranges::is_sorted(got)) return {};
  return {"I3", "a publish has overtaken the retained one before it"};
}

/// Guard 211: a client sends a retained PUBLISH, immediately followed by a SUBSCRIBE to the same
/// topic. It must get the message as a retained message.
SKALD_MQTT_CASE(a_subscribe_waits_for_the_retained_publish_before_it, 211) {
  World world;
  MqttConnection& client = world.connect(world.stage.session("c", 0));
  for (int i = 0; i < 20; ++i) {
    const std::string topic = "t" + std::to_string(i);
    client.publish(topic, QoS::at_least_once, true);
    client.subscribe(topic, {.qos = QoS::at_least_once});
    world.pass(500 * kMillisecond);
    if (!came_as_retained(client, topic)) return {"I4", topic + " did not come as retained"};
  }
  return {};
}

/// Guard 212: a client subscribes while a retained publish on the topic is being stored. It must
/// get the message, either live or as a retained message.
SKALD_MQTT_CASE(a_new_subscription_gets_a_message_live_or_as_retained, 212) {
  for (const std::uint32_t expiry_s : {0U, kHour}) {
    World world;
    MqttConnection& writer = world.connect(world.stage.session("w", 0));
    for (int i = 0; i < 100; ++i) {
      const std::string topic = "t" + std::to_string(i);
      MqttConnection& reader =
          world.connect(world.stage.session("r" + std::to_string(i), expiry_s));
      writer.publish(topic, QoS::at_least_once, true);
      world.pass(static_cast<Micros>(i) * 60);
      reader.subscribe(topic, {.qos = QoS::at_least_once});
      world.pass(300 * kMillisecond);
      const std::size_t times = world.delivered(reader);
      if (times != 1) return {"I4", topic + " came " + std::to_string(times) + " times"};
    }
  }
  return {};
}

/// Guard 213: the connection is lost while retained messages are being sent. The client must get
/// the rest after it reconnects.
SKALD_MQTT_CASE(a_session_that_returns_gets_the_rest_of_its_retained_messages, 213) {
  constexpr std::size_t kRetained = 1000;
  World world;
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  for (std::size_t i = 0; i < kRetained; ++i) {
    writer.publish("kept/" + std::to_string(i), QoS::at_least_once, true);
    if (i % 50 == 0) world.pass(50 * kMillisecond);
  }
  world.pass(kSecond);
  MqttSession& session = world.stage.session("r", kHour);
  MqttConnection& first = world.connect(session);
  first.subscribe("kept/#", {.qos = QoS::at_least_once});
  for (int i = 0; i < 10'000 && first.retained_topics.empty(); ++i) world.pass(100);
  first.abort();
  world.pass(100 * kMillisecond);
  const MqttConnection& second = world.connect(session);
  world.pass(20 * kSecond);
  std::set<std::string> topics(first.retained_topics.begin(), first.retained_topics.end());
  topics.insert(second.retained_topics.begin(), second.retained_topics.end());
  if (topics.size() == kRetained) return {};
  return {"I4", std::to_string(topics.size()) + " of " + std::to_string(kRetained) + " came"};
}

/// Guard 321: a member of a shared group stops reading, and then leaves with unacknowledged
/// messages. Another member must get them.
SKALD_MQTT_CASE(what_a_member_has_not_finished_goes_to_another, 321) {
  World world;
  MqttConnection& leaver = world.connect(world.stage.session("leaver", 0));
  MqttConnection& stayer = world.connect(world.stage.session("stayer", 0));
  for (MqttConnection* member : {&leaver, &stayer}) {
    world.subscribe(*member, "$share/g/a", QoS::at_least_once);
  }
  leaver.set_reading(false);
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  for (int i = 0; i < 10; ++i) writer.publish("a", QoS::at_least_once);
  world.pass(100 * kMillisecond);
  leaver.abort();
  world.pass(kSecond);
  const std::size_t count = world.delivered(stayer);
  return count == 10 ? Violation{} : Violation{"I9", std::to_string(count) + " of 10 came"};
}

/// One offline member of a shared group has a full inbox. The group must still lose no message.
SKALD_MQTT_CASE(a_full_inbox_of_a_member_costs_its_group_nothing) {
  MqttNodeOptions options;
  options.config.mqtt.max_queued_messages = 3;
  World world(options);
  MqttSession& full = world.stage.session("full", kHour);
  MqttSession& free = world.stage.session("free", kHour);
  for (MqttSession* member : {&full, &free}) {
    MqttConnection& connection = world.connect(*member);
    world.subscribe(connection, "$share/g/a", QoS::at_least_once);
    if (member == &full) world.subscribe(connection, "own", QoS::at_least_once);
    connection.disconnect();
  }
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  for (int i = 0; i < 3; ++i) writer.publish("own", QoS::at_least_once);
  for (int i = 0; i < 3; ++i) writer.publish("a", QoS::at_least_once);
  world.pass(kSecond);
  const std::size_t count = world.delivered(world.connect(free));
  return count == 3 ? Violation{} : Violation{"I9", std::to_string(count) + " of 3 came"};
}

/// Guard 218: an expired session's routes must be removed. Otherwise PUBACK would report success
/// instead of "No matching subscribers".
SKALD_MQTT_CASE(no_route_of_an_ended_session_is_left, 218) {
  World world;
  MqttConnection& reader = world.connect(world.stage.session("r", 1));
  world.subscribe(reader, "a", QoS::at_least_once);
  reader.disconnect();
  world.pass(10 * kSecond);
  world.connect(world.stage.session("w", 0)).publish("a", QoS::at_least_once);
  world.pass(kSecond);
  const bool nobody = world.count(" rc=16\n") == 1;  // no matching subscribers
  return nobody ? Violation{} : Violation{"I7", "a subscription outlives its session"};
}

/// Guard 220: a session reads its queued messages from another node, which dies during the read.
/// The read must be retried.
SKALD_MQTT_CASE(a_read_of_a_queue_that_failed_is_tried_again, 220) {
  constexpr std::size_t kMessages = 900;
  for (Micros moment = 0; moment < 12 * kMillisecond; moment += kMillisecond) {
    World world({.nodes = 3, .voters = 3});
    MqttSession& session = world.stage.session("r" + std::to_string(moment), kHour);
    session.receive_maximum = 1;
    MqttConnection& before = world.connect_to(1, session);
    world.subscribe(before, "a", QoS::at_least_once);
    before.disconnect();
    world.pass(kSecond);
    MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
    for (std::size_t i = 0; i < kMessages; ++i) writer.publish("a", QoS::at_least_once);
    world.pass(5 * kSecond);
    const std::size_t leader = world.node.leader_of(session.client).value;
    MqttConnection& reader = world.connect_to(leader % 3 + 1, session);
    world.pass(moment);
    if (world.delivered(reader) == kMessages) return {"script", "all was read before"};
    MqttNode& dies = *world.cluster.nodes[leader - 1];
    dies.crash();
    dies.start();
    world.pass(20 * kSecond);
    const std::size_t count = world.delivered(reader);
    if (count < kMessages) return {"liveness", std::to_string(count) + " of 900 came"};
  }
  return {};
}

/// Guard 221: after the node has crashed, the client reuses the packet id of a completed QoS 2
/// publish. The new message must not count as a duplicate.
SKALD_MQTT_CASE(a_packet_id_is_free_after_pubcomp, 221) {
  World world;
  MqttSession& reading = world.stage.session("r", kHour);
  MqttConnection& reader = world.connect(reading);
  world.subscribe(reader, "a", QoS::at_least_once);
  MqttSession& session = world.stage.session("w", kHour);
  world.connect(session).publish("a", QoS::exactly_once);
  world.pass(5 * kSecond);  // time for the reader's ack to be committed to its inbox
  world.node.crash();
  world.node.start();
  world.pass(5 * kSecond);
  const MqttConnection& again = world.connect(reading);
  session.last_packet_id = 0;
  world.connect(session).publish("a", QoS::exactly_once);
  world.pass(kSecond);
  const std::size_t count = world.delivered(again);
  return count == 1 ? Violation{} : Violation{"I1", "the second message was taken for the first"};
}

/// Guard 224: a subscriber stops reading, which blocks the publisher. The publisher must resume
/// when the subscriber reads again.
SKALD_MQTT_CASE(publishers_go_on_when_their_receiver_reads, 224) {
  MqttNodeOptions options;
  options.socket_bytes = 1000;
  options.config.mqtt.write_buffer_low = 2000;
  options.config.mqtt.write_buffer_high = 64'000;
  options.config.mqtt.publisher_credit = 4000;
  options.config.mqtt.slow_receiver_timeout_ms = 60'000;
  World world(options);
  const std::string topic(500, 't');
  MqttConnection& reader = world.connect(world.stage.session("r", 0));
  world.subscribe(reader, topic, QoS::at_most_once);
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  reader.set_reading(false);
  for (int i = 0; i < 300; ++i) {
    writer.publish(topic, QoS::at_most_once);
    world.pass(5 * kMillisecond);
  }
  reader.set_reading(true);
  world.pass(5 * kSecond);
  const std::size_t count = world.delivered(reader);
  return count == 300 ? Violation{} : Violation{"liveness", std::to_string(count) + " of 300"};
}

/// Guard 225: messages that a client has acknowledged must not be resent after it reconnects.
SKALD_MQTT_CASE(what_a_client_has_finished_does_not_come_again, 225) {
  World world;
  MqttSession& session = world.stage.session("r", kHour);
  MqttConnection& before = world.connect(session);
  world.subscribe(before, "a", QoS::at_least_once);
  MqttConnection& writer = world.connect(world.stage.session("w", 0));
  for (int i = 0; i < 50; ++i) writer.publish("a", QoS::at_least_once);
  world.pass(5 * kSecond);
  before.disconnect();
  world.pass(kSecond);
  const MqttConnection& after = world.connect(session);
  world.pass(kSecond);
  const std::size_t count = world.delivered(after);
  return count == 0 ? Violation{} : Violation{"I2", std::to_string(count) + " came again"};
}

/// Guard 226: two clients on the same event loop subscribe to the same filter, and so share one
/// route. The second client's SUBACK must also wait until that route is in effect.
SKALD_MQTT_CASE(a_second_subscriber_waits_for_the_route_too, 226) {
  World world({.loops = 1, .nodes = 3, .voters = 3});
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  MqttConnection& first = world.connect_to(2, world.stage.session("first", 0));
  MqttConnection& second = world.connect_to(2, world.stage.session("second", 0));
  for (std::size_t i = 1; i <= 30; ++i) {
    const std::string topic = "t" + std::to_string(i);
    first.subscribe(topic, {.qos = QoS::at_least_once});
    const std::uint32_t operation = second.subscribe(topic, {.qos = QoS::at_least_once});
    for (int n = 0; n < 100'000 && !second.answer(operation); ++n) world.pass(10);
    writer.publish(topic, QoS::at_least_once);
    world.pass(kSecond);
    if (world.delivered(second) != i) return {"I1", topic + " was missed"};
  }
  return {};
}

}  // namespace skald::sim
