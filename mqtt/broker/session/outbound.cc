// Sends publishes to the client, queues those that must wait, and assigns topic aliases
// [MQTT-3.3.4, 4.9].
#include <absl/strings/string_view.h>

#include <algorithm>
#include <cstring>

#include "config/base/assert.h"
#include "config/problems/kinds.h"
#include "mqtt/broker/session/correlations.h"
#include "mqtt/broker/session/persistent.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/broker/trace/event.h"
#include "mqtt/protocol/codec/encoder.h"

namespace skald::session {

using codec::QoS;

namespace {

void patch_packet_id(char* at, std::uint16_t packet_id) {
  at[0] = static_cast<char>(packet_id >> 8);
  at[1] = static_cast<char>(packet_id & 0xFF);
}

char first_byte(QoS qos, const Delivery& delivery) {
  return static_cast<char>(0x30U | (static_cast<unsigned>(qos) << 1) | (delivery.retain ? 1U : 0U) |
                           (delivery.dup ? 8U : 0U));
}

/// True if the message has expired on its way to the session, for example between nodes. With an
/// interval of 0 it is still meant for connected clients, so every message gets a second.
bool is_too_late(const mqtt::PublicationInfo& info, mqtt::TimeMs now_ms) {
  return info.expiry_ms != 0 && std::max(info.expiry_ms, info.stamp_ms + 1000) <= now_ms;
}

/// A client that has been behind with QoS 0 for this long is too slow for it, and gets only what it
/// can take. A shorter backlog is a burst, or a pause of the client.
constexpr mqtt::TimeMs kBurstMs = 10'000;
/// A PUBLISH takes less than this of the output's buffer, unless its topic and properties are long.
constexpr std::size_t kCopiedBytes = 2 * WireForms::kReferenceFrom;

}  // namespace

/// True if the session has used half of its share of the memory. Requires: queue_ is set.
bool Session::nears_share() const {
  if (!queue_->is_tight) return false;
  const std::size_t held = waiting_bytes();
  return held > kAlwaysBytes / 2 && held > queue_->account().room_for(held, false);
}

/// Publishers wait for a session before it has its share, so a client that keeps reading needs the
/// allowance only for messages that were already under way. Retained messages wait for their turn.
/// Publishers of QoS 0 may not wait, so their messages must leave the allowance to the others.
inline bool Session::is_within_share(const mqtt::PublicationView& publication,
                                     const Delivery& delivery, QoS qos) {
  const bool qos0 = qos == QoS::at_most_once;
  const bool is_awaited = !slow(qos0) && (!qos0 || delivery.owed || limits_->waits_for_qos0);
  const std::size_t held = waiting_bytes();
  return held + (delivery.owed ? 0 : publication.size_bytes()) <= kAlwaysBytes ||
         own_queue().account().room_for(held, is_awaited) > 0;
}

Session::Outcome Session::drop_for_room(const mqtt::PublicationView& publication, QoS qos) {
  if (qos != QoS::at_most_once) return overflow(kNoShare, publication, false);
  lose(kQos0Slow, publication);
  return Outcome::dropped;
}

/// Drops a message of QoS 1 or 2. A client must not miss it unawares, so the session ends, unless
/// an operator has asked for the drop by a limit.
Session::Outcome Session::overflow(const Loss& why, const mqtt::PublicationView& publication,
                                   bool is_asked_for) {
  lose(why, publication);
  workspace_->most_affected.add(tenant_, client_id_);
  if (!is_asked_for && workspace_->closes_when_full)
    close(codec::ReasonCode::quota_exceeded, End::quota, why.words);
  return Outcome::dropped;
}

void Session::recount_output() {
  if (state_ != State::connected) return;
  SendQueue& queue = own_queue();
  queue.count(output_);
  queue.is_tight = queue.account().may_be_tight(waiting_bytes());
  if (!output_.empty()) return;
  if (qos0_bytes() == 0) queue.behind_ms = 0;
  if (queue.empty()) queue_.reset();
}

void Session::erase_queued(absl::FunctionRef<bool(const mqtt::PublicationView&)> is_erased) {
  if (!queue_) return;
  queue_->erase(
      [&](const auto& one) { return is_erased(mqtt::PublicationView::of(one.publication)); });
}

bool Session::behind(bool qos0) const {
  if (queue_ && nears_share()) return true;
  if (!qos0) {
    return queue_ && (queue_->size(false).messages > limits_->max_queued_messages / 2 ||
                      queue_->size(false).bytes > limits_->max_queued_bytes / 2);
  }
  // A feed keeps the output full, and pauses no publisher for that.
  if (feeding_ != Feeding::none) return qos0_bytes() > limits_->max_queued_bytes / 2;
  return output_.size() + qos0_bytes() > limits_->output_high_water_bytes;
}

bool Session::drops_qos0() const {
  const std::size_t waiting = output_.size() + qos0_bytes();
  if (!queue_ || waiting <= limits_->output_high_water_bytes) return false;
  if (qos0_bytes() >= limits_->max_queued_bytes) return true;
  // A burst may not take the second half of a share, which is for QoS 1 and 2.
  const tenant::Budget::Account& account = queue_->account();
  if (waiting > limits_->output_max_bytes && queue_->is_tight &&
      (account.held() > account.room() || nears_share()))
    return true;
  if (limits_->waits_for_qos0) return slow() && behind(true);
  return queue_->behind_ms != 0 && workspace_->now_ms >= queue_->behind_ms + kBurstMs;
}

/// Queued QoS 0 gives way before a publisher of QoS 1 or 2 would wait for its memory.
void Session::shed_qos0() {
  while (qos0_bytes() > 0 && waiting_bytes() > limits_->output_max_bytes && nears_share()) {
    lose(kQos0Slow, *queue_->first(true)->publication);
    queue_->pop(true);
  }
}

/// True if a live message would pass what it must follow. QoS 0 passes only messages that wait for
/// the send window, as on Mosquitto. Requires: queue_ is set.
inline bool Session::must_queue(QoS qos) const {
  if (queue_->empty()) return false;
  return qos != QoS::at_most_once || qos0_bytes() > 0 || first_feed() != 0 ||
         may_take_slot(Source::own);
}

/// An output holds copies, and grows by doubling. The stalled readers of a topic all do that for
/// the same message, so none may once their tenant holds a quarter of its share.
bool Session::keeps_output_small() const {
  const tenant::Budget::Account& account =
      queue_ ? queue_->account() : workspace_->delivery_memory.of(tenant_);
  return 3 * account.held() > account.room();
}

/// True if messages must wait in the queue, where sessions share them, until the socket has taken
/// more.
bool Session::is_output_full() const {
  if (output_.size() > limits_->output_max_bytes) return true;
  return output_.own_bytes() >= kAlwaysBytes && output_.room() < kCopiedBytes &&
         keeps_output_small();
}

/// A packet id for a message of the session's own, or 0 if it must wait.
inline std::uint16_t Session::take_own_slot(QoS qos) {
  if (scheduler_) [[unlikely]] {
    if (!may_take_slot(Source::own)) return 0;
    scheduler_->took_slot(Source::own);
  }
  return window_.take(qos);
}

Session::Outcome Session::deliver(WireForms& forms, const Delivery& delivery) {
  if (state_ != State::connected) return Outcome::dropped;
  if (is_too_late(forms.publication().info, forms.now_ms())) [[unlikely]] {
    lose(kExpired, forms.publication());  // [MQTT-3.3.2-5]
    return Outcome::dropped;
  }
  const QoS qos = allowed_qos(forms.publication().topic,
                              std::min(forms.publication().info.qos, delivery.granted));
  const auth::Decision right = right_to(forms.publication().topic);
  if (right == auth::Decision::denied) [[unlikely]] {
    lose(kNotAuthorized, forms.publication());
    return Outcome::dropped;
  }
  const bool qos0 = qos == QoS::at_most_once;
  if ((queue_ && queue_->is_tight) || forms.publication().payload.size() > kAlwaysBytes) {
    if (!qos0) shed_qos0();
    if (!is_within_share(forms.publication(), delivery, qos))
      return drop_for_room(forms.publication(), qos);
  }
  if (queue_ || output_.size() > limits_->output_high_water_bytes ||
      right != auth::Decision::allowed) [[unlikely]] {
    if (qos0 && !delivery.owed &&
        output_.size() + qos0_bytes() > limits_->output_high_water_bytes) {
      SendQueue& queue = own_queue();
      // The time does not count while the message waits only for a feed.
      if (queue.behind_ms == 0 && !is_feed_next()) queue.behind_ms = workspace_->now_ms;
      if (drops_qos0()) return drop_for_room(forms.publication(), qos);
    }
    if (right == auth::Decision::unknown || output_.size() > limits_->output_max_bytes ||
        (queue_ && !delivery.owed && (must_queue(qos) || is_output_full())))
      return enqueue(forms, delivery, qos);
  }
  const std::uint16_t packet_id = qos0 ? 0 : take_own_slot(qos);
  if (!qos0 && packet_id == 0) return enqueue(forms, delivery, qos);
  if (!send(forms, delivery, qos, packet_id)) {
    if (!qos0) window_.release(packet_id);
    return Outcome::dropped;
  }
  if (delivery.owed) fed_bytes_ = static_cast<std::uint32_t>(output_.size());
  return Outcome::sent;
}

inline void Session::count_delivery(const mqtt::PublicationView& publication,
                                    const Delivery& delivery, QoS qos, std::uint16_t packet_id) {
  ++counters_->deliveries;
  ++sent_;
  ++counters_->packets_sent;
  counters_->payload_bytes_sent += publication.payload.size();
  if (is_traced()) [[unlikely]]
    trace_delivery(publication, delivery, qos, packet_id);
}

[[gnu::noinline]] auth::Decision Session::judge_delivery(std::string_view topic) {
  if (is_outside(topic)) return auth::Decision::denied;
  if (!restricted_) return auth::Decision::allowed;
  const auth::Decision decision = workspace_->receive_rights->decide_delivery(*this, topic);
  awaits_rights_ |= decision == auth::Decision::unknown;
  return decision;
}

/// Counts and traces a message that the client will not get.
void Session::lose(const Loss& why, const trace::Message& message) {
  if ((&why == &kNotAuthorized || &why == &kWithheld) && is_outside(message.topic))
    return lose(kOutside, message);
  ++counters_->dropped[why.reason];
  if (&why == &kWithheld) {
    workspace_->receive_rights->report_withheld(*this, message.topic);
  } else if (&why != &kExpired) {
    const bool was_promised = &why != &kQos0Slow && message.qos != QoS::at_most_once;
    const problem::Kind kind = &why == &kNotAuthorized ? problem::Kind::access_denied
                               : was_promised          ? problem::Kind::messages_dropped
                                                       : problem::Kind::messages_skipped;
    workspace_->symptoms.add(kind, tenant_, {client_id_, label_of(why.reason)}, [&] {
      return "a message on " + problem::shown(message.topic) + " is not delivered: " + why.words;
    });
  }
  if (!is_traced()) return;
  tell_tracer({.what = trace::What::dropped, .message = message, .reason = why.words});
}

/// True if a message with these properties must pass correlations_, which then exists.
inline bool Session::is_correlated(std::string_view properties) {
  if (properties.empty() || !is_v5() ||
      !(find_property(properties, codec::Property::correlation_data) ||
        find_property(properties, codec::Property::response_topic)))
    return false;
  if (!correlations_) correlations_ = std::make_unique<Correlations>();
  return true;
}

/// Writes one PUBLISH. Returns false if it exceeds the client's Maximum Packet Size
/// [MQTT-3.1.2-24].
bool Session::send(WireForms& forms, const Delivery& delivery, QoS qos, std::uint16_t packet_id) {
  if (is_mounted_ || (is_v5() && (alias_maximum_out_ > 0 || !delivery.subscription_ids.empty())) ||
      is_correlated(forms.publication().properties)) {
    return send_special(forms, delivery, qos, packet_id);
  }
  const WireForms::Form& form = forms.get(is_v5(), packet_id != 0);
  if (form.packet_size(forms.publication()) > maximum_packet_size_) {
    lose(kTooLarge, forms.publication());
    return false;
  }
  char* at = output_.extend(form.bytes.size());
  std::memcpy(at, form.bytes.data(), form.bytes.size());
  at[0] = first_byte(qos, delivery);
  if (packet_id != 0) patch_packet_id(at + form.packet_id_offset, packet_id);
  if (form.payload_follows) output_.append_payload(forms.publication().share());
  count_delivery(forms.publication(), delivery, qos, packet_id);
  return true;
}

/// Like send(), but adds this receiver's own fields: subscription identifiers and topic alias.
/// It also removes the mount point, and keeps commands apart from other requests.
bool Session::send_special(WireForms& forms, const Delivery& delivery, QoS qos,
                           std::uint16_t packet_id) {
  mqtt::PublicationView& publication = forms.publication();
  codec::PublishHead head{
      .topic = unmounted(publication.topic),
      .forward_properties = publication.properties,
      .subscription_ids = delivery.subscription_ids,
      .message_expiry_s = remaining_expiry_s(publication.info, forms.now_ms()),
      .packet_id = packet_id,
      .qos = qos,
      .dup = delivery.dup,
      .retain = delivery.retain,
  };
  std::string properties;
  if (is_correlated(publication.properties))
    properties = correlations_->to_send(publication, forms.now_ms());
  if (!properties.empty()) head.forward_properties = properties;
  const std::size_t payload = publication.payload.size();
  if (alias_maximum_out_ > 0) use_alias(head, payload);
  if (codec::publish_size(head, payload, version_) > maximum_packet_size_) {
    lose(kTooLarge, publication);
    return false;
  }
  std::string& scratch = workspace_->encode_scratch;
  scratch.clear();
  codec::encode_publish_head(head, payload, version_, scratch);
  output_.append(scratch);
  if (payload >= WireForms::kReferenceFrom) {
    output_.append_payload(publication.share());
  } else {
    output_.append(publication.payload);
  }
  count_delivery(publication, delivery, qos, packet_id);
  return true;
}

/// Uses the topic's alias, or assigns one if any are left. Aliases are never reassigned. A new
/// alias is left out if it would make the packet too large for the client.
void Session::use_alias(codec::PublishHead& head, std::size_t payload) {
  if (!aliases_) aliases_ = std::make_unique<Aliases>();
  auto& out = aliases_->out;
  const absl::string_view topic(head.topic.data(), head.topic.size());
  if (const auto found = out.find(topic); found != out.end()) {
    head.topic_alias = found->second;
    head.topic = {};
    return;
  }
  if (out.size() >= alias_maximum_out_) return;
  head.topic_alias = static_cast<std::uint16_t>(out.size() + 1);
  if (codec::publish_size(head, payload, version_) > maximum_packet_size_) {
    head.topic_alias = 0;
  } else {
    out.emplace(std::string(head.topic), head.topic_alias);
  }
}

/// Queues a message that cannot be sent now. The queue may exceed max_queued_messages at first,
/// because the broker pauses the publishers instead of dropping messages. The limit is enforced
/// once the slow-receiver timeout has passed.
Session::Outcome Session::enqueue(WireForms& forms, const Delivery& delivery, QoS qos) {
  mqtt::PublicationView& publication = forms.publication();
  const Limits& limits = *limits_;
  SKALD_ASSERT(!persistent_ || qos == QoS::at_most_once);
  SendQueue& queue = own_queue();
  const std::size_t bytes = publication.size_bytes() + sizeof(SendQueue::Message) +
                            delivery.subscription_ids.size_bytes();
  const SendQueue::Size& with_id = queue.size(false);
  if (qos != QoS::at_most_once && !delivery.owed) {
    if (slow_ && with_id.messages >= limits.max_queued_messages)
      return overflow(kQueueFull, publication, true);
    if (with_id.bytes + bytes > limits.max_queued_bytes)
      return overflow(kQueueFull, publication, limits.caps_bytes);
  }
  queue.push(
      {.publication = publication.share(),
       .subscription_ids = {delivery.subscription_ids.begin(), delivery.subscription_ids.end()},
       .place = delivery.owed ? 0 : ++workspace_->last_place,
       .qos = qos,
       .retain = delivery.retain});
  queue.is_tight = queue.account().may_be_tight(waiting_bytes());
  ++counters_->deliveries_queued;
  if (is_traced()) [[unlikely]] {
    tell_tracer({.what = trace::What::queued,
                 .message = publication,
                 .reason = awaits_rights_ ? "the HTTP service is asked about the client's rights"
                           : first_feed() != 0
                               ? "the client gets the retained messages of a subscription first"
                               : "the client has not taken or acknowledged earlier messages"});
  }
  step_back_if_crowded();
  return Outcome::queued;
}

/// Sends from the queue, up to its first feed, while the output and the window have room.
void Session::pump(mqtt::TimeMs now_ms) {
  if (state_ != State::connected) return;
  bool is_shut = false;
  while (!is_output_full()) {
    const SendQueue::Message* first = queue_->next(is_shut);
    if (first == nullptr) return;
    const SendQueue::Message& next = *first;
    const bool has_id = next.qos != QoS::at_most_once;
    const mqtt::PublicationInfo& info = next.publication->info();
    if (info.expiry_ms != 0 && info.expiry_ms <= now_ms) {
      lose(kExpired, *next.publication);  // [MQTT-3.3.2-5]
    } else if (const auth::Decision right = right_to(next.publication->topic());
               right != auth::Decision::allowed) {  // rights may have been revoked meanwhile
      if (right == auth::Decision::unknown) return;
      lose(kNotAuthorized, *next.publication);
    } else {
      const QoS qos = allowed_qos(next.publication->topic(), next.qos);
      const std::uint16_t packet_id = qos != QoS::at_most_once ? take_own_slot(qos) : 0;
      if (qos != QoS::at_most_once && packet_id == 0) {
        is_shut = true;
        continue;
      }
      mqtt::PublicationView publication = mqtt::PublicationView::of(next.publication);
      workspace_->queue_forms.reset(publication, now_ms);
      const Delivery delivery{
          .granted = qos, .retain = next.retain, .subscription_ids = next.subscription_ids};
      if (!send(workspace_->queue_forms, delivery, qos, packet_id) && packet_id != 0)
        window_.release(packet_id);
    }
    queue_->pop(!has_id);
  }
}

std::optional<std::uint32_t> Session::stalled_at() const {
  if (state_ != State::connected) return std::nullopt;
  // Further messages of a group wait in its queue, where the session cannot see them.
  if (open_claims() > 0) {
    return persistent_ ? persistent_->out.given_back()
                       : static_cast<std::uint16_t>(window_.last_id() - window_.open());
  }
  if (persistent_) {
    const StoredFlow& out = persistent_->out;
    if ((out.free() > 0 && output_.empty()) || !out.behind()) return std::nullopt;
    return static_cast<std::uint32_t>(out.next());
  }
  if (!queue_ || queue_->first(false) == nullptr || !window_.is_shut()) return std::nullopt;
  return window_.last_id();
}

const mqtt::PublicationRef& Session::first_waiting() const {
  return queue_->first(false)->publication;
}

void Session::drop_queued() {
  SKALD_ASSERT(state_ == State::closed);
  if (!queue_) return;
  queue_->give_back();
  queue_.reset();
}

}  // namespace skald::session
