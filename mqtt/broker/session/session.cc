// Dispatches a session's incoming packets, and closes the session. CONNECT is handled in
// connecting.cc, and publishes in inbound.cc and outbound.cc.
#include "mqtt/broker/session/session.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/broker/session/correlations.h"
#include "mqtt/broker/session/persistent.h"
#include "mqtt/broker/session/session_write.h"
#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/codec/utf8.h"
#include "mqtt/protocol/topic/mount.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::session {

using codec::PacketType;
using codec::ReasonCode;
using codec::Version;

namespace {

/// True for acks and PINGREQ, which may be processed ahead of an earlier publish that is blocked.
/// All other packets wait behind that publish.
bool may_overtake(PacketType type) {
  return type == PacketType::puback || type == PacketType::pubrec || type == PacketType::pubrel ||
         type == PacketType::pubcomp || type == PacketType::pingreq;
}

/// Maximum bytes of control packets buffered for a client that keeps sending but does not read.
constexpr std::size_t kUrgentMax = 1024 * 1024;

/// Returns `reason` if this packet type allows it, otherwise the closest allowed reason.
ReasonCode allowed_in(PacketType type, ReasonCode reason) {
  if (codec::reason_allowed(type, static_cast<std::uint8_t>(reason))) return reason;
  switch (reason) {
    case ReasonCode::server_shutting_down:
      return ReasonCode::server_unavailable;
    case ReasonCode::session_taken_over:
      return ReasonCode::server_busy;
    default:
      return type == PacketType::connack ? ReasonCode::unspecified_error
                                         : ReasonCode::protocol_error;
  }
}

/// A client may use only some of the DISCONNECT reason codes (MQTT 5.0 table 3-13).
bool client_may_say(ReasonCode reason) {
  switch (reason) {
    case ReasonCode::not_authorized:
    case ReasonCode::server_busy:
    case ReasonCode::server_shutting_down:
    case ReasonCode::bad_authentication_method:
    case ReasonCode::keep_alive_timeout:
    case ReasonCode::session_taken_over:
    case ReasonCode::topic_filter_invalid:
    case ReasonCode::retain_not_supported:
    case ReasonCode::qos_not_supported:
    case ReasonCode::use_another_server:
    case ReasonCode::server_moved:
    case ReasonCode::shared_subscriptions_not_supported:
    case ReasonCode::connection_rate_exceeded:
    case ReasonCode::maximum_connect_time:
    case ReasonCode::subscription_identifiers_not_supported:
    case ReasonCode::wildcard_subscriptions_not_supported:
      return false;
    default:
      return true;
  }
}

/// The packet size limit before authentication, when only CONNECT and AUTH can come.
constexpr std::size_t kMaxConnectSize = 256 * 1024;
/// The number of bytes of a CONNECT to read in order to get its protocol level. The level is needed
/// to refuse an oversized CONNECT in the client's MQTT version.
constexpr std::size_t kConnectHead = 14;

End end_of(ReasonCode reason) {
  switch (reason) {
    case ReasonCode::malformed_packet:
      return End::malformed;
    case ReasonCode::receive_maximum_exceeded:
      return End::receive_maximum;
    case ReasonCode::packet_too_large:
      return End::packet_too_large;
    case ReasonCode::topic_alias_invalid:
      return End::topic_alias;
    case ReasonCode::quota_exceeded:
      return End::quota;
    case ReasonCode::not_authorized:
      return End::not_authorized;
    default:
      return End::protocol_error;
  }
}

}  // namespace

Session::Session(Workspace& workspace)
    : workspace_(&workspace),
      counters_(&workspace.counters),
      limits_(&workspace.limits),
      output_(workspace.pool) {}

Session::~Session() = default;

