// Takes the PUBLISH packets of all connections, also those of the node's own clients. It checks the
// topic, the right and the rates. A message that nobody stores needs no room, so it goes straight
// to its receivers; any other becomes a Publish for Ingress.
//
// A part of the loop's broker.
#pragma once

#include <string>

#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/direct/direct_messages.h"
#include "mqtt/broker/monitoring/traffic.h"
#include "mqtt/broker/publishing/ingress.h"

namespace skald::broker {

class ClientPublishes {
 public:
  /// The parts that this class uses; they must outlive it.
  struct Parts {
    Connections& connections;
    Traffic& traffic;
    TenantLimits& limits;
    DirectMessages& direct;
    OpenPublishes& open;
    NodeDeliveries& nodes;
    Publishes& publishes;
    const HeldPublishes& held;
    Ingress& ingress;
  };

  ClientPublishes(LoopState& loop, const Parts& parts) : loop_(loop), parts_(parts) {}

  /// Dispatches and acknowledges the publication that the connection's session has just received.
  void receive(Connection& from, mqtt::PublicationView& publication);

 private:
  bool passes_checks(Connection& from, mqtt::PublicationView& publication);
  bool admits_delay(Connection& from, mqtt::PublicationView& publication);
  bool pass_on(Connection& from, mqtt::PublicationView& publication);
  bool submit(Connection& from, const mqtt::PublicationView& publication,
              const dispatch::MatchEntry* match);
  RefusalRef spend_of_user(Connection& from, const Publish& publish, std::uint64_t per_second);
  Publish begin(Connection& from, const mqtt::PublicationView& publication);
  bool refuse(Connection& from, const mqtt::PublicationView& publication,
              const PublishOutcome& outcome);
  bool refuse(Connection& from, const mqtt::PublicationView& publication, codec::ReasonCode reason,
              const char* why);
  bool deny(Connection& from, const mqtt::PublicationView& publication, std::string_view topic,
            const char* why);

  LoopState& loop_;
  const Parts parts_;
  std::string properties_;  // buffer for the current publish, if the broker adds properties
};

}  // namespace skald::broker
