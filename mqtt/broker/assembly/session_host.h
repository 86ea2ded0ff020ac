// Carries out what a connection asks of its loop: it begins and ends the session in all parts, in
// the right order, and passes its packets to them.
//
// Owned by the broker. It has no state of its own.
#pragma once

#include "mqtt/broker/assembly/broker_parts.h"
#include "mqtt/broker/assembly/loop_rules.h"
#include "mqtt/broker/connections/connection_host.h"

namespace skald::broker {

class SessionHost final : public ConnectionHost {
 public:
  SessionHost(BrokerParts& all, LoopRules& rules)
      : ConnectionHost({all.loop, all.connections, all.lease, all.drain}),
        parts_(all),
        rules_(rules) {}

  void new_burst() override {
    loop_.dispatch.new_burst();
    rules_.take_records();
  }
  bool takes_connect() const override { return !parts_.attachments.admission().is_full(); }
  codec::ReasonCode enter_tenant(Connection& connection) override;
  void review(Connection& connection) override { rules_.review(connection); }
  void attach_session(Connection& connection) override { parts_.attachments.attach(connection); }
  void accept_session(Connection& connection, const inbox::SessionState* state) override;
  void publish(Connection& from, mqtt::PublicationView& publication) override;
  void subscribe(Connection& from) override;
  void burst_done(Connection& from) override;
  void progressed(Connection& connection) override;
  bool delays_goodbye(const Connection& connection) const override;
  void await_detach(Connection& connection) override { parts_.departures.await_detach(connection); }
  void forget_detach(const Connection& connection) override {
    parts_.departures.forget(connection.session_id);
  }
  void disconnected_late(const Connection& connection, bool is_clean) override {
    parts_.departures.disconnected_late(connection, is_clean);
  }
  void session_over(Connection& connection) override;

 private:
  BrokerParts& parts_;
  LoopState& loop_ = parts_.loop;
  LoopRules& rules_;
};

}  // namespace skald::broker
