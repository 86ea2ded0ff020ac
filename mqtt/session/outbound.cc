// Sends publishes to the client, queues those that must wait, and assigns topic aliases
// [MQTT-3.3.4, 4.9].
#include <absl/strings/string_view.h>

#include <algorithm>
#include <cstring>

#include "config/base/assert.h"
#include "config/problems/kinds.h"
#include "mqtt/codec/encoder.h"
#include "mqtt/session/persistent.h"
#include "mqtt/session/session.h"
#include "mqtt/trace/event.h"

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

/// A session may hold this much, however full its tenant is.
constexpr std::size_t kAlwaysBytes = 16 * 1024;

}  // namespace

inline Session::Queue& Session::own_queue() {
  if (!queue_) queue_ = std::make_unique<Queue>(workspace_->delivery_memory.of(tenant_));
  return *queue_;
}

/// True if the session has used half of its share of the memory. Requires: queue_ is set.
bool Session::nears_share() const {
  if (!queue_->is_tight) return false;
  const std::size_t held = waiting_bytes();
  return held > kAlwaysBytes / 2 && held > queue_->account.room_for(held, false);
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
         own_queue().account.room_for(held, is_awaited) > 0;
}

Session::Outcome Session::drop_for_room(const mqtt::PublicationView& publication, QoS qos) {
  lose(qos == QoS::at_most_once ? kQos0Slow : kNoShare, publication);
  if (qos != QoS::at_most_once) workspace_->most_affected.add(tenant_, client_id_);
  return Outcome::dropped;
}

void Session::recount_output() {
  if (state_ != State::connected) return;
  Queue& queue = own_queue();
  queue.account.remove(std::exchange(queue.output_bytes, output_.own_bytes()));
  queue.account.add(queue.output_bytes);
  // The output loses references at its front, and gains them at its end.
  std::vector<mqtt::PublicationRef>& counted = queue.output_payloads;
  std::size_t sent = 0;
  while (sent < counted.size() && (counted.size() - sent > output_.references() ||
                                   &*counted[sent] != &*output_.reference(0))) {
    queue.account.remove(workspace_->payloads.remove(*counted[sent++]));
  }
  counted.erase(counted.begin(), counted.begin() + static_cast<std::ptrdiff_t>(sent));
  while (counted.size() < output_.references()) {
    counted.push_back(output_.reference(counted.size()));
    queue.account.add(workspace_->payloads.add(*counted.back()));
  }
  queue.is_tight = queue.account.may_be_tight(waiting_bytes());
  if (waiting_bytes() == 0) queue_.reset();
}

/// Takes a message that leaves the queue out of all counts.
inline void Session::give_back(const Queued& queued) {
  const std::size_t own_bytes = sizeof(Queued) + std::span(queued.subscription_ids).size_bytes();
  const std::size_t bytes = own_bytes + queued.publication->size_bytes();
  if (queued.qos == QoS::at_most_once) --queue_->at_most_once;
  if (queued.owed) {
    --queue_->retained;
    queue_->retained_bytes -= bytes;
  }
  queue_->bytes -= bytes;
  queue_->account.remove(own_bytes + workspace_->payloads.remove(*queued.publication));
}

void Session::erase_queued(absl::FunctionRef<bool(const mqtt::PublicationView&)> is_erased) {
  if (!queue_) return;
  std::erase_if(queue_->messages, [&](const Queued& one) {
    const bool goes = is_erased(mqtt::PublicationView::of(one.publication));
    if (goes) give_back(one);
    return goes;
  });
}

