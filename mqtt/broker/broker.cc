#include "mqtt/broker/broker.h"

namespace skald::broker {

Broker::Broker(const Node& node, std::uint16_t loop, mqtt::TimeMs now_ms)
    : parts_(node, loop, now_ms) {}

void Broker::add(Connection& connection) {
  parts_.idle_mode.end();
  parts_.connections.add(connection);
  if (parts_.tenant_limits.shares_connections()) parts_.connections.limit_unplaced();
  parts_.connections.wheel().add(connection, loop_.now_ms + options().mqtt.connect_timeout_ms);
  ++loop_.stats.totals().connections;
  if (parts_.evacuation.stopped_ms())
    connection.close(codec::ReasonCode::server_shutting_down, session::End::shutting_down);
}

void Broker::announce(std::string_view tenant, std::string_view topic, std::string_view payload) {
  const mqtt::PublicationRef message = mqtt::Publication::make(
      {.publisher = {}, .stamp_ms = loop_.now_ms, .qos = codec::QoS::at_least_once}, tenant, topic,
      {}, payload);
  parts_.ingress.submit({.publication = mqtt::PublicationView::of(message),
                         .origin = Origin::presence,
                         .completion = [](const PublishOutcome&) {}},
                        nullptr);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

void Broker::on_credit(const dispatch::Credit& credit) {
  credit.publisher == NodeDeliveries::kChannels ? parts_.nodes.on_credit(credit)
                                                : loop_.hear(credit);
}

}  // namespace skald::broker
