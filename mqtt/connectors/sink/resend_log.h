// Keeps the lines that an InfluxDB sink's target has confirmed within the last `resend_s`, and
// offers them again after the target may have restarted.
//
// VictoriaMetrics confirms lines seconds before it writes them. The acks of the messages cannot
// wait that long, because a sink holds at most queue::kMaxCredit of them. Lines count as written
// once the target has answered `resend_s` later, over the same connection.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "mqtt/connectors/sink/message.h"
#include "mqtt/connectors/sink/outcome.h"

namespace skald::sink {

class ResendLog {
 public:
  /// At this size, the sink sends no new messages until old lines count as written.
  static constexpr std::size_t kMaxBytes = 64 << 20;
  /// Lines are forgotten after this many resends for which no outage was seen. Otherwise a proxy
  /// that closes each connection would keep them going round for ever.
  static constexpr std::uint32_t kMaxResends = 5;

  /// VictoriaMetrics gathers rows for up to 2 s, and writes them within 5 s more.
  static constexpr std::uint64_t kUsualKeepMs = 15'000;

  /// With 0, it keeps lines only for a target that confirms early, and for kUsualKeepMs.
  explicit ResendLog(std::uint32_t resend_s) : keep_ms_(resend_s * std::uint64_t{1000}) {}

  bool empty() const { return bytes_ == 0; }
  bool is_full() const { return bytes_ >= kMaxBytes; }
  /// The lines of an earlier batch that must be sent next, as one message; null: none.
  const Message* due() const { return due_.empty() ? nullptr : due_.front().lines.get(); }

  /// Call with the outcome of each batch of new messages, also of an empty one.
  void answered(const Batch& batch, const Outcome& outcome, std::uint64_t now_ms);
  /// Call with the outcome of due(). Returns the number of messages that the target has taken.
  std::size_t answered_due(const Outcome& outcome, std::uint64_t now_ms);

 private:
  struct Entry {
    std::unique_ptr<Message> lines;
    std::size_t messages = 0;
    std::uint64_t confirmed_ms = 0;
    std::uint32_t resends = 0;
  };

  void judge_kept(const Outcome& outcome, std::uint64_t now_ms);

  std::uint64_t keep_ms_;
  std::deque<Entry> kept_;
  std::deque<Entry> due_;
  std::size_t bytes_ = 0;
};

}  // namespace skald::sink