Session::Step Session::receive(std::string_view in, mqtt::TimeMs now_ms) {
  if (state_ == State::closed) return {Event::closed, 0};
  const std::size_t largest =
      state_ == State::connected ? limits_->max_packet_size
                                 : std::min<std::size_t>(kMaxConnectSize, limits_->max_packet_size);
  // Reject any other first packet at once, without waiting for its declared length [MQTT-3.1.0-1].
  if (state_ == State::awaits_connect && !in.empty() &&
      static_cast<unsigned char>(in.front()) != 0x10) {
    return fail(ReasonCode::protocol_error, "first packet is not CONNECT");
  }
  const codec::FrameResult found = codec::next_frame(in, largest);
  switch (found.status) {
    case codec::FrameStatus::need_more:
      needed_ = static_cast<std::uint32_t>(found.needed);
      return {Event::need_more, 0};
    case codec::FrameStatus::too_large:
      if (state_ == State::awaits_connect && in.size() < kConnectHead) {
        needed_ = kConnectHead;
        return {Event::need_more, 0};
      }
      if (state_ == State::awaits_connect) learn_version(found.frame);
      return fail(ReasonCode::packet_too_large, "packet larger than the maximum packet size");
    case codec::FrameStatus::malformed:
      return fail(ReasonCode::malformed_packet, "remaining length malformed");
    case codec::FrameStatus::complete:
      needed_ = 0;
      break;
  }
  const PacketType type = found.frame.type();
  if ((publish_blocked_ || waits_for_feed_ || is_too_fast_ || is_closing_) && !may_overtake(type))
    return {Event::blocked, 0};
  if (subscribing_ && type == PacketType::publish) return {Event::blocked, 0};
  if (feeding_ > Feeding::runs && begins_to_wait_for_feed(type)) [[unlikely]]
    return {Event::blocked, 0};
  if (limits_->publishes_per_second != 0 && type == PacketType::publish &&
      begins_rate_pause(now_ms)) [[unlikely]]
    return {Event::blocked, 0};
  Step step = on_packet(found.frame, now_ms);
  step.consumed = found.frame.bytes.size();
  return step;
}

Session::Topics Session::topics_of(std::string_view in) const {
  const codec::FrameResult found = codec::next_frame(in, limits_->max_packet_size);
  if (found.status != codec::FrameStatus::complete) return {};
  if (found.frame.type() == PacketType::publish) {
    codec::PublishView publish;
    std::string scratch;
    codec::DecodeError error;
    if (!codec::decode_publish(found.frame, version_, publish, scratch, error)) return {};
    const bool is_set =
        aliases_ && publish.topic_alias != 0 && publish.topic_alias <= aliases_->in.size();
    if (publish.topic.empty() && is_set) publish.topic = aliases_->in[publish.topic_alias - 1U];
    Topics topics{true, {std::string()}};
    topic::mount_name(mount_point(), publish.topic, topics.names.front());
    return topics;
  }
  if (found.frame.type() != PacketType::subscribe) return {};
  auto decoded = codec::decode_control(found.frame, version_);
  auto* packet = std::get_if<codec::ControlPacket>(&decoded);
  if (packet == nullptr) return {};
  mount_filters(*packet);
  // Leave out filters beyond the limit. They are refused anyway, so they need no permission lookup.
  return topics_of(std::get<codec::Subscribe>(*packet), limits_->max_filters_per_subscribe);
}

Session::Topics Session::topics_of(const codec::Subscribe& subscribe, std::size_t most) {
  Topics topics;
  for (std::size_t i = 0; i < std::min(subscribe.entries.size(), most); ++i) {
    const codec::Subscribe::Entry& entry = subscribe.entries[i];
    const topic::Filter parsed = topic::parse_filter(entry.filter);
    if (parsed.ok()) topics.names.emplace_back(parsed.filter);
    if (parsed.refusal == topic::Refusal::queue_without_filter)
      topics.names.push_back(entry.filter);
  }
  return topics;
}

