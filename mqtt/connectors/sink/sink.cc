#include "mqtt/connectors/sink/sink.h"

#include "config/base/utf8.h"
#include "config/keys.h"
#include "config/sinks.h"
#include "mqtt/access/auth/authority.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/codec/utf8.h"
#include "mqtt/state/queue/names.h"

namespace skald::sink {

using client::Event;

namespace {

std::string printable_reason(std::string_view text) {
  return config::escaped(whole_characters(text, Sink::kReasonBytes));
}

}  // namespace

std::string Sink::queue() const { return std::string(config::kSinkQueue) + options_.name; }

// -- the node

void Sink::connected() {
  codec::Connect connect;
  connect.version = codec::Version::v5;
  connect.client_id = std::string(auth::kOwnClientIds) + queue() + ":" + std::to_string(seed_);
  client_.connect(connect);
  is_connected_ = true;
}

void Sink::close(const std::string& why, std::uint64_t now_ms) {
  client_.disconnect();
  batcher_.clear();
  births_.reset();
  unshaped_.clear();
  is_connected_ = is_subscribed_ = false;
  const bool lasts = ++tries_ > kQuietTries;
  if (lasts) note_error(why, now_ms);
  connect_ms_ = now_ms + (lasts ? 8 * kReconnectMs : kReconnectMs);
}

void Sink::drop_copies(std::uint64_t now_ms) {
  if (is_connected_) close("messages are erased", now_ms);
  last_failure_.remote_text = stats_.remote_text = stats_.without_birth_topic = "";
}

std::size_t Sink::received(std::string_view in, std::uint64_t now_ms) {
  std::size_t taken = 0;
  while (is_connected_ && reads()) {
    if (!unshaped_.empty() && births_->is_loaded()) {
      shape(std::move(unshaped_.front()), now_ms);
      unshaped_.pop_front();
      continue;
    }
    const Event event = client_.read(in.substr(taken));
    if (event.kind == Event::Kind::none) break;
    taken += event.frame.bytes.size();
    if (!births_ || !births_->hear(event)) on_event(event, now_ms);
  }
  return taken;
}

void Sink::on_event(const Event& event, std::uint64_t now_ms) {
  if (event.kind == Event::Kind::message) {
    on_message(std::make_unique<Message>(event.frame.body, now_ms), now_ms);
  } else if (event.kind == Event::Kind::accepted) {
    if (!shaper_) return close("`select` cannot run: " + shaper_.error().message, now_ms);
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

/// Absent unless the message is a birth or data that this sink decodes.
std::optional<SparkplugTopic> Sink::topic_of_metrics(const Message& message) const {
  const std::optional<SparkplugTopic> topic = shaper_->sparkplug_topic(message);
  return topic && topic->kind != SparkplugTopic::Kind::other ? topic : std::nullopt;
}

void Sink::on_message(std::unique_ptr<Message> message, std::uint64_t now_ms) {
  if (!births_ && topic_of_metrics(*message)) births_.emplace(options_, client_);
  if (births_ && !births_->is_loaded()) return unshaped_.push_back(std::move(message));
  shape(std::move(message), now_ms);
}

void Sink::shape(std::unique_ptr<Message> message, std::uint64_t now_ms) {
  Outcome refusal{Outcome::Kind::refused};
  if (message->id.empty()) {
    refusal.why = "it was published at a node of a release without sinks";
    return refuse(*message, refusal, now_ms);
  }
  const std::optional<SparkplugTopic> topic = topic_of_metrics(*message);
  if (topic) births_->set_room(room_);
  const MetricNames* const birth = topic ? births_->take(*topic, *message) : nullptr;
  if (const Status shaped = shaper_->shape(*message, birth); !shaped) {
    refusal.why = options_.select.empty() ? "it cannot be encoded" : "`select` fails for it";
    if (topic) refusal.why = "its metrics cannot be made into rows";
    if (shaper_->lacked_birth()) {
      refusal.why = "no birth explains its metrics; ask its edge node for a rebirth";
      ++stats_.without_birth;
      stats_.without_birth_topic = message->topic;
    }
    refusal.remote_text = shaped.error().message;
    return refuse(*message, refusal, now_ms);
  }
  stats_.bad_metrics += shaper_->bad_metrics();
  if (message->row_count() > 0) return batcher_.add(std::move(message));
  ++stats_.without_rows;
  refused_ = 0;
  acknowledge(message->packet_id);
}

void Sink::acknowledge(std::uint16_t packet_id) {
  if (!births_) return client_.send(codec::PacketType::puback, packet_id);
  codec::Ack ack;
  ack.type = codec::PacketType::puback;
  ack.packet_id = packet_id;
  births_->acknowledge(ack);
}

void Sink::refuse(const Message& message, const Outcome& refusal, std::uint64_t now_ms) {
  codec::Ack ack;
  ack.type = codec::PacketType::puback;
  ack.packet_id = message.packet_id;
  ack.reason = codec::ReasonCode::implementation_specific_error;
  ack.reason_string = printable_reason(refusal.full_text());
  if (!codec::is_mqtt_string(*ack.reason_string)) ack.reason_string.reset();
  births_ ? births_->acknowledge(ack) : client_.send(ack);
  ++stats_.dead_letters;
  const std::string to = std::string(config::kSinkDeadQueue) + options_.name;
  const std::string why = printable_reason(refusal.why);
  note_error(++refused_ < kSuspiciousRun ? "a message goes to " + to + ": " + why
                                         : "every message is refused, and goes to " + to +
                                               ", from where `requeue` brings it back: " + why,
             now_ms, printable_reason(refusal.remote_text));
}

// -- the target

/// Batches wait until all pending acks have been written to the node. The caller
/// is blocked while it sends a batch, so they would otherwise be delayed.
std::uint64_t Sink::due_ms() const {
  const bool may_send = is_subscribed_ ? client_.output().empty() : keeps_lines();
  return may_send ? batcher_.due_ms() : UINT64_MAX;
}

std::optional<Batch> Sink::next(std::uint64_t now_ms) {
  return now_ms < due_ms() ? std::nullopt : batcher_.next(now_ms);
}

void Sink::answered(const Outcome& outcome, std::uint64_t now_ms) {
  const Batcher::Settled settled = batcher_.answered(outcome, now_ms);
  for (const std::uint16_t id : settled.taken) acknowledge(id);
  stats_.delivered += settled.taken.size();
  stats_.resent += settled.resent;
  if (!settled.taken.empty()) refused_ = 0;
  if (settled.failure) {
    target_fails_ = true;
    ++stats_.failures;
    last_failure_ = *settled.failure;
    note_error(printable_reason(last_failure_.why), now_ms,
               printable_reason(last_failure_.remote_text));
  } else if (batcher_.has_target()) {
    target_fails_ = false;
    if (std::exchange(has_warned_, false))
      notices_.push_back({Notice::Level::info, "sink " + options_.name + ": the target is back"});
  }
  for (const auto& [message, refusal] : settled.sorted_out) {
    if (settled.has_others) refused_ = 0;
    refuse(*message, {.why = refusal.why, .remote_text = refusal.remote_text}, now_ms);
  }
  if (!settled.dead) return;
  Outcome refusal = settled.failure.value_or(outcome);
  if (settled.is_out_of_tries)
    refusal.why = "after " + std::to_string(options_.max_tries) + " tries, " + refusal.why;
  refuse(*settled.dead, refusal, now_ms);
}

// -- operators

void Sink::skip(std::string_view id, std::uint64_t now_ms) {
  if (blocking() == nullptr || blocking()->id != id) return;
  Outcome refusal = last_failure_;
  refusal.why = "an operator has skipped it; " + refusal.why;
  refuse(*batcher_.take_blocking(), refusal, now_ms);
}

void Sink::note_error(std::string text, std::uint64_t now_ms, std::string remote_text) {
  if (now_ms >= log_ms_) {
    log_ms_ = now_ms + kLogEveryMs;
    has_warned_ = target_fails_;
    const char* const hint = remote_text.empty() ? "" : "; `skald ctl sinks` shows the details";
    const std::string blocked =
        blocking() == nullptr ? "" : ": the message " + std::string(blocking()->id) + " blocks it";
    notices_.push_back(
        {Notice::Level::warning, "sink " + options_.name + blocked + ": " + text + hint});
  }
  stats_.last_error = std::move(text);
  stats_.remote_text = std::move(remote_text);
  stats_.last_error_ms = now_ms;
}

const char* Sink::state() const {
  if (target_fails_ || tries_ > kQuietTries || refused_ >= kSuspiciousRun) return "failing";
  return is_subscribed_ && batcher_.has_target() ? "running" : "starting";
}

}  // namespace skald::sink
