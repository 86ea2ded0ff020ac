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
  bytes_ = proven_ = 0;
  forget_tries();
}

void Batcher::forget_tries() {
  tries_ = blamed_tries_ = 0;
  later_ = 0;
  step_ = Step::oldest;
}

std::uint64_t Batcher::due_ms() const {
  if (!has_target_) return retry_ms_;
  if (resend_log_.due() != nullptr || step_ != Step::oldest) return 0;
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
  if (step_ == Step::later) sent_.push_back(waiting_[later_].get());
  if (step_ != Step::oldest) return sent_;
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
  if (is_resend_) {
    Settled settled;
    pace(outcome, settled, now_ms);
    settled.resent = resend_log_.answered_due(outcome, now_ms);
    return settled;
  }
  const Step step = std::exchange(step_, Step::oldest);
  if (step == Step::probe) return answered_probe(outcome, now_ms);
  resend_log_.answered(sent_, outcome, now_ms);
  return step == Step::later ? answered_later(outcome, now_ms) : answered_oldest(outcome, now_ms);
}

Batcher::Settled Batcher::answered_oldest(const Outcome& outcome, std::uint64_t now_ms) {
  const std::size_t proven = std::exchange(proven_, 0);
  const bool is_proven =
      proven > 0 && (!must_repeat_ || outcome.full_text() == refusal_.full_text());
  Settled settled = settle(outcome, 0, outcome.concerns_batch || is_proven);
  const bool stays = sent_.size() == 1 && !settled.removes_any();
  if (stays && outcome.kind == Outcome::Kind::refused) {
    refusal_ = outcome;
    size_ = 1;
    if (later_ == 0 ? is_probe_blind_ || tries_ >= kTriesBeforeSearch
                    : tries_ % kTriesPerSearch == 0)
      later_ = 1;
    // If the target's words change by themselves, another probe would show nothing either.
    proven > 0 ? search(outcome, settled, now_ms) : void(step_ = Step::probe);
    return settled;
  }
  if (settled.dead && is_proven) proven_ = proven - 1;
  pace(outcome, settled, now_ms);
  count_try(stays ? outcome.blame : Outcome::Blame::none, settled);
  return settled;
}

Batcher::Settled Batcher::answered_probe(const Outcome& outcome, std::uint64_t now_ms) {
  Settled settled;
  must_repeat_ = outcome.kind == Outcome::Kind::refused;
  if (outcome.kind == Outcome::Kind::failed || outcome.proves_nothing ||
      (must_repeat_ && outcome.full_text() == refusal_.full_text())) {
    search(outcome, settled, now_ms);
  } else {
    proven_ = 1;
  }
  return settled;
}

Batcher::Settled Batcher::answered_later(const Outcome& outcome, std::uint64_t now_ms) {
  Settled settled = settle(outcome, later_, outcome.concerns_batch);
  size_ = 1;
  if (!settled.removes_any()) {
    ++later_;
    search(outcome, settled, now_ms);
  } else if (!settled.taken.empty() && !outcome.proves_nothing) {
    proven_ = later_;
    must_repeat_ = false;
    is_probe_blind_ = true;
  }
  return settled;
}

/// The `last` answer was no evidence. Tries the next later message, or else pauses.
void Batcher::search(const Outcome& last, Settled& settled, std::uint64_t now_ms) {
  if (last.kind != Outcome::Kind::failed && later_ > 0 && later_ < waiting_.size()) {
    step_ = Step::later;
    return;
  }
  pace({.kind = Outcome::Kind::failed,
        .why = refusal_.why + ", and has accepted nothing since",
        .retry_after_ms = last.retry_after_ms,
        .remote_text = refusal_.remote_text},
       settled, now_ms);
  count_try(Outcome::Blame::batch, settled);
}

/// Notes how far the oldest message, alone, is to blame for the last try.
void Batcher::count_try(Outcome::Blame blame, Settled& settled) {
  if (blame == Outcome::Blame::none) return forget_tries();
  ++tries_;
  if (blame == Outcome::Blame::batch) ++blamed_tries_;
  settled.is_out_of_tries = options_.max_tries > 0 && blamed_tries_ >= options_.max_tries;
  if (settled.is_out_of_tries) settled.dead = take_blocking();
}

std::unique_ptr<Message> Batcher::take_blocking() {
  std::unique_ptr<Message> message = std::move(waiting_.front());
  waiting_.pop_front();
  bytes_ -= message->size();
  forget_tries();
  pause_ms_ = retry_ms_ = proven_ = 0;
  return message;
}

/// Sets the pause before the next batch, and its size.
void Batcher::pace(const Outcome& outcome, Settled& settled, std::uint64_t now_ms) {
  const bool is_taken = outcome.kind == Outcome::Kind::taken;
  has_target_ =
      is_taken || (outcome.kind == Outcome::Kind::refused && (is_resend_ || !sent_.empty()));
  if (has_target_) {
    // A resend says nothing about a message that blocks the sink, so it does not end its pauses.
    if (!is_resend_) pause_ms_ = 0;
  } else {
    settled.failure = outcome;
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

/// Removes the messages that have arrived or are dead, and the rows that have arrived. The batch
/// begins at the index `first`.
Batcher::Settled Batcher::settle(const Outcome& outcome, std::size_t first, bool is_at_fault) {
  std::size_t row = 0;
  const auto has_next_arrived = [&] {
    return (++row <= outcome.taken.size() && outcome.taken[row - 1]) ||
           outcome.kind == Outcome::Kind::taken;
  };
  Settled settled;
  for (std::size_t i = 0; i < sent_.size(); ++i) {
    std::unique_ptr<Message>& message = waiting_[first + i];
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
    } else if (outcome.kind == Outcome::Kind::refused && sent_.size() == 1 && is_at_fault) {
      settled.dead = std::move(message);
    } else {
      bytes_ += message->size();
    }
  }
  settled.has_others = settled.sorted_out.size() < sent_.size();
  // The others go again at once, and without new messages, among which would be the next bad one.
  const std::size_t left = sent_.size() - settled.sorted_out.size() - settled.taken.size();
  if (!settled.sorted_out.empty()) size_ = left > 0 ? left : std::min(2 * size_, most_);
  const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(first + sent_.size());
  waiting_.erase(std::remove(waiting_.begin(), end, nullptr), end);
  return settled;
}

}  // namespace skald::sink