Session::Event Session::receive_past_block(std::string& buffered, std::size_t& scan,
                                           mqtt::TimeMs now_ms, bool only_pings) {
  std::size_t at = scan;  // bytes in [scan, at) are handled, and are erased at the end
  const auto keep = [&buffered, &scan, &at](std::size_t size) {
    if (at != scan) std::memmove(buffered.data() + scan, buffered.data() + at, size);
    scan += size;
    at += size;
  };
  Event event = Event::blocked;
  std::size_t oldest = 0;
  while (state_ == State::connected) {
    const std::string_view rest = std::string_view(buffered).substr(at);
    const codec::FrameResult found = codec::next_frame(rest, limits_->max_packet_size);
    if (found.status == codec::FrameStatus::need_more) {
      needed_ = static_cast<std::uint32_t>(scan + found.needed);
      event = Event::need_more;
      break;
    }
    if (found.status != codec::FrameStatus::complete) break;  // receive() reports it later
    const PacketType type = found.frame.type();
    const std::size_t size = found.frame.bytes.size();
    if (only_pings ? type == PacketType::pingreq : may_overtake(type)) {
      on_packet(found.frame, now_ms);
      at += size;
    } else if (type == PacketType::publish &&
               repeats_while_blocked(found.frame, {buffered.data(), scan}, oldest)) {
      ++counters_->packets_received;
      ++counters_->publishes_received;
      at += size;
    } else if (type == PacketType::publish || type == PacketType::subscribe ||
               type == PacketType::unsubscribe || may_overtake(type)) {
      keep(size);
    } else {
      break;  // this packet may end the connection, so do not look past it
    }
  }
  buffered.erase(scan, at - scan);
  return state_ == State::closed ? Event::closed : event;
}

Session::Step Session::on_packet(const codec::Frame& frame, mqtt::TimeMs now_ms) {
  last_received_ms_ = now_ms;
  ++counters_->packets_received;
  switch (frame.type()) {
    case PacketType::publish:
      if (state_ == State::connected) return on_publish(frame, now_ms);
      return fail(ReasonCode::protocol_error, "unexpected packet");
    case PacketType::puback:
    case PacketType::pubrec:
    case PacketType::pubrel:
    case PacketType::pubcomp: {
      std::uint16_t packet_id = 0;
      ReasonCode reason = ReasonCode::success;
      if (state_ == State::connected &&
          codec::decode_plain_ack(frame, version_, packet_id, reason)) {
        if (is_traced()) [[unlikely]]
          trace_control(true, frame.bytes);
        on_ack(frame.type(), packet_id, reason, now_ms);
        return {Event::handled, 0};
      }
      break;
    }
    default:
      break;
  }
  return on_control(frame, now_ms);
}

Session::Step Session::on_control(const codec::Frame& frame, mqtt::TimeMs now_ms) {
  if (is_traced()) trace_control(true, frame.bytes);
  auto decoded = codec::decode_control(frame, version_);
  if (const auto* error = std::get_if<codec::DecodeError>(&decoded)) {
    if (state_ == State::awaits_connect) learn_version(frame);
    return fail(error->reason, error->message);
  }
  auto& packet = std::get<codec::ControlPacket>(decoded);
  if (auto* connect = std::get_if<codec::Connect>(&packet)) {
    if (state_ != State::awaits_connect) {
      return fail(ReasonCode::protocol_error, "second CONNECT");  // [MQTT-3.1.0-2]
    }
    return on_connect(std::move(*connect));
  }
  if (auto* auth = std::get_if<codec::Auth>(&packet); auth != nullptr && is_v5()) {
    if (state_ == State::connecting || state_ == State::connected) {
      workspace_->control = std::move(packet);
      return {Event::auth, 0};
    }
  }
  if (state_ == State::connecting && std::holds_alternative<codec::Disconnect>(packet)) {
    connection_lost(End::by_client);  // during an AUTH exchange
    return {Event::closed, 0};
  }
  if (state_ != State::connected) return fail(ReasonCode::protocol_error, "unexpected packet");
  if (const auto* ack = std::get_if<codec::Ack>(&packet)) {
    if (ack->reason_string) workspace_->ack_words = *ack->reason_string;
    on_ack(ack->type, ack->packet_id, ack->reason, now_ms);
    workspace_->ack_words = {};
    return {Event::handled, 0};
  }
  if (const auto* disconnect = std::get_if<codec::Disconnect>(&packet)) {
    return on_disconnect(*disconnect);
  }
  if (std::holds_alternative<codec::Pingreq>(packet)) {
    write_control(codec::Pingresp{});
    return {Event::handled, 0};
  }
  const bool subscribe = std::holds_alternative<codec::Subscribe>(packet);
  if (subscribe || std::holds_alternative<codec::Unsubscribe>(packet)) {
    mount_filters(packet);
    workspace_->control = std::move(packet);
    return {subscribe ? Event::subscribe : Event::unsubscribe, 0};
  }
  return fail(ReasonCode::protocol_error, "packet that only a server may send");
}

