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

  struct Settled {
    std::vector<std::uint16_t> taken;  ///< packet ids of the messages that the target accepted
    std::unique_ptr<Message> dead;     ///< a message that the target refused even when sent alone
    bool is_out_of_tries = false;      ///< `dead` was not refused, but has reached `max_tries`
    std::size_t resent = 0;            ///< messages of the ResendLog that the target accepted
    /// The messages of Outcome::bad_rows, and whether their batch had others.
    std::vector<std::pair<std::unique_ptr<Message>, Outcome::BadRow>> sorted_out;
    bool has_others = false;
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
  void pace(const Outcome& outcome, std::uint64_t now_ms);
  Settled settle(const Outcome& outcome);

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
  ResendLog resend_log_{options_.resend_s};
};

}  // namespace skald::sink
