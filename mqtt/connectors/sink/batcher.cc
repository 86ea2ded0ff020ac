#include "mqtt/connectors/sink/batcher.h"

#include <algorithm>
#include <utility>

namespace skald::sink {

void Batcher::add(std::unique_ptr<Message> message) {
  bytes_ += message->size();
  waiting_.push_back(std::move(message));
}

void Batcher::clear() {
  waiting_.clear();
  sent_.clear();
  bytes_ = 0;
  tries_ = blamed_tries_ = 0;
}

std::uint64_t Batcher::due_ms() const {
  if (!has_target_) return retry_ms_;
  if (resend_log_.due() != nullptr) return 0;
  if (waiting_.empty() || resend_log_.is_full())
    return resend_log_.empty() ? UINT64_MAX : sent_ms_ + kProbeMs;
  if (waiting_.size() >= size_ || bytes_ >= options_.batch_bytes) return 0;
  return std::min(sent_ms_, waiting_.front()->time_ms + kBacklogMs) + options_.linger_ms;
}

std::optional<Batch> Batcher::next(std::uint64_t now_ms) {
  if (now_ms < due_ms()) return std::nullopt;
  sent_.clear();
  sent_ms_ = now_ms;
  is_resend_ = resend_log_.due() != nullptr;
  if (is_resend_) return Batch{resend_log_.due()};
  std::size_t bytes = 0, rows = 0;
  for (const auto& message : waiting_) {
    bytes += message->size();
    rows += message->row_count();
    const bool is_too_much = bytes > options_.batch_bytes || rows > kMaxRows;
    if (sent_.size() == size_ || (!sent_.empty() && is_too_much) || resend_log_.is_full()) break;
    sent_.push_back(message.get());
  }
  return sent_;
}

Batcher::Settled Batcher::answered(const Outcome& outcome, std::uint64_t now_ms) {
  pace(outcome, now_ms);
  if (is_resend_) {
    Settled settled;
    settled.resent = resend_log_.answered_due(outcome, now_ms);
    return settled;
  }
  resend_log_.answered(sent_, outcome, now_ms);
  Settled settled = settle(outcome);
  const bool blocks = sent_.size() == 1 && outcome.kind == Outcome::Kind::failed &&
                      outcome.blame != Outcome::Blame::none && settled.taken.empty();
  tries_ = blocks ? tries_ + 1 : 0;
  blamed_tries_ = blocks ? blamed_tries_ + (outcome.blame == Outcome::Blame::batch ? 1 : 0) : 0;
  settled.is_out_of_tries = options_.max_tries > 0 && blamed_tries_ >= options_.max_tries;
  if (settled.is_out_of_tries) settled.dead = take_blocking();
  return settled;
}

std::unique_ptr<Message> Batcher::take_blocking() {
  std::unique_ptr<Message> message = std::move(waiting_.front());
  waiting_.pop_front();
  bytes_ -= message->size();
  tries_ = blamed_tries_ = 0;
  pause_ms_ = retry_ms_ = 0;
  return message;
}

/// Sets the pause before the next batch, and its size.
void Batcher::pace(const Outcome& outcome, std::uint64_t now_ms) {
  const bool is_taken = outcome.kind == Outcome::Kind::taken;
  has_target_ =
      is_taken || (outcome.kind == Outcome::Kind::refused && (is_resend_ || !sent_.empty()));
  if (has_target_) {
    // A resend says nothing about a message that blocks the sink, so it does not end its pauses.
    if (!is_resend_) pause_ms_ = 0;
  } else {
    pause_ms_ =
        std::clamp(2 * pause_ms_, kFirstPauseMs, std::uint64_t{1000} * options_.retry_max_s);
    retry_ms_ = now_ms + std::max(random_.between(pause_ms_ / 2, pause_ms_),
                                  std::min(outcome.retry_after_ms, kRetryAfterMaxMs));
  }
  if (is_resend_ || !outcome.bad_rows.empty()) return;
  if (!sent_.empty() && !is_taken) size_ = (sent_.size() + 1) / 2;
  // Double the batch size after a success. If the answer was slow, add only a sixteenth, because a
  // doubled batch could time out. Growing is still worthwhile then, because some targets take the
  // same time for any batch size.
  const bool is_slow = now_ms - sent_ms_ >= options_.timeout_ms / 3;
  if (is_taken) size_ = std::min(size_ + (is_slow ? size_ / 16 + 1 : size_), most_);
}

/// Removes the messages that have arrived or are dead, and the rows that have arrived.
Batcher::Settled Batcher::settle(const Outcome& outcome) {
  std::size_t row = 0;
  const auto has_next_arrived = [&] {
    return (++row <= outcome.taken.size() && outcome.taken[row - 1]) ||
           outcome.kind == Outcome::Kind::taken;
  };
  Settled settled;
  for (std::size_t i = 0; i < sent_.size(); ++i) {
    std::unique_ptr<Message>& message = waiting_[i];
    bytes_ -= message->size();
    const auto bad = outcome.bad_rows.lower_bound(row);
    if (message->rows) {
      for (MadeRow& one : std::exchange(*message->rows, {})) {
        if (!has_next_arrived()) message->rows->push_back(std::move(one));
      }
    }
    if (message->rows ? message->rows->empty() : has_next_arrived()) {
      settled.taken.push_back(message->packet_id);
      message.reset();
    } else if (bad != outcome.bad_rows.end() && bad->first < row) {
      settled.sorted_out.emplace_back(std::move(message), bad->second);
    } else if (outcome.kind == Outcome::Kind::refused && sent_.size() == 1) {
      settled.dead = std::move(message);
    } else {
      bytes_ += message->size();
    }
  }
  settled.has_others = settled.sorted_out.size() < sent_.size();
  // The others go again at once, and without new messages, among which would be the next bad one.
  const std::size_t left = sent_.size() - settled.sorted_out.size() - settled.taken.size();
  if (!settled.sorted_out.empty()) size_ = left > 0 ? left : std::min(2 * size_, most_);
  const auto end = waiting_.begin() + std::ssize(sent_);
  waiting_.erase(std::remove(waiting_.begin(), end, nullptr), end);
  return settled;
}

}  // namespace skald::sink
