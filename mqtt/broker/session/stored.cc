// The parts of Session for persistent sessions: resuming, sending stored messages, and receiving
// QoS 2 publishes [MQTT-4.1, 4.3, 4.4].
#include "mqtt/broker/session/stored.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/broker/session/persistent.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/trace/event.h"

namespace skald::session {

using codec::PacketType;
using codec::QoS;
using codec::ReasonCode;
using inbox::Seq;
using Stage = StoredFlow::Stage;

namespace {

/// The session expiry to grant when a client requests `requested_s`.
std::uint32_t allowed_expiry_s(std::uint32_t requested_s, const Limits& limits) {
  if (!limits.persistent_available || requested_s == 0) return 0;
  return std::min(std::max(requested_s, limits.min_session_expiry_s), limits.max_session_expiry_s);
}

/// True if the first QoS 0 message in the queue, which may be null, is older than this one.
bool follows_qos0(const SendQueue* queue, const mqtt::PublicationInfo& info) {
  if (queue == nullptr || queue->first(true) == nullptr) return false;
  const mqtt::PublicationInfo& first = queue->first(true)->publication->info();
  return first.publisher == info.publisher ? first.sequence < info.sequence
                                           : first.stamp_ms < info.stamp_ms;
}

}  // namespace

std::uint32_t Session::requested_expiry_s(const Limits& limits) const {
  SKALD_ASSERT(state_ == State::connecting);
  const bool cannot_say = !is_v5() && !clean_start_;  // a 3.x CONNECT has no expiry field
  return allowed_expiry_s(cannot_say ? limits.v3_session_expiry_s : connect_->session_expiry_s,
                          limits);
}

void Session::change_expiry(std::uint32_t requested_s) {
  if (persistent_) expiry_s_ = allowed_expiry_s(requested_s, *limits_);
}

std::optional<std::uint32_t> Session::changed_expiry_s() const {
  if (!persistent_ || persistent_->granted_expiry_s == expiry_s_) return std::nullopt;
  return expiry_s_;
}

/// Runs after CONNACK. Resends PUBREL for messages that the client has received; other messages
/// follow as they are fetched.
void Session::resume(const Resume& resume) {
  sequence_ = resume.first_sequence - 1;
  for (const inbox::Accepted& accepted : resume.accepted) {
    if (!received_.insert(accepted.packet_id)) continue;
    persistent_->in.insert(accepted.packet_id,
                           {.sequence = accepted.sequence, .handed_out = accepted.handed_out});
  }
  persistent_->granted_expiry_s = expiry_s_;
  persistent_->retained_up_to = resume.last;
  persistent_->out.resume(resume, window_.size());
  if (resume.mark) persistent_->mark.emplace(*resume.mark, window_.size());
  // Close the transient send window, because all QoS 1 and 2 messages must now come through the
  // inbox.
  window_.set_size(0);
  for (const Seq seq : resume.received) {
    write_ack(PacketType::pubrel, StoredFlow::packet_id(seq), ReasonCode::success);
  }
}

// -- outbound -------------------------------------------------------------------------------------

Stored Session::deliver_stored(WireForms& forms, const Delivery& delivery, Seq seq) {
  if (!persistent_) {
    // This session has no persistent state and is not connecting, so the message must be for
    // another session.
    if (state_ != State::connecting) return Stored::no_room;
    persistent_ = std::make_unique<Persistent>();
  }
  persistent_->out.heard_of(seq);
  if (state_ != State::connected || seq > persistent_->out.next()) return Stored::no_room;
  return send_stored(forms, delivery, seq);
}

void Session::heard_of(Seq last) {
  if (persistent_) persistent_->out.heard_of(last);
}

Stored Session::deliver_fetched(WireForms& forms, const Delivery& delivery, Seq seq) {
  if (state_ != State::connected) return Stored::no_room;
  StoredFlow& out = persistent_->out;
  out.heard_of(seq);
  out.skip_to(seq);  // A fetch omits finished messages, so a gap before `seq` can be skipped.
  const Stored done = send_stored(forms, delivery, seq);
  if (done == Stored::no_room) out.cut();
  if (done == Stored::finished) out.dropped();
  return done;
}

/// Requires: no earlier message remains to be sent.
Stored Session::send_stored(WireForms& forms, const Delivery& delivery, Seq seq) {
  StoredFlow& out = persistent_->out;
  if (seq < out.next()) return Stored::seen;
  if (out.is_open(seq)) {  // the client received it on an earlier connection
    out.skip_to(seq + 1);
    return Stored::seen;
  }
  if (const auth::Decision right = right_to(forms.publication().topic);
      right != auth::Decision::allowed) {
    if (right == auth::Decision::unknown) return Stored::no_room;  // it stays in the inbox
    lose(forms.publication().info.qos == codec::QoS::at_most_once ? kNotAuthorized : kWithheld,
         forms.publication());
    return finish_unsent(seq, inbox::Receipt::Outcome::not_authorized);
  }
  bool repeated = out.sent_before(seq);
  const mqtt::PublicationInfo& info = forms.publication().info;
  bool is_expired = info.expiry_ms != 0 && info.expiry_ms <= forms.now_ms();
  if (std::optional<SentMark>& mark = persistent_->mark; info.expiry_ms != 0 && mark) {
    // Beyond the mark, only the inbox drops an expired message, so that it is counted once.
    if (!mark->admits(seq, out.has_room(seq))) return Stored::no_room;
    repeated = mark->sent_before(seq);
    is_expired |= info.expiry_ms <= mark->swept_ms();
  }
  // Drop a superseded or expired message [MQTT-3.3.2-5], unless it may have been sent before. Then
  // the client may still hold its id, and would take a later message with that id for a duplicate.
  if ((delivery.is_superseded || is_expired) && !repeated) {
    if (!delivery.is_superseded) lose(kExpired, forms.publication());
    persistent_->has_urgent_finish = true;
    return finish_unsent(seq, inbox::Receipt::Outcome::expired);
  }
  // A live message from the inbox cannot wait for a feed, and must not pass older QoS 0.
  if (!delivery.retain && follows_qos0(queue_.get(), info)) step_back_feeds();
  if (first_feed() == 0 && follows_qos0(queue_.get(), info)) {
    scheduler().wrote(Source::own, SIZE_MAX);  // its next turn comes behind that
    return Stored::no_room;
  }
  if (!may_write(Source::own, stored_output_bytes()) || !out.has_room(seq) ||
      (scheduler_ && !may_take_slot(Source::own)))
    return Stored::no_room;
  // An exchange of QoS 2 that may have begun must be completed, because the client holds its id.
  const QoS qos = repeated && delivery.granted == QoS::exactly_once
                      ? delivery.granted
                      : allowed_qos(forms.publication().topic, delivery.granted);
  const bool has_id = qos != QoS::at_most_once;
  Delivery repeatable = delivery;
  repeatable.dup = repeated && has_id;
  if (!send(forms, repeatable, qos, has_id ? StoredFlow::packet_id(seq) : std::uint16_t{0}))
    return finish_unsent(seq, inbox::Receipt::Outcome::too_large);
  if (inbox::is_direct(info)) persistent_->last_direct = seq;
  if (delivery.retain && feeding_ != Feeding::none)
    fed_bytes_ = static_cast<std::uint32_t>(output_.size());
  if (scheduler_) scheduler_->wrote(Source::own, forms.publication().size_bytes());
  if (!has_id) {
    persistent_->has_urgent_finish = true;  // otherwise a new connection would get it again
    return finish_unsent(seq, inbox::Receipt::Outcome::in_doubt);
  }
  out.sent(seq, qos, forms.now_ms());
  if (scheduler_) scheduler_->took_slot(Source::own);
  return Stored::sent;
}

Seq Session::first_unacknowledged() const {
  return persistent_ ? persistent_->out.first_unacknowledged() : 0;
}

void Session::pass_over(Seq seq) {
  if (state_ != State::connected || seq < persistent_->out.next()) return;
  persistent_->out.heard_of(seq);
  finish_unsent(seq, inbox::Receipt::Outcome::in_doubt);
}

bool Session::is_behind_in_queue() const { return persistent_ && persistent_->out.behind(); }

std::optional<Fetch> Session::take_fetch(mqtt::TimeMs now_ms) {
  if (state_ != State::connected || !persistent_ || awaits_rights_ || is_output_held())
    return std::nullopt;
  if (persistent_->mark && persistent_->mark->is_blocked()) return std::nullopt;
  StoredFlow& out = persistent_->out;
  const std::size_t room = stored_output_bytes();
  if (out.reading() || !out.behind() || !may_write(Source::own, room / 2) ||
      !out.worth_reading(now_ms) || !may_take_slot(Source::own)) {
    return std::nullopt;
  }
  const std::size_t bytes = output_.size() > room / 2 ? quantum_bytes() : room - output_.size() + 1;
  return Fetch{.from = out.next(),
               .max_messages = out.start_reading(),
               .max_bytes = keeps_output_small() ? std::min(bytes, kAlwaysBytes / 2) : bytes};
}

void Session::fetch_done(Seq end, bool at_tail) {
  if (persistent_) persistent_->out.end_reading(end, at_tail);
}

void Session::finish_stored(Seq seq, inbox::Receipt::Outcome outcome) {
  persistent_->finished.push_back(seq);
  if (outcome != inbox::Receipt::Outcome::acknowledged)
    persistent_->unacknowledged.emplace_back(seq, outcome);
  persistent_->has_urgent_finish |= seq <= persistent_->last_direct;
}

Stored Session::finish_unsent(Seq seq, inbox::Receipt::Outcome outcome) {
  finish_stored(seq, outcome);
  persistent_->out.skip_to(seq + 1);
  return Stored::finished;
}

std::vector<inbox::Unacknowledged> Session::take_unacknowledged() {
  return std::exchange(persistent_->unacknowledged, {});
}

std::vector<Seq> Session::take_finished() {
  if (!persistent_) return {};
  persistent_->has_urgent_finish = false;
  return std::exchange(persistent_->finished, {});
}

std::vector<Seq> Session::take_received() {
  return persistent_ ? std::exchange(persistent_->received, {}) : std::vector<Seq>();
}

std::vector<std::uint16_t> Session::take_releases() {
  return persistent_ ? std::exchange(persistent_->releases, {}) : std::vector<std::uint16_t>();
}

bool Session::awaits_acks() const {
  return window_.open() > 0 || (persistent_ && persistent_->out.open() > 0);
}

bool Session::has_finished() const { return persistent_ && !persistent_->finished.empty(); }

bool Session::has_urgent_finish() const { return persistent_ && persistent_->has_urgent_finish; }

bool Session::has_uncommitted() const {
  return persistent_ && !(persistent_->received.empty() && persistent_->releases.empty());
}

Seq Session::sent_up_to() const { return persistent_ ? persistent_->out.sent_up_to() : 0; }

SentMark* Session::mark() {
  return persistent_ && persistent_->mark ? &*persistent_->mark : nullptr;
}

void Session::received_committed(Seq seq) {
  if (state_ != State::connected) return;
  StoredFlow& out = persistent_->out;
  if (out.stage(seq) != Stage::awaits_commit) return;
  out.set_stage(seq, Stage::awaits_pubcomp);
  write_ack(PacketType::pubrel, StoredFlow::packet_id(seq), ReasonCode::success);
}

// -- acks -----------------------------------------------------------------------------------------

void Session::on_stored_ack(PacketType type, std::uint16_t packet_id, ReasonCode reason) {
  if (type == PacketType::pubrel) return on_stored_pubrel(packet_id);
  if (type == PacketType::pubrec) return on_stored_pubrec(packet_id, reason);
  if (type == PacketType::puback) {
    if (const Claim claim = persistent_->out.give_back(packet_id); claim.source != Source::own) {
      scheduler_->released_slot(claim.source);
      return report_ack(claim, reason);
    }
  }
  const Stage wanted = type == PacketType::puback ? Stage::awaits_puback : Stage::awaits_pubcomp;
  const std::optional<StoredFlow::Open> open = persistent_->out.find(packet_id);
  if (!open || open->stage != wanted) {
    ++counters_->unknown_packet_ids;
    return;
  }
  const bool is_rejected = type == PacketType::puback && codec::is_error(reason);
  if (is_rejected) ++counters_->dropped[mqtt::Drop::by_client];
  persistent_->out.release(open->seq);
  finish_stored(open->seq, is_rejected ? inbox::Receipt::Outcome::rejected
                                       : inbox::Receipt::Outcome::acknowledged);
}

void Session::on_stored_pubrec(std::uint16_t packet_id, ReasonCode reason) {
  StoredFlow& out = persistent_->out;
  const std::optional<StoredFlow::Open> open = out.find(packet_id);
  const bool first = open && open->stage == Stage::awaits_pubrec;
  if (codec::is_error(reason)) {  // the client rejects the message [MQTT-4.3.3-4]
    if (!first) return;
    ++counters_->dropped[mqtt::Drop::by_client];
    out.release(open->seq);
    finish_stored(open->seq, inbox::Receipt::Outcome::rejected);
  } else if (first) {
    out.set_stage(open->seq, Stage::awaits_commit);
    persistent_->received.push_back(open->seq);
  } else if (open && open->stage == Stage::awaits_pubcomp) {
    write_ack(PacketType::pubrel, packet_id, ReasonCode::success);
  } else if (!open || open->stage != Stage::awaits_commit) {
    ++counters_->unknown_packet_ids;
    write_ack(PacketType::pubrel, packet_id, ReasonCode::packet_identifier_not_found);
  }
}

// -- inbound QoS 2 --------------------------------------------------------------------------------

void Session::note_accepted(std::uint16_t packet_id, std::uint64_t sequence) {
  persistent_->in.insert(packet_id, {.sequence = sequence, .counted = true});
  persistent_->accepted_before = false;
}

bool Session::accepted_before() const {
  return persistent_ && persistent_->accepted_before &&
         workspace_->publish.qos == codec::QoS::exactly_once;
}

void Session::on_stored_pubrel(std::uint16_t packet_id) {
  AcceptedPublishes::Entry* entry = persistent_->in.find(packet_id);
  if (entry == nullptr) {
    ++counters_->unknown_packet_ids;
    write_ack(PacketType::pubcomp, packet_id, ReasonCode::packet_identifier_not_found);
  } else if (!std::exchange(entry->releasing, true)) {
    persistent_->releases.push_back(packet_id);
  }
}

void Session::released(std::uint16_t packet_id) {
  if (state_ != State::connected) return;
  const AcceptedPublishes::Entry* entry = persistent_->in.find(packet_id);
  if (entry == nullptr || !entry->releasing) return;
  if (entry->counted) --open_in_;
  persistent_->in.erase(packet_id);
  received_.erase(packet_id);
  write_ack(PacketType::pubcomp, packet_id, ReasonCode::success);
}

std::uint64_t Session::lowest_open_sequence() const {
  const bool none = !persistent_ || persistent_->in.empty();
  return none ? sequence_ + 1 : persistent_->in.lowest_sequence();
}

std::size_t Session::in_flight() const {
  return persistent_ ? persistent_->out.open() : window_.open();
}

}  // namespace skald::session
