#include "mqtt/sink/batcher.h"

#include <algorithm>

namespace skald::sink {

void Batcher::add(std::unique_ptr<Message> message) {
  bytes_ += message->size();
  waiting_.push_back(std::move(message));
}

void Batcher::clear() {
  waiting_.clear();
  bytes_ = 0;
}

std::uint64_t Batcher::due_ms() const {
  if (!has_target_) return retry_ms_;
  if (waiting_.empty()) return UINT64_MAX;
  if (waiting_.size() >= size_ || bytes_ >= options_.batch_bytes) return 0;
  return std::min(sent_ms_, waiting_.front()->time_ms + kBacklogMs) + options_.linger_ms;
}

std::optional<Batch> Batcher::next(std::uint64_t now_ms) {
  if (now_ms < due_ms()) return std::nullopt;
  Batch batch;
  std::size_t bytes = 0;
  for (const auto& message : waiting_) {
    bytes += message->size();
    if (batch.size() == size_ || (!batch.empty() && bytes > options_.batch_bytes)) break;
    batch.push_back(message.get());
  }
  sent_ = batch.size();
  sent_ms_ = now_ms;
  return batch;
}

Batcher::Settled Batcher::answered(const Outcome& outcome, std::uint64_t now_ms) {
  const bool is_taken = outcome.kind == Outcome::Kind::taken;
  const bool is_refused = outcome.kind == Outcome::Kind::refused && sent_ > 0;
  has_target_ = is_taken || is_refused;
  if (has_target_) {
    pause_ms_ = 0;
  } else {
    pause_ms_ =
        std::clamp(2 * pause_ms_, kFirstPauseMs, std::uint64_t{1000} * options_.retry_max_s);
    retry_ms_ = now_ms + std::max(random_.between(pause_ms_ / 2, pause_ms_),
                                  std::min(outcome.retry_after_ms, kRetryAfterMaxMs));
  }
  if (sent_ > 0 && !is_taken) size_ = (sent_ + 1) / 2;
  // Double the batch size after a success. If the answer was slow, add only a sixteenth, because a
  // doubled batch could time out. Growing is still worthwhile then, because some targets take the
  // same time for any batch size.
  const bool is_slow = now_ms - sent_ms_ >= options_.timeout_ms / 3;
  if (is_taken) size_ = std::min(size_ + (is_slow ? size_ / 16 + 1 : size_), most_);
  Settled settled;
  for (std::size_t i = 0; i < sent_; ++i) {
    const bool has_arrived = is_taken || (i < outcome.taken.size() && outcome.taken[i]);
    if (!has_arrived && !(is_refused && sent_ == 1)) continue;
    std::unique_ptr<Message> message = std::move(waiting_[i]);
    bytes_ -= message->size();
    if (has_arrived) {
      settled.taken.push_back(message->packet_id);
    } else {
      settled.dead = std::move(message);
    }
  }
  const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(sent_);
  waiting_.erase(std::remove(waiting_.begin(), end, nullptr), end);
  return settled;
}

}  // namespace skald::sink
