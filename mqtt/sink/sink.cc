#include "mqtt/sink/sink.h"

#include "config/base/utf8.h"
#include "config/keys.h"
#include "config/sinks.h"
#include "mqtt/auth/authority.h"
#include "mqtt/codec/reasons.h"
#include "mqtt/queue/names.h"

namespace skald::sink {

using client::Event;

namespace {

std::string printable_reason(std::string_view text) {
  return config::escaped(whole_characters(text, Sink::kReasonBytes));
}

}  // namespace

std::string Sink::queue() const { return std::string(config::kSinkQueue) + options_.name; }
std::string Sink::dead_queue() const { return std::string(config::kSinkDeadQueue) + options_.name; }

// -- the node

void Sink::connected() {
  codec::Connect connect;
  connect.version = codec::Version::v5;
  connect.client_id = std::string(auth::kOwnClientIds) + queue();
  client_.connect(connect);
  is_connected_ = true;
}

void Sink::close(const std::string& why, std::uint64_t now_ms) {
  client_.disconnect();
  batcher_.clear();
  is_connected_ = is_subscribed_ = false;
  const bool lasts = ++tries_ > kQuietTries;
  if (lasts) note_error(why, now_ms);
  connect_ms_ = now_ms + (lasts || is_dead_queue_full_ ? 8 * kReconnectMs : kReconnectMs);
}

std::size_t Sink::received(std::string_view in, std::uint64_t now_ms) {
  std::size_t taken = 0;
  while (is_connected_) {
    const Event event = client_.read(in.substr(taken));
    if (event.kind == Event::Kind::none) break;
    taken += event.frame.bytes.size();
    on_event(event, now_ms);
  }
  return taken;
}

void Sink::on_event(const Event& event, std::uint64_t now_ms) {
  if (event.kind == Event::Kind::message) {
    auto message = std::make_unique<Message>(event.frame.body);
    if (!message->id.empty()) return batcher_.add(std::move(message));
    send_dead_letter(
        *message, {Outcome::Kind::refused, "it was published at a node of a release without sinks"},
        now_ms);
  } else if (event.kind == Event::Kind::ack) {
    on_dead_letter_ack(event, now_ms);
  } else if (event.kind == Event::Kind::accepted) {
    codec::Subscribe subscribe;
    subscribe.entries = {
        {queue::alias_of(queue()) + "/" + options_.filter, {codec::QoS::at_least_once}}};
    client_.request(std::move(subscribe));
  } else if (event.is_end()) {
    close("its own node" + event.full_text(), now_ms);
  } else if (event.reason == codec::ReasonCode::topic_filter_invalid) {
    close(
        "its queue is missing or has another filter; restart with that filter, or drop the queue "
        "by `undeclare " +
            queue() + "` and reload",
        now_ms);
  } else if (codec::is_error(event.reason)) {
    close(std::string("it cannot read its queue: ") + codec::name(event.reason), now_ms);
  } else if (event.kind == Event::Kind::done) {
    is_subscribed_ = true;
    tries_ = 0;
  }
}

/// Publishes the dead letter under the packet id of the original message. Its PUBACK then tells
/// which original to acknowledge.
void Sink::send_dead_letter(const Message& message, const Outcome& refusal, std::uint64_t now_ms) {
  const std::string to = dead_queue();
  codec::PublishHead head;
  head.topic = to;
  head.packet_id = message.packet_id;
  head.qos = codec::QoS::at_least_once;
  client_.send(head, message.as_dead_letter(queue(), printable_reason(refusal.full_text())));
  if (is_dead_queue_full_) return;
  const std::string why = printable_reason(refusal.why);
  note_error(++refused_ < kSuspiciousRun ? "a message goes to " + to + ": " + why
                                         : "every message is refused, and goes to " + to +
                                               ", from where `requeue` brings it back: " + why,
             now_ms, printable_reason(refusal.remote_text));
}

void Sink::on_dead_letter_ack(const Event& ack, std::uint64_t now_ms) {
  is_dead_queue_full_ = ack.reason != codec::ReasonCode::success;
  if (!is_dead_queue_full_) {
    ++stats_.dead_letters;
    return client_.send(codec::PacketType::puback, ack.id);
  }
  note_error("it waits, because " + dead_queue() +
                 " takes no more dead letters; read, `requeue` or `purge` that queue",
             now_ms);
  close(stats_.last_error, now_ms);  // the message returns to its queue
}

// -- the target

/// Batches wait until all pending acks and dead letters have been written to the node. The caller
/// is blocked while it sends a batch, so they would otherwise be delayed.
std::uint64_t Sink::due_ms() const {
  return is_subscribed_ && client_.output().empty() ? batcher_.due_ms() : UINT64_MAX;
}

std::optional<Batch> Sink::next(std::uint64_t now_ms) {
  return now_ms < due_ms() ? std::nullopt : batcher_.next(now_ms);
}

void Sink::answered(const Outcome& outcome, std::uint64_t now_ms) {
  const Batcher::Settled settled = batcher_.answered(outcome, now_ms);
  for (const std::uint16_t id : settled.taken) client_.send(codec::PacketType::puback, id);
  stats_.delivered += settled.taken.size();
  if (!settled.taken.empty()) {
    refused_ = 0;
    is_dead_queue_full_ = false;
  }
  target_fails_ = !batcher_.has_target();
  if (settled.dead) send_dead_letter(*settled.dead, outcome, now_ms);
  if (target_fails_) {
    ++stats_.failures;
    note_error(printable_reason(outcome.why), now_ms, printable_reason(outcome.remote_text));
  } else if (std::exchange(has_warned_, false)) {
    notices_.push_back({Notice::Level::info, "sink " + options_.name + ": the target is back"});
  }
}

// -- operators

void Sink::note_error(std::string text, std::uint64_t now_ms, std::string remote_text) {
  if (now_ms >= log_ms_) {
    log_ms_ = now_ms + kLogEveryMs;
    has_warned_ = target_fails_;
    const char* const hint =
        remote_text.empty() ? "" : "; `skald ctl sinks` shows the target's text";
    notices_.push_back({Notice::Level::warning, "sink " + options_.name + ": " + text + hint});
  }
  stats_.last_error = std::move(text);
  stats_.remote_text = std::move(remote_text);
  stats_.last_error_ms = now_ms;
}

const char* Sink::state() const {
  if (target_fails_ || is_dead_queue_full_ || tries_ > kQuietTries || refused_ >= kSuspiciousRun)
    return "failing";
  return is_subscribed_ && batcher_.has_target() ? "running" : "starting";
}

}  // namespace skald::sink