void Session::authenticate(ReasonCode reason, std::string_view method, const std::string& data) {
  codec::Auth packet;
  packet.reason = reason;
  packet.authentication_method = std::string(method);
  packet.authentication_data = data;
  write_control(packet);
}

void Session::set_end_message(const char* why) {
  end_message_ = *why == '\0' ? nullptr : std::make_unique<std::string>(why);
}

void Session::refuse(ReasonCode reason, End end, const char* why) {
  SKALD_ASSERT(state_ == State::connecting);
  codec::Connack connack;
  connack.reason = is_v5() ? allowed_in(PacketType::connack, reason) : reason;
  if (*why != '\0' && request_problem_information_) connack.reason_string = why;
  state_ = State::closed;
  end_ = end;
  set_end_message(why);
  if (!codec::passes_by_itself(reason)) write_control(connack);
  connect_->will.reset();  // the rest of the CONNECT is kept for the log
}

void Session::close(ReasonCode reason, End end, const char* why, std::string_view server) {
  if (state_ == State::closed) return;
  if (state_ == State::connecting) {
    refuse(reason, end, why);
    return;
  }
  const bool tell = state_ == State::connected && is_v5();
  connect_.reset();
  state_ = State::closed;
  end_ = end;
  set_end_message(why);
  if (!tell) return;
  codec::Disconnect disconnect;
  disconnect.reason = allowed_in(PacketType::disconnect, reason);
  if (*why != '\0' && request_problem_information_) disconnect.reason_string = why;
  constexpr std::size_t kAroundServer = 9;  // maximum size of a DISCONNECT without `server`
  if (!server.empty() && server.size() + kAroundServer <= maximum_packet_size_) {
    disconnect.server_reference.emplace(server);
  }
  write_control(disconnect);
}

void Session::close_after_acks(ReasonCode reason, End end, const char* why,
                               std::optional<std::uint32_t> ticket) {
  if (state_ != State::connected || !first_deferred()) return close(reason, end, why);
  const std::uint32_t refused = ticket.value_or(next_ticket());
  Closing& closing = pending_acks_->closing;
  // Of several refusals, the earliest counts. Tickets wrap around.
  if (!is_closing_ || static_cast<std::int32_t>(refused - closing.ticket) < 0)
    closing = {refused, reason, end, why};
  if (!publish_blocked()) blocked_ms_ = workspace_->now_ms;
  is_closing_ = true;
  close_if_acked();
}

void Session::close_if_acked() {
  const Closing& closing = pending_acks_->closing;
  if (static_cast<std::int32_t>(closing.ticket - pending_acks_base_) <= 0)
    close(closing.reason, closing.end, closing.why.c_str());
}

void Session::connection_lost(End end, const char* why) {
  if (state_ == State::closed) return;
  set_end_message(why);
  connect_.reset();
  state_ = State::closed;
  end_ = end;
  output_.clear();
}

Session::Step Session::on_disconnect(const codec::Disconnect& disconnect) {
  if (expiry_was_zero_ && disconnect.session_expiry_s.value_or(0) != 0) {  // MQTT 5, 3.14.2.2.2
    return fail(ReasonCode::protocol_error, "session expiry raised from zero");
  }
  if (!client_may_say(disconnect.reason)) {
    return fail(ReasonCode::protocol_error, "DISCONNECT reason that only a server may give");
  }
  if (disconnect.session_expiry_s) change_expiry(*disconnect.session_expiry_s);
  if (limits_->presence != config::Presence::off) workspace_->disconnect = {number, disconnect};
  ended_clean_ = disconnect.reason == ReasonCode::success;
  state_ = State::closed;
  end_ = End::by_client;
  return {Event::closed, 0};
}