bool Session::behind(bool qos0) const {
  if (qos0 && output_.size() > limits_->output_high_water_bytes) return true;
  if (!queue_) return false;
  if (nears_share()) return true;
  if (qos0 && queue_->at_most_once == 0) return false;  // such messages pass the queue
  return queued() - queue_->retained > limits_->max_queued_messages / 2 ||
         queue_->bytes > limits_->max_queued_bytes / 2;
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
  const QoS qos = std::min(forms.publication().info.qos, delivery.granted);
  const auth::Decision right = right_to(forms.publication().topic);
  if (right == auth::Decision::denied) [[unlikely]] {
    lose(kNotAuthorized, forms.publication());
    return Outcome::dropped;
  }
  if ((queue_ && queue_->is_tight) || forms.publication().payload.size() > kAlwaysBytes) {
    if (!is_within_share(forms.publication(), delivery, qos))
      return drop_for_room(forms.publication(), qos);
  }
  const bool is_held = right == auth::Decision::unknown;
  const std::size_t limit = limits_->output_max_bytes;
  if (qos == QoS::at_most_once) {
    const bool must_drop = (slow() && behind(true)) || output_.size() > limit;
    if (must_drop) {
      lose(kQos0Slow, forms.publication());
      return Outcome::dropped;
    }
    if (is_held || (queue_ && queue_->at_most_once > 0)) [[unlikely]]
      return enqueue(forms, delivery, qos);
    return send(forms, delivery, qos, 0) ? Outcome::sent : Outcome::dropped;
  }
  // Queue the message if it cannot be sent now: a permission lookup is pending, earlier messages
  // are queued, or the output buffer is full. A full send window is handled below.
  if (is_held || (queue_ && !queue_->messages.empty()) || output_.size() > limit) {
    return enqueue(forms, delivery, qos);
  }
  const std::uint16_t packet_id = take_own_slot(qos);
  if (packet_id == 0) return enqueue(forms, delivery, qos);
  if (!send(forms, delivery, qos, packet_id)) {
    window_.release(packet_id);
    return Outcome::dropped;
  }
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

/// Counts and traces a message that the client will not get.
void Session::lose(const Loss& why, const trace::Message& message) {
  ++counters_->dropped[why.reason];
  if (&why != &kExpired) {
    const bool was_promised = &why != &kQos0Slow && message.qos != QoS::at_most_once;
    const problem::Kind kind = &why == &kNotAuthorized ? problem::Kind::access_denied
                               : was_promised          ? problem::Kind::messages_dropped
                                                       : problem::Kind::messages_skipped;
    workspace_->symptoms.add(kind, tenant_, client_id_, [&] {
      return "a message on " + problem::shown(message.topic) + " is not delivered: " + why.words;
    });
  }
  if (!is_traced()) return;
  tell_tracer({.what = trace::What::dropped, .message = message, .reason = why.words});
}

/// Writes one PUBLISH. Returns false if it exceeds the client's Maximum Packet Size
/// [MQTT-3.1.2-24].
bool Session::send(WireForms& forms, const Delivery& delivery, QoS qos, std::uint16_t packet_id) {
  if (is_v5() && (alias_maximum_out_ > 0 || !delivery.subscription_ids.empty())) {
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
bool Session::send_special(WireForms& forms, const Delivery& delivery, QoS qos,
                           std::uint16_t packet_id) {
  mqtt::PublicationView& publication = forms.publication();
  codec::PublishHead head{
      .topic = publication.topic,
      .forward_properties = publication.properties,
      .subscription_ids = delivery.subscription_ids,
      .message_expiry_s = remaining_expiry_s(publication.info, forms.now_ms()),
      .packet_id = packet_id,
      .qos = qos,
      .dup = delivery.dup,
      .retain = delivery.retain,
  };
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
  tenant::Budget::Account& account = own_queue().account;
  const bool limited = !delivery.owed && slow_;
  const std::size_t bytes =
      publication.size_bytes() + sizeof(Queued) + delivery.subscription_ids.size_bytes();
  if ((limited && queued() - queue_->retained >= limits.max_queued_messages) ||
      queue_->bytes + bytes > limits.max_queued_bytes) {
    lose(kQueueFull, publication);
    workspace_->most_affected.add(tenant_, client_id_);
    return Outcome::dropped;
  }
  const mqtt::PublicationRef& shared = publication.share();
  if (qos == QoS::at_most_once) ++queue_->at_most_once;
  if (delivery.owed) {
    ++queue_->retained;
    queue_->retained_bytes += bytes;
  }
  queue_->bytes += bytes;
  account.add(sizeof(Queued) + delivery.subscription_ids.size_bytes() +
              workspace_->payloads.add(*shared));
  queue_->is_tight = account.may_be_tight(waiting_bytes());
  queue_->messages.push_back(
      {.publication = shared,
       .subscription_ids = {delivery.subscription_ids.begin(), delivery.subscription_ids.end()},
       .qos = qos,
       .retain = delivery.retain,
       .owed = delivery.owed});
  ++counters_->deliveries_queued;
  if (is_traced()) [[unlikely]] {
    tell_tracer({.what = trace::What::queued,
                 .message = publication,
                 .reason = awaits_rights_
                               ? "the HTTP service is asked about the client's rights"
                               : "the client has not taken or acknowledged earlier messages"});
  }
  return Outcome::queued;
}

/// Sends from the queue while the window has room.
void Session::pump(mqtt::TimeMs now_ms) {
  if (state_ != State::connected) return;
  while (!queue_->messages.empty() && output_.size() <= limits_->output_max_bytes) {
    Queued& next = queue_->messages.front();
    const mqtt::PublicationInfo& info = next.publication->info();
    if (info.expiry_ms != 0 && info.expiry_ms <= now_ms) {
      lose(kExpired, *next.publication);  // [MQTT-3.3.2-5]
    } else if (const auth::Decision right = right_to(next.publication->topic());
               right != auth::Decision::allowed) {  // rights may have been revoked meanwhile
      if (right == auth::Decision::unknown) return;
      lose(kNotAuthorized, *next.publication);
    } else {
      const bool has_id = next.qos != QoS::at_most_once;
      const std::uint16_t packet_id = has_id ? take_own_slot(next.qos) : 0;
      if (has_id && packet_id == 0) return;
      mqtt::PublicationView publication = mqtt::PublicationView::of(next.publication);
      workspace_->queue_forms.reset(publication, now_ms);
      const Delivery delivery{
          .granted = next.qos, .retain = next.retain, .subscription_ids = next.subscription_ids};
      if (!send(workspace_->queue_forms, delivery, next.qos, packet_id)) {
        if (has_id) window_.release(packet_id);
      }
    }
    give_back(next);
    queue_->messages.pop_front();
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
  if (!queue_ || queue_->messages.empty() || !window_.is_shut()) return std::nullopt;
  return window_.last_id();
}

const mqtt::PublicationRef& Session::first_waiting() const {
  return queue_->messages.front().publication;
}

void Session::drop_queued() {
  SKALD_ASSERT(state_ == State::closed);
  if (!queue_) return;
  for (const Queued& queued : queue_->messages) give_back(queued);
  queue_->account.remove(queue_->output_bytes);
  for (const mqtt::PublicationRef& one : queue_->output_payloads)
    queue_->account.remove(workspace_->payloads.remove(*one));
  queue_.reset();
}

}  // namespace skald::session
