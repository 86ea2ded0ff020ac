// Scripted cases of direct messages (mqtt/state/inbox/guards.h). The world "receipts"
// (tests/sim/nodes/receipts_world.h) mixes them at random.
#include "mqtt/broker/direct/receipt_calls.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/shop.h"

namespace skald::sim {
namespace {

/// A persistent device that has been sent the message "1".
struct Commanded : Shop {
  using Fate = inbox::Receipt::Outcome;

  explicit Commanded(bool hangs, std::optional<std::uint32_t> maximum_packet_size = {}) {
    session.maximum_packet_size = maximum_packet_size;
    device = &join(0, session, {.filter = "cmd", .hangs = hangs});
    send();
  }
  void send() {
    node.call_broker([this](broker::Broker& broker) {
      broker.receipts().send(name, {"1", "cmd", "1" + std::string(200, ' ')}, 0,
                             [](const auto&) {});
    });
    pass(kSecond);
  }
  /// Absent if the request is refused.
  std::optional<Fate> ask(bool cancels) {
    std::optional<Fate> outcome;
    node.call_broker([&](broker::Broker& broker) {
      broker.receipts().ask({name, "1", cancels}, 0, [&outcome](const auto& answer) {
        if (answer) outcome = answer->receipts.at(0).outcome;
      });
    });
    pass(kSecond);
    return outcome;
  }

  MqttSession& session = new_session(broker::kHour);
  const inbox::Name name{std::string(auth::kDefaultTenant), session.client};
  MqttConnection* device = nullptr;
};

}  // namespace

SKALD_MQTT_CASE(a_message_that_was_sent_cannot_be_cancelled, 352) {
  Commanded shop(true);
  shop.expect_got(*shop.device, 1);
  shop.device->disconnect();
  shop.pass(kSecond);
  shop.expect(!shop.ask(true), "I1", "it was cancelled");
  return shop.violation();
}

SKALD_MQTT_CASE(a_repeated_id_sends_nothing, 353) {
  Commanded shop(false);
  shop.send();
  shop.expect_got(*shop.device, 1, "I2");
  return shop.violation();
}

SKALD_MQTT_CASE(a_dropped_message_is_not_acknowledged, 354) {
  Commanded shop(false, 100);
  shop.expect(shop.ask(false) == Commanded::Fate::too_large, "I1", "a wrong receipt");
  return shop.violation();
}

}  // namespace skald::sim