/// Reads the version of a CONNECT that is refused without decoding, so that the answer can use it.
void Session::learn_version(const codec::Frame& frame) {
  version_ = codec::connect_version(frame).value_or(version_);
}

Session::Step Session::fail(ReasonCode reason, const char* message) {
  const End end = end_of(reason);
  if (state_ == State::awaits_connect) {
    set_end_message(message);
    // Send a CONNACK in only two cases: the protocol level is unsupported, or a v5 client has
    // exceeded a limit that it would hit again on a retry. (MQTT 3.x has no return code for
    // limits.) A malformed CONNECT gets no answer.
    const bool level = reason == ReasonCode::unsupported_protocol_version;
    const bool limit =
        reason == ReasonCode::quota_exceeded || reason == ReasonCode::packet_too_large;
    if (level || (limit && is_v5())) {
      codec::Connack connack;
      connack.reason = reason;
      std::string& scratch = workspace_->encode_scratch;
      scratch.clear();
      codec::encode(connack, level ? Version::v311 : version_, scratch);
      output_.append_control(scratch);
    }
    state_ = State::closed;
    end_ = end;
  } else {
    close_after_acks(reason, end, message);
  }
  return {Event::closed, 0};
}

/// Appends control packets to the output. Closes the connection if more than kUrgentMax bytes of
/// them pile up because the client does not read.
void Session::write(std::string_view packets) {
  ++counters_->packets_sent;
  output_.append_control(packets);
  if (is_traced()) [[unlikely]]
    trace_control(false, packets);
  if (output_.urgent_size() > kUrgentMax && state_ == State::connected) [[unlikely]] {
    close(ReasonCode::quota_exceeded, End::quota, "the client does not read its answers");
  }
}

std::optional<inbox::Will> Session::will(std::string_view tenant) const {
  SKALD_ASSERT(state_ == State::connecting);
  if (!connect_->will) return std::nullopt;
  const codec::Will& will = *connect_->will;
  mqtt::PublicationInfo info;
  info.qos = will.qos;
  info.retain = will.retain;
  if (will.message_expiry_s) {  // at least 1 ms, because 0 means never
    info.expiry_ms = std::max<mqtt::TimeMs>(1, mqtt::TimeMs{*will.message_expiry_s} * 1000);
  }
  return inbox::Will{
      mqtt::Publication::make(info, tenant, will.topic, will.properties, will.payload),
      will.delay_s};
}

void Session::subscribed(std::uint16_t packet_id, std::vector<ReasonCode> reasons,
                         std::string why) {
  if (state_ != State::connected) return;
  codec::Suback suback;
  if (!why.empty() && request_problem_information_) suback.reason_string = std::move(why);
  suback.packet_id = packet_id;
  suback.reasons = std::move(reasons);
  write_control(suback);
}

void Session::unsubscribed(std::uint16_t packet_id, std::vector<ReasonCode> reasons) {
  if (state_ != State::connected) return;
  codec::Unsuback unsuback;
  unsuback.packet_id = packet_id;
  unsuback.reasons = std::move(reasons);
  write_control(unsuback);
}

bool Session::add_subscription(const std::string& filter, const Subscription& subscription,
                               bool& replaced) {
  if (!subscriptions_) subscriptions_ = std::make_unique<Subscriptions>();
  const auto found = subscriptions_->find(filter);
  replaced = found != subscriptions_->end();
  if (replaced) {
    found->second = subscription;
    return true;
  }
  if (subscriptions_->size() >= limits_->max_subscriptions) return false;
  subscriptions_->emplace(filter, subscription);
  return true;
}

bool Session::remove_subscription(const std::string& filter) {
  if (!subscriptions_ || subscriptions_->erase(filter) == 0) return false;
  if (subscriptions_->empty()) subscriptions_.reset();
  return true;
}

void Session::shrink() {
  window_.shrink();
  if (in_flight() == 0 && output_.empty()) scheduler_.reset();
  if (queue_ && queue_->empty() && !queue_->counts_output()) queue_.reset();
  if (pending_acks_ && pending_acks_->empty()) pending_acks_.reset();
}

}  // namespace skald::session
