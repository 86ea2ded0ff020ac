// Publishes from the client, and the acks of both directions [MQTT-4.3, 4.4, 4.6].
#include <algorithm>

#include "config/base/assert.h"
#include "config/queues.h"
#include "mqtt/broker/session/persistent.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/session/session_write.h"
#include "mqtt/broker/trace/event.h"
#include "mqtt/protocol/codec/encoder.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/codec/utf8.h"
#include "mqtt/protocol/final_refusal.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/protocol/topic/reserved.h"
#include "mqtt/protocol/topic/streams.h"

namespace skald::session {

using codec::PacketType;
using codec::QoS;
using codec::ReasonCode;

namespace {

constexpr std::uint64_t kRateSavedUs = 1'000'000;

QoS qos_of(const codec::Frame& publish) { return static_cast<QoS>(publish.flags() >> 1 & 3); }

std::uint32_t size_of(const codec::PublishView& publish) {
  return static_cast<std::uint32_t>(publish.frame.size());
}

}  // namespace

Session::Step Session::on_publish(const codec::Frame& frame, mqtt::TimeMs now_ms) {
  codec::PublishView& publish = workspace_->publish;
  codec::DecodeError error;
  if (!codec::decode_publish(frame, version_, publish, workspace_->properties_scratch, error)) {
    return fail(error.reason, error.message);
  }
  ++counters_->publishes_received;
  counters_->payload_bytes_received += publish.payload.size();
  if (!resolve_topic(publish)) return {Event::closed, 0};
  if (is_mounted_ && !mount_publish(publish)) [[unlikely]]
    return {Event::closed, 0};
  if (is_traced()) [[unlikely]]
    trace_publish(publish);
  if (publish.qos == QoS::exactly_once && !received_.insert(publish.packet_id)) {
    return on_repeated_publish(publish, now_ms);
  }
  if (publish.dup && repeats_oldest(publish)) [[unlikely]]
    return {Event::handled, 0};
  if (publish.qos != QoS::at_most_once && !count_publish()) return {Event::closed, 0};
  if (const ReasonCode refusal = judge(publish); refusal != ReasonCode::success)
    return refuse_publish(publish, refusal);
  const std::uint64_t sequence = ++sequence_;
  has_published_ = true;
  if (publish.qos == QoS::exactly_once && persistent_) note_accepted(publish.packet_id, sequence);
  hand_out(publish, sequence, now_ms);
  return {Event::publish, 0};
}

Session::Step Session::refuse_publish(const codec::PublishView& publish, ReasonCode refusal) {
  ++counters_->publishes_refused;
  if (is_traced())
    tell_tracer({.what = trace::What::refused, .message = publish, .reason = codec::name(refusal)});
  if (limits_->refuses_by_ack) {
    acknowledge(refusal);
    return {Event::handled, 0};
  }
  if (refusal == ReasonCode::retain_not_supported) {
    return fail(refusal, "retained messages are not available");  // [MQTT-3.2.2-14]
  }
  if (refusal == ReasonCode::qos_not_supported) {
    return fail(refusal, "QoS above the maximum");  // [MQTT-3.2.2-11]
  }
  if (refusal == ReasonCode::packet_too_large) return fail(refusal, "payload too large");
  if (refusal == ReasonCode::topic_name_invalid && !is_v5()) {
    return fail(refusal, "topic name invalid");  // 3.x can refuse only by closing
  }
  ReceiveRights* const rights = workspace_->receive_rights;
  if (!is_v5() && publish.qos != QoS::at_most_once &&
      (rights == nullptr || !rights->acks_reserved(*this, publish.topic)))
    return fail(refusal, kReservedTopic);
  acknowledge(refusal);
  return {Event::handled, 0};
}

/// Fills in the contents of Event::publish.
[[gnu::always_inline]] inline void Session::hand_out(const codec::PublishView& publish,
                                                     std::uint64_t sequence, mqtt::TimeMs now_ms) {
  mqtt::PublicationView& publication = workspace_->publication;
  publication.info.publisher = publisher_;
  publication.info.sequence = sequence;
  publication.info.stamp_ms = now_ms;
  publication.info.expiry_ms =
      publish.message_expiry_s ? now_ms + std::uint64_t{*publish.message_expiry_s} * 1000 : 0;
  publication.info.qos = publish.qos;
  publication.info.retain = publish.retain;
  publication.info.retains_later = false;
  publication.tenant = tenant_;
  publication.topic = publish.topic;
  publication.properties = publish.forward_properties;
  publication.payload = publish.payload;
  publication.frame = publish.frame_is_plain ? publish.frame : std::string_view{};
  publication.frame_packet_id_offset = publish.packet_id_offset;
  publication.frame_is_v5 = is_v5();
  publication.shared = {};
}

/// Handles a QoS 2 PUBLISH whose packet id still awaits PUBREL. It is a duplicate [MQTT-4.3.3-10],
/// and is dispatched only if an earlier connection did not finish dispatching the original.
Session::Step Session::on_repeated_publish(const codec::PublishView& publish, mqtt::TimeMs now_ms) {
  AcceptedPublishes::Entry* entry = persistent_ ? persistent_->in.find(publish.packet_id) : nullptr;
  if (entry == nullptr || entry->counted || entry->releasing) {
    // Do not ack the duplicate before the original.
    if (!awaits_ack(publish.packet_id)) {
      write_ack(PacketType::pubrec, publish.packet_id, ReasonCode::success);
    }
    return {Event::handled, 0};
  }
  if (!count_publish()) return {Event::closed, 0};
  entry->counted = true;
  if (entry->handed_out) {
    acknowledge(ReasonCode::success);
    return {Event::handled, 0};
  }
  persistent_->accepted_before = true;
  hand_out(publish, entry->sequence, now_ms);
  return {Event::publish, 0};
}

/// Counts an incoming QoS 1 or 2 publish as in flight. Returns false if this has closed the
/// connection.
inline bool Session::count_publish() {
  if (is_v5() && open_in_ >= limits_->receive_maximum) {
    fail(ReasonCode::receive_maximum_exceeded, "receive maximum exceeded");
    return false;
  }
  ++open_in_;
  return true;
}

/// Resolves a topic alias [MQTT-3.3.2-7..12]. Returns false if this has closed the connection.
bool Session::resolve_topic(codec::PublishView& publish) {
  if (publish.topic_alias == 0) return true;
  if (publish.topic_alias > limits_->topic_alias_maximum_in) {
    fail(ReasonCode::topic_alias_invalid, "topic alias over the maximum");
    return false;
  }
  if (!aliases_) aliases_ = std::make_unique<Aliases>();
  std::vector<std::string>& in = aliases_->in;
  if (in.size() < publish.topic_alias) in.resize(publish.topic_alias);
  std::string& topic = in[publish.topic_alias - 1U];
  if (!publish.topic.empty()) {
    topic.assign(publish.topic);
  } else if (topic.empty()) {
    fail(ReasonCode::protocol_error, "topic alias that was never set");
    return false;
  }
  publish.topic = topic;
  return true;
}

/// Counts the next publish, or blocks the client's input if that would exceed its rate. This is a
/// token bucket that allows a burst of one second.
bool Session::begins_rate_pause(mqtt::TimeMs now_ms) {
  const std::uint64_t now_us = now_ms * 1000;
  const std::uint64_t due_us = std::max(rate_due_us_, now_us - std::min(now_us, kRateSavedUs)) +
                               kRateSavedUs / limits_->publishes_per_second;
  if (due_us <= now_us) {
    rate_due_us_ = due_us;
    return false;
  }
  blocked_ms_ = now_ms;
  is_too_fast_ = true;
  return true;
}

ReasonCode Session::judge(const codec::PublishView& publish) const {
  if (const ReasonCode refusal = judge_topic(publish.topic); refusal != ReasonCode::success) {
    return refusal;
  }
  if (publish.retain && !limits_->retain_available) {
    return ReasonCode::retain_not_supported;
  }
  if (static_cast<std::uint8_t>(publish.qos) > limits_->maximum_qos) {
    return ReasonCode::qos_not_supported;
  }
  if (publish.payload.size() > limits_->max_payload_bytes) return ReasonCode::packet_too_large;
  if (publish.payload_is_utf8 && limits_->check_payload_format &&
      !codec::is_utf8(publish.payload)) {
    return ReasonCode::payload_format_invalid;  // [MQTT-3.3.2-4]
  }
  return ReasonCode::success;
}

ReasonCode Session::judge_topic(std::string_view topic) const {
  const Limits& limits = *limits_;
  if (topic.size() > limits.max_topic_bytes) return ReasonCode::topic_name_invalid;
  if (topic.size() >= limits.max_topic_levels) {  // a shorter topic cannot have too many levels
    const auto levels = 1 + std::count(topic.begin(), topic.end(), '/');
    if (levels > limits.max_topic_levels) return ReasonCode::topic_name_invalid;
  }
  if (topic.size() > limits.max_topic_level_bytes) {
    std::string_view rest = topic;
    for (bool more = true; more;) {
      if (topic::next_level(rest, more).size() > limits.max_topic_level_bytes) {
        return ReasonCode::topic_name_invalid;
      }
    }
  }
  if (topic.front() != '$' && !is_mounted_) return ReasonCode::success;
  // Within a mount point, too, clients must be able to trust the reserved topics.
  return topic::is_reserved(unmounted(topic::destination_of(topic))) ? ReasonCode::not_authorized
                                                                     : ReasonCode::success;
}

/// A will must pass the same checks as a publish of its client [MQTT-3.2.2-13].
ReasonCode Session::judge_will(const codec::Will& will) const {
  if (const ReasonCode refusal = judge_topic(will.topic); refusal != ReasonCode::success) {
    return refusal;
  }
  if (will.topic.starts_with(topic::kDelayed)) return ReasonCode::topic_name_invalid;
  if (will.retain && !limits_->retain_available) {
    return ReasonCode::retain_not_supported;
  }
  if (static_cast<std::uint8_t>(will.qos) > limits_->maximum_qos) {
    return ReasonCode::qos_not_supported;  // [MQTT-3.2.2-12]
  }
  if (will.topic.size() + will.payload.size() > limits_->max_will_bytes) {
    return ReasonCode::quota_exceeded;
  }
  const bool text =
      will.payload_is_utf8 && limits_->check_payload_format && !codec::is_utf8(will.payload);
  return text ? ReasonCode::payload_format_invalid : ReasonCode::success;
}

/// True while the ack of a publish with this id is deferred.
bool Session::awaits_ack(std::uint16_t packet_id) const {
  return pending_acks_ &&
         std::any_of(pending_acks_->begin(), pending_acks_->end(),
                     [packet_id](const PendingAck& ack) { return ack.packet_id == packet_id; });
}

/// True if this DUP repeats the oldest publish whose PUBACK is deferred, as esp-mqtt does after a
/// second or two. A packet id names a new message only after its PUBACK [MQTT-4.3.2-5]. Both get
/// one PUBACK, because a second one could acknowledge the next message with that id.
bool Session::repeats_oldest(const codec::PublishView& publish) const {
  if (publish.qos != QoS::at_least_once || !pending_acks_) return false;
  const auto oldest = std::ranges::find_if(
      *pending_acks_, [](const PendingAck& ack) { return ack.qos != QoS::at_most_once; });
  return oldest != pending_acks_->end() && oldest->qos == publish.qos &&
         oldest->packet_id == publish.packet_id && oldest->size == size_of(publish);
}

/// The same for a PUBLISH that arrives behind the packets `waiting`. It must be judged now, because
/// the original may have its PUBACK by the time that they are done. `oldest` keeps the position of
/// the search in `waiting` between calls, and must start at 0.
bool Session::repeats_while_blocked(const codec::Frame& frame, std::string_view waiting,
                                    std::size_t& oldest) const {
  constexpr std::uint8_t kDup = 8;
  if ((frame.flags() & kDup) == 0 || qos_of(frame) != QoS::at_least_once) return false;
  codec::PublishView publish;
  std::string scratch;
  codec::DecodeError error;
  if (!codec::decode_publish(frame, version_, publish, scratch, error)) return false;
  // A packet that sets a topic alias must take effect at its place.
  if (publish.topic_alias != 0 && !publish.topic.empty()) return false;
  if (repeats_oldest(publish)) return true;
  while (oldest < waiting.size()) {
    const codec::Frame first = codec::next_frame(waiting.substr(oldest), waiting.size()).frame;
    if (first.type() == PacketType::publish && qos_of(first) != QoS::at_most_once)
      return (first.first | kDup) == frame.first && first.body == frame.body;
    oldest += first.bytes.size();
  }
  return false;
}

void Session::acknowledge(ReasonCode reason) {
  const codec::PublishView& publish = workspace_->publish;
  if (publish.qos == QoS::at_most_once || state_ != State::connected) return;
  if (pending_acks_ && !pending_acks_->empty()) {
    pending_acks_->push_back({publish.packet_id, publish.qos, true, reason, size_of(publish)});
    return;
  }
  finish_publish(publish.packet_id, publish.qos, reason);
}

std::uint32_t Session::defer_acknowledge() {
  const codec::PublishView& publish = workspace_->publish;
  if (!pending_acks_) pending_acks_ = std::make_unique<PendingAcks>();
  pending_acks_->push_back(
      {publish.packet_id, publish.qos, false, ReasonCode::success, size_of(publish)});
  return pending_acks_base_ + static_cast<std::uint32_t>(pending_acks_->size()) - 1;
}

std::optional<std::uint32_t> Session::first_deferred() const {
  if (!pending_acks_ || pending_acks_->empty()) return std::nullopt;
  return pending_acks_base_;
}

void Session::explain(std::uint32_t ticket, std::string_view why, bool is_final) {
  constexpr std::uint32_t kFinalAckBytes = 32;
  // A client that sends a long burst before it reads must not be closed for the size of our words.
  constexpr std::size_t kUnreadBytesMax = 64 * 1024, kExplainedMax = 256;
  if (state_ != State::connected || !request_problem_information_) return;
  const bool has_words =
      output_.urgent_size() < kUnreadBytesMax && pending_acks_->explained.size() < kExplainedMax;
  if (!has_words && !is_final) return;
  codec::Ack& ack =
      pending_acks_->explained[pending_acks_->at(ticket - pending_acks_base_).packet_id] = {};
  if (has_words) ack.reason_string = why;
  if (is_final && maximum_packet_size_ >= kFinalAckBytes)
    ack.user_properties.push_back({mqtt::kRefusalProperty, mqtt::kFinalRefusal});
}

void Session::acknowledge_deferred(std::uint32_t ticket, ReasonCode reason) {
  if (state_ != State::connected) return;
  const std::uint32_t index = ticket - pending_acks_base_;
  SKALD_ASSERT(pending_acks_ && index < pending_acks_->size());
  (*pending_acks_)[index].done = true;
  (*pending_acks_)[index].reason = reason;
  while (!pending_acks_->empty() && pending_acks_->front().done) {
    const PendingAck ack = pending_acks_->front();
    pending_acks_->pop_front();
    ++pending_acks_base_;
    finish_publish(ack.packet_id, ack.qos, ack.reason);
  }
  if (is_closing_) [[unlikely]]
    close_if_acked();
}

void Session::finish_publish(std::uint16_t packet_id, QoS qos, ReasonCode reason) {
  if (qos == QoS::at_most_once) return;
  if (qos == QoS::at_least_once) {
    --open_in_;
    write_ack(PacketType::puback, packet_id, reason);
    return;
  }
  // A PUBREC with an error ends the flow [MQTT-4.3.3-9], unless an early PUBREL has already ended
  // it.
  if (codec::is_error(reason)) {
    if (received_.erase(packet_id)) --open_in_;
    if (persistent_) persistent_->in.erase(packet_id);
  }
  write_ack(PacketType::pubrec, packet_id, reason);
}

void Session::write_ack(PacketType type, std::uint16_t packet_id, ReasonCode reason) {
  if (reason == ReasonCode::success || !is_v5()) {
    const auto first = static_cast<char>((static_cast<unsigned>(type) << 4) |
                                         (type == PacketType::pubrel ? 2U : 0U));
    const char bytes[4] = {first, 2, static_cast<char>(packet_id >> 8),
                           static_cast<char>(packet_id & 0xFF)};
    write({bytes, sizeof bytes});
    return;
  }
  write_long_ack(type, packet_id, reason);
}

void Session::write_long_ack(PacketType type, std::uint16_t packet_id, ReasonCode reason) {
  codec::Ack ack;
  if (reason == ReasonCode::quota_exceeded && pending_acks_) {
    if (auto explained = pending_acks_->explained.extract(packet_id))
      ack = std::move(explained.mapped());
  }
  ack.type = type;
  ack.packet_id = packet_id;
  ack.reason = reason;
  write_control(ack);
}

void Session::on_ack(PacketType type, std::uint16_t packet_id, ReasonCode reason,
                     mqtt::TimeMs now_ms) {
  if (persistent_) return on_stored_ack(type, packet_id, reason);
  switch (type) {
    case PacketType::puback:
      return on_puback(packet_id, reason, now_ms);
    case PacketType::pubrec:
      return on_pubrec(packet_id, reason, now_ms);
    case PacketType::pubrel:
      return on_pubrel(packet_id);
    default:
      return on_pubcomp(packet_id, now_ms);
  }
}

/// A group decides by itself what a negative ack means. For all other sources it is a drop.
void Session::report_ack(const Claim& claim, ReasonCode reason) {
  const bool is_negative = codec::is_error(reason);
  if (is_negative && claim.source != Source::groups) ++counters_->dropped[mqtt::Drop::by_client];
  if (claim.source != Source::own) workspace_->claim_acks->acknowledged(*this, claim, is_negative);
}

inline void Session::release_slot(std::uint16_t packet_id, mqtt::TimeMs now_ms) {
  const Source source = window_.release(packet_id);
  if (source != Source::own) scheduler_->released_slot(source);
  if (queue_) pump(now_ms);
}

void Session::on_puback(std::uint16_t packet_id, ReasonCode reason, mqtt::TimeMs now_ms) {
  if (window_.stage(packet_id) != SendWindow::Stage::awaits_puback) {
    ++counters_->unknown_packet_ids;
    return;
  }
  report_ack(window_.claim_of(packet_id), reason);
  release_slot(packet_id, now_ms);
}

void Session::on_pubrec(std::uint16_t packet_id, ReasonCode reason, mqtt::TimeMs now_ms) {
  const SendWindow::Stage stage = window_.stage(packet_id);
  if (stage == SendWindow::Stage::awaits_pubrec) report_ack(window_.claim_of(packet_id), reason);
  if (codec::is_error(reason)) {  // the client rejects the message [MQTT-4.3.3-4]
    if (stage == SendWindow::Stage::awaits_pubrec) release_slot(packet_id, now_ms);
    return;
  }
  if (stage == SendWindow::Stage::awaits_pubrec) {
    window_.received(packet_id);
  } else if (stage != SendWindow::Stage::awaits_pubcomp) {
    ++counters_->unknown_packet_ids;
    write_ack(PacketType::pubrel, packet_id, ReasonCode::packet_identifier_not_found);
    return;
  }
  write_ack(PacketType::pubrel, packet_id, ReasonCode::success);
}

void Session::on_pubrel(std::uint16_t packet_id) {
  if (received_.erase(packet_id)) {
    --open_in_;
    write_ack(PacketType::pubcomp, packet_id, ReasonCode::success);
    return;
  }
  ++counters_->unknown_packet_ids;
  write_ack(PacketType::pubcomp, packet_id, ReasonCode::packet_identifier_not_found);
}

void Session::on_pubcomp(std::uint16_t packet_id, mqtt::TimeMs now_ms) {
  if (window_.stage(packet_id) != SendWindow::Stage::awaits_pubcomp) {
    ++counters_->unknown_packet_ids;
    return;
  }
  release_slot(packet_id, now_ms);
}

}  // namespace skald::session
