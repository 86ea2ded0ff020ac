// Holds a sink's messages, and decides when to send which batch to the target.
//
// The batcher does no I/O. One batch is in flight at a time, and it always begins with the oldest
// message. So the target gets messages in order, apart from duplicates. This holds even if the sink
// has moved to another node and the old node is still sending.
//
// After a failed batch the batch size is halved, and after a success it grows again. This isolates
// a bad message, and also finds a size that the target can handle. A message that still fails when
// it is sent alone blocks the sink, if the target may have failed because of it. Halving takes
// about 15 requests for each bad message, so it is left out if the target names the bad rows.
//
// A misconfigured or exhausted target refuses every message as if it were bad. So a message that is
// refused alone becomes a dead letter only on evidence. Otherwise the sink waits, as in any outage.
// * The refusal concerns the message (Outcome::concerns_batch).
// * Between two refusals, the target accepts a harmless probe, or gives it another answer.
// * Between two refusals, the target accepts a later message. This comes last, because that message
//   overtakes the others if an outage ends at that moment.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/base/random.h"
#include "config/options.h"
#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/outcome.h"
#include "mqtt/connectors/sink/resend_log.h"

namespace skald::sink {

class Batcher {
 public:
  static constexpr std::uint64_t kFirstPauseMs = 100;
  static constexpr std::uint64_t kRetryAfterMaxMs = 3'600'000;
  /// Once a message is older than `linger_ms` plus this time, it counts as backlog, and is sent
  /// without waiting for the batch to fill.
  static constexpr std::uint64_t kBacklogMs = 1000;
  /// While the ResendLog has lines, an idle sink tests its target this often.
  static constexpr std::uint64_t kProbeMs = 1000;

  /// Later messages are tried once a refusal has lasted this many tries, and again from the first
  /// one after each kTriesPerSearch.
  static constexpr std::uint32_t kTriesBeforeSearch = 5;
  static constexpr std::uint32_t kTriesPerSearch = 360;

  struct Settled {
    std::vector<std::uint16_t> taken;  ///< packet ids of the messages that the target accepted
    std::unique_ptr<Message> dead;     ///< a message that is at fault for its refusal
    bool is_out_of_tries = false;      ///< `dead` was not refused, but has reached `max_tries`
    std::size_t resent = 0;            ///< messages of the ResendLog that the target accepted
    /// The messages of Outcome::bad_rows, and whether their batch had others.
    std::vector<std::pair<std::unique_ptr<Message>, Outcome::BadRow>> sorted_out;
    bool has_others = false;
    std::optional<Outcome> failure;  ///< why the sink now pauses

    bool removes_any() const { return !taken.empty() || dead || !sorted_out.empty(); }
  };

  /// `options` must outlive this object.
  Batcher(const config::SinkOptions& options, std::uint64_t seed)
      : options_(options), random_(seed) {}

  void add(std::unique_ptr<Message> message);
  /// Forgets the messages, but keeps the retry delay.
  void clear();
  /// Returns the time at which next() will have a batch, or UINT64_MAX if it must first get a
  /// message.
  std::uint64_t due_ms() const;
  /// Returns the next batch if one is due. The caller must then call answered() or clear() before
  /// asking again. An empty batch tests whether the target is reachable.
  std::optional<Batch> next(std::uint64_t now_ms);
  Settled answered(const Outcome& outcome, std::uint64_t now_ms);
  /// If the empty batch of next() is a probe: the refused message. Otherwise null.
  const Message* suspect() const {
    return step_ == Step::probe && !is_resend_ ? waiting_.front().get() : nullptr;
  }

  /// The message that blocks the sink, or null. One unanswered try does not count, because every
  /// outage of an open connection begins with one.
  const Message* blocking() const {
    return blamed_tries_ > 0 || tries_ > 1 ? waiting_.front().get() : nullptr;
  }
  /// How often that message has failed alone.
  std::uint32_t tries() const { return tries_; }
  /// Removes that message, and ends the pause. Requires: there is one.
  std::unique_ptr<Message> take_blocking();

  /// True while the ResendLog has lines.
  bool keeps_lines() const { return !resend_log_.empty(); }
  std::size_t bytes() const { return bytes_; }
  /// True if the target has answered the last batch, whether it took or refused it.
  bool has_target() const { return has_target_; }

 private:
  /// What to send: the oldest messages, a probe, or the message at `later_`.
  enum class Step : std::uint8_t { oldest, probe, later };

  Settled answered_oldest(const Outcome& outcome, std::uint64_t now_ms);
  Settled answered_probe(const Outcome& outcome, std::uint64_t now_ms);
  Settled answered_later(const Outcome& outcome, std::uint64_t now_ms);
  void search(const Outcome& last, Settled& settled, std::uint64_t now_ms);
  void count_try(Outcome::Blame blame, Settled& settled);
  void forget_tries();
  void pace(const Outcome& outcome, Settled& settled, std::uint64_t now_ms);
  Settled settle(const Outcome& outcome, std::size_t first, bool is_at_fault);

  const config::SinkOptions& options_;
  Random random_;
  std::deque<std::unique_ptr<Message>> waiting_;
  std::size_t bytes_ = 0;
  const std::size_t most_ =
      options_.format == config::SinkFormat::payload ? 1 : options_.batch_messages;
  std::size_t size_ = most_;  // maximum number of messages in the next batch
  Batch sent_;                // the new messages in the last batch
  bool is_resend_ = false;    // the last batch came from resend_log_
  std::uint64_t sent_ms_ = 0;
  std::uint64_t pause_ms_ = 0;
  std::uint64_t retry_ms_ = 0;  // earliest time of the next try
  bool has_target_ = false;
  std::uint32_t tries_ = 0;
  std::uint32_t blamed_tries_ = 0;  // those that count towards `max_tries`
  // The search for evidence.
  Step step_ = Step::oldest;
  Outcome refusal_;              // of the oldest message
  std::size_t later_ = 0;        // index in waiting_ of the next message to try; 0: none yet
  std::size_t proven_ = 0;       // the next refusal is final for this many of the oldest messages
  bool must_repeat_ = false;     // but only if it has the words of refusal_
  bool is_probe_blind_ = false;  // a later message has shown what the probe has not
  ResendLog resend_log_{options_.resend_s};
};

}  // namespace skald::sink
