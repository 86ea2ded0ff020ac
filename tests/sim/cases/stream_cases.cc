// Scripted cases of the readers of streams (mqtt/state/stream/guards.h). The world "streams"
// (tests/sim/nodes/streams_world.h) mixes them at random.
#include <vector>

#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/shop.h"

namespace skald::sim {
namespace {

/// Three nodes with a stream that has five messages, and a persistent reader.
struct Replay : Shop {
  Replay(bool hangs, std::uint16_t window) : Shop(broker::kThree) {
    add_stream({.name = "past", .filter = "a/#"});
    publish_all(writer, "a/1", 5);
    reader = &join(1, session,
                   {.filter = "$replay/past/earliest/a/1", .window = window, .hangs = hangs});
    pass(200 * kMillisecond);
  }
  MqttConnection& move() {
    reader->disconnect();
    return connect_to(number(2), session);
  }

  MqttConnection& writer = client(0);
  MqttSession& session = new_session(broker::kHour);
  MqttConnection* reader = nullptr;
};

}  // namespace

SKALD_MQTT_CASE(a_reader_gets_again_what_it_has_not_acknowledged, 860) {
  Replay shop(true, 100);
  shop.expect_got(*shop.reader, 5);
  shop.expect_got(shop.move(), 5);
  return shop.violation();
}

/// Guard 861: it leaves before its position is due to be committed.
SKALD_MQTT_CASE(a_reader_that_leaves_goes_on_at_another_node, 861) {
  Replay shop(false, 100);
  shop.expect_got(*shop.reader, 5);
  const MqttConnection& again = shop.move();
  shop.publish_all(shop.writer, "a/1", 1);
  shop.pass(kSecond);
  shop.expect(shop.messages(again) == std::vector<std::uint64_t>{6}, "I2", "not just the new one");
  return shop.violation();
}

/// Guard 862: the reader drops its buffer while a fetch waits at the end of the log.
SKALD_MQTT_CASE(a_stalled_reader_misses_nothing, 862) {
  Replay shop(true, 2);
  shop.pass(3 * kSecond);
  shop.publish_all(shop.writer, "a/1", 1);
  shop.pass(200 * kMillisecond);
  shop.reader->set_hanging(false);
  shop.pass(kSecond);
  shop.expect(shop.messages(*shop.reader) == std::vector<std::uint64_t>{1, 2, 3, 4, 5, 6}, "I9",
              "messages are missing");
  return shop.violation();
}

SKALD_MQTT_CASE(a_reader_at_the_end_gets_new_messages_at_once, 863) {
  Replay shop(false, 100);
  shop.publish_all(shop.writer, "a/1", 1);
  shop.pass(50 * kMillisecond);
  shop.expect_got(*shop.reader, 6, "liveness");
  return shop.violation();
}

}  // namespace skald::sim
