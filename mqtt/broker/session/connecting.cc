// Handles a session from CONNECT to CONNACK: checks what the client requests, and determines the
// limits that apply to it.
#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/broker/session/persistent.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/session/session_write.h"

namespace skald::session {

using codec::ReasonCode;
using codec::Version;

Session::Step Session::on_connect(codec::Connect connect) {
  version_ = connect.version;
  bridge_ = connect.bridge;
  clean_start_ = connect.clean_start;
  expiry_was_zero_ = connect.session_expiry_s == 0;
  keep_alive_s_ = connect.keep_alive_s;
  request_problem_information_ = connect.request_problem_information;
  maximum_packet_size_ = connect.maximum_packet_size;
  const Limits& limits = *limits_;
  state_ = State::connecting;
  connect_ = std::make_unique<codec::Connect>(std::move(connect));
  // MQTT 3.1.1 allows an empty client id only with clean session [MQTT-3.1.3-8]. MQTT 3.1 forbids
  // empty ids, but like other brokers we apply the 3.1.1 rule there, too.
  const bool may_be_empty = is_v5() || clean_start_;
  const bool too_long = connect_->client_id.size() > limits.max_client_id_bytes;
  if ((connect_->client_id.empty() && !may_be_empty) || too_long) {
    refuse(ReasonCode::client_identifier_not_valid, End::client_id_invalid,
           too_long ? "client identifier too long" : "client identifier missing");
    return {Event::closed, 0};
  }
  const ReasonCode refusal = judge_connect();
  if (refusal == ReasonCode::success) return {Event::connect, 0};
  refuse(refusal, refusal == ReasonCode::not_authorized ? End::not_authorized : End::protocol_error,
         "will not acceptable");
  return {Event::closed, 0};
}

/// Checks the CONNECT's will, if any, against the session's current limits. Returns the reason to
/// refuse the CONNECT, or `success`.
ReasonCode Session::judge_connect() {
  return connect_->will ? judge_will(*connect_->will) : ReasonCode::success;
}

Limits limits_after(const Limits& before, const Limits& now) {
  Limits limits = now;
  limits.max_packet_size = std::max(before.max_packet_size, now.max_packet_size);
  limits.receive_maximum = std::max(before.receive_maximum, now.receive_maximum);
  limits.topic_alias_maximum_in =
      std::max(before.topic_alias_maximum_in, now.topic_alias_maximum_in);
  limits.maximum_qos = std::max(before.maximum_qos, now.maximum_qos);
  limits.retain_available |= before.retain_available;
  limits.shared_available |= before.shared_available;
  limits.wildcard_available |= before.wildcard_available;
  limits.subscription_ids_available |= before.subscription_ids_available;
  return limits;
}

ReasonCode Session::use_limits(const Limits& limits) {
  SKALD_ASSERT(state_ == State::connecting);
  limits_ = &limits;
  const bool spoken = version_ == Version::v5     ? limits.v5_available
                      : version_ == Version::v311 ? limits.v311_available
                                                  : limits.v31_available;
  return spoken ? judge_connect() : ReasonCode::unsupported_protocol_version;
}

/// Tells a v5 client its limits. A 3.x client cannot be told, so the keep-alive that it requested
/// applies [MQTT-3.2.2-21].
void Session::tell_limits(codec::Connack& connack) {
  const Limits& limits = *limits_;
  connack.receive_maximum = limits.receive_maximum;
  connack.maximum_packet_size = limits.max_packet_size;
  if (limits.topic_alias_maximum_in > 0) {
    connack.topic_alias_maximum = limits.topic_alias_maximum_in;
  }
  if (limits.maximum_qos < 2) connack.maximum_qos = static_cast<codec::QoS>(limits.maximum_qos);
  if (!limits.retain_available) connack.retain_available = false;
  if (!limits.shared_available) connack.shared_subscription_available = false;
  if (!limits.wildcard_available) connack.wildcard_subscription_available = false;
  if (!limits.subscription_ids_available) connack.subscription_identifiers_available = false;
  std::uint16_t keep_alive = keep_alive_s_;
  const bool too_long =
      limits.max_keep_alive_s > 0 && (keep_alive == 0 || keep_alive > limits.max_keep_alive_s);
  if (limits.server_keep_alive_s > 0) {
    keep_alive = limits.server_keep_alive_s;
  } else if (too_long) {
    keep_alive = limits.max_keep_alive_s;
  } else if (keep_alive > 0 && keep_alive < limits.min_keep_alive_s) {
    keep_alive = limits.min_keep_alive_s;
  }
  if (limits.server_keep_alive_s == 0 && keep_alive == keep_alive_s_) return;
  keep_alive_s_ = keep_alive;
  connack.server_keep_alive_s = keep_alive;
}

std::uint16_t Session::window_to_come() const {
  // A 3.x client cannot announce a Receive Maximum. Assume 20 for a bridge, because a Mosquitto
  // bridge holds only 20 unfinished QoS 2 messages, and acknowledges but discards further ones.
  constexpr std::uint16_t kOfMosquitto = 20;
  const std::uint16_t untold = bridge_ ? kOfMosquitto : limits_->max_inflight;
  return std::min(is_v5() ? connect_->receive_maximum : untold, limits_->max_inflight);
}

void Session::accept(const Identity& identity, mqtt::TimeMs now_ms, const Resume* resuming) {
  SKALD_ASSERT(state_ == State::connecting);
  if (identity.limits != nullptr) limits_ = identity.limits;
  const Limits& limits = *limits_;
  window_.set_size(window_to_come());
  alias_maximum_out_ = std::min(connect_->topic_alias_maximum, limits.topic_alias_maximum_out);
  tenant_ = identity.tenant;
  publisher_ = identity.publisher;
  sequence_ = identity.first_sequence - 1;
  last_received_ms_ = now_ms;
  codec::Connack connack;
  if (resuming == nullptr) {
    persistent_.reset();
  } else {
    expiry_s_ = requested_expiry_s(limits);
    if (!persistent_) persistent_ = std::make_unique<Persistent>();
    SKALD_ASSERT(!clean_start_ || !resuming->session_present);  // [MQTT-3.2.2-2]
    connack.session_present = resuming->session_present && version_ != Version::v31;
  }
  if (is_v5() && connect_->session_expiry_s != expiry_s_) connack.session_expiry_s = expiry_s_;
  if (connect_->client_id.empty()) connack.assigned_client_id = client_id_;
  if (is_v5()) tell_limits(connack);
  if (connect_->request_response_information && !identity.response_information.empty()) {
    connack.response_information = std::string(identity.response_information);
  }
  if (connect_->authentication_method) {  // [MQTT-4.12.0-5]
    connack.authentication_method = std::move(connect_->authentication_method);
    connack.authentication_data = std::string(identity.authentication_data);
  }
  connack.user_properties = identity.user_properties;
  if (is_traced()) trace_connect();
  write_control(connack);
  if (state_ == State::closed) return;  // the CONNACK was too large
  connect_.reset();
  state_ = State::connected;
  if (resuming != nullptr) resume(*resuming);
}

}  // namespace skald::session
