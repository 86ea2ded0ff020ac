#include "mqtt/broker/streams/stream_reader.h"

#include <algorithm>
#include <charconv>

#include "mqtt/broker/loop/timing_wheel.h"
#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/stream/guards.h"

namespace skald::broker {

using session::Session;

namespace {

constexpr std::uint64_t kNsPerMs = 1'000'000;

void put_number(std::string& properties, std::string_view name, std::uint64_t number) {
  char digits[20];
  queue::put_user_property(properties, name,
                           {digits, std::to_chars(digits, digits + 20, number).ptr});
}

}  // namespace

StreamReader::StreamReader(LoopState& loop, StreamFetches& fetches, Session& session,
                           std::uint64_t number, Subscription subscription,
                           const stream::Layout& layout, stream::Position position,
                           std::function<void()> heard)
    : committed_ms(loop.now_ms),
      loop_(loop),
      fetches_(fetches),
      session_(session),
      number_(number),
      filter_(std::move(subscription.filter)),
      parsed_(topic::parse_stream(filter_)),
      granted_(subscription.granted),
      source_(std::make_shared<StreamFetches::Source>(
          fetches, std::string(session.tenant()), std::string(parsed_.name), layout,
          stream::Scan::Options{.filter = std::string(parsed_.filter),
                                .position = std::move(position),
                                .follows = true,
                                .buffer_bytes = kLeastBufferBytes},
          [this, heard = std::move(heard)] {
            is_waiting_ = false;
            heard();
          })),
      sent_(source_->scan.cursors().size()),
      replay_rate_(layout.replay_rate),
      due_ns_(loop.now_ms * kNsPerMs) {}

void StreamReader::send(session::WireForms& forms, bool retries) {
  if (is_paused_ || is_waiting_) return;
  if (blocked_ms_ >= kStallMs) {
    if (!session_.request_turn(session::Source::streams, granted_.options.qos)) return;
    blocked_ms_ = 0;
  }
  while (stream::Cursor* const cursor = source_->scan.next()) {
    if (!is_within_rate() || !send_one(forms, *cursor)) break;
    taken_bytes_ += cursor->front().size_bytes();
    cursor->pop();
    blocked_ms_ = 0;
  }
  resize_buffer();
  fetches_.ask(source_, retries);
  is_waiting_ = source_->scan.is_waiting();
}

void StreamReader::resize_buffer() {
  source_->scan.resize(std::min(kLeastBufferBytes + earlier_bytes_ + taken_bytes_, kBufferBytes));
}

/// A reader that is held up saves the allowance of two ticks, so a late tick costs it nothing.
bool StreamReader::is_within_rate() {
  if (replay_rate_ == 0) return true;
  due_ns_ = std::max(due_ns_, (loop_.now_ms - 2 * TimingWheel::kTickMs) * kNsPerMs);
  return due_ns_ <= loop_.now_ms * kNsPerMs;
}

/// Returns false if the message has to wait.
bool StreamReader::send_one(session::WireForms& forms, stream::Cursor& cursor) {
  const auto& [options, id] = granted_;
  const codec::QoS qos = session_.allowed_qos(
      cursor.front().topic, std::min(cursor.front().info.qos, options.qos), filter_);
  if (!session_.request_turn(session::Source::streams, qos)) return false;
  mqtt::PublicationView message = cursor.front();
  message.tenant = session_.tenant();
  Session::Offer offer = session_.judge_read(message, parsed_.prefix.size(), loop_.now_ms);
  const auto index = static_cast<std::size_t>(&cursor - source_->scan.cursors().data());
  const std::uint64_t claim = cursor.offset() * config::kMaxPartitions + index;
  if (offer == Session::Offer::taken) {
    if (!parsed_.prefix.empty())
      message.topic = topic_.assign(parsed_.prefix).append(session_.unmounted(message.topic));
    if (session_.is_v5()) {
      properties_ = message.properties;
      put_number(properties_, "ts", message.info.stamp_ms * 1000);
      put_number(properties_, "partition", cursor.partition());
      put_number(properties_, "offset", cursor.offset());
      if (cursor.stamp())
        queue::put_user_property(properties_, "skald-id", cursor.stamp()->id().text());
      message.properties = properties_;
    }
    forms.reset(message, loop_.now_ms);
    offer = session_.send_claim(forms,
                                {.granted = qos,
                                 .retain = options.retain_as_published && message.info.retain,
                                 .subscription_ids = {&id, id == 0 ? 0U : 1U}},
                                {session::Source::streams, number_, claim});
  }
  if (offer == Session::Offer::later) return false;
  if (offer == Session::Offer::taken && replay_rate_ != 0)
    due_ns_ += 1000 * kNsPerMs / replay_rate_;
  if (offer == Session::Offer::taken && qos != codec::QoS::at_most_once) {
    sent_[index].add(claim, qos);
  } else {
    has_finished_some = true;
  }
  return true;
}

void StreamReader::acknowledged(std::uint64_t claim) {
  has_finished_some |= sent_[claim % config::kMaxPartitions].remove(claim);
}

void StreamReader::tick() {
  if ((period_ms_ += TimingWheel::kTickMs) >= kPeriodMs) {
    period_ms_ = 0;
    const bool was_busy = std::exchange(earlier_bytes_, std::exchange(taken_bytes_, 0)) > 0;
    if (was_busy) {
      resize_buffer();
      source_->scan.shed();
      fetches_.recount(*source_);
    }
  }
  if (blocked_ms_ >= kStallMs || !session_.is_full_for(granted_.options.qos)) return;
  if ((blocked_ms_ += TimingWheel::kTickMs) >= kStallMs) drop_messages();
}

void StreamReader::pause(bool pauses) {
  if (std::exchange(is_paused_, pauses) != pauses && pauses) drop_messages();
}

void StreamReader::drop_messages() {
  for (stream::Cursor& cursor : source_->scan.cursors()) cursor.drop();
  fetches_.recount(*source_);
  std::string().swap(topic_);
  std::string().swap(properties_);
}

stream::Position StreamReader::position() const {
  stream::Position position = source_->scan.position();
  for (std::size_t i = 0; i < sent_.size(); ++i) {
    if (sent_[i].empty() || !SKALD_GUARD(stream::Guard::kPositionAwaitsAcks)) continue;
    position.offsets[i] =
        std::min(position.offsets[i], sent_[i].oldest().claim / config::kMaxPartitions);
  }
  return position;
}

bool StreamReader::awaits_acks() const { return !std::ranges::all_of(sent_, &SentClaims::empty); }

}  // namespace skald::broker
