// The messages that a sink holds, and which of them go to the target when.
//
// Pure. One batch is under way at a time, and it always begins with the oldest message. So first
// copies arrive in order, even while a node that has lost the sink still sends.
//
// A batch that does not get through is followed by one of half its size, and a success doubles the
// size again. That finds a bad message, and also a size that the target can bear.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/base/random.h"
#include "config/options.h"
#include "mqtt/sink/message.h"

namespace skald::sink {

/// The target's answer to a batch.
struct Outcome {
  enum class Kind : std::uint8_t {
    taken,
    refused,  ///< because of some message in it, or of its size
    failed,   ///< any batch would have failed. It may have arrived all the same
  };

  Kind kind = Kind::taken;
  std::string why{};
  std::uint64_t retry_after_ms = 0;  ///< the target asks for this pause
  std::vector<bool> taken{};         ///< by message, if some have arrived in spite of `kind`
};

class Batcher {
 public:
  static constexpr std::uint64_t kFirstPauseMs = 100;
  static constexpr std::uint64_t kRetryAfterMaxMs = 3'600'000;
  /// A message of this age, beyond `linger_ms`, is of a backlog: it waits for no others.
  static constexpr std::uint64_t kBacklogMs = 1000;

  struct Settled {
    std::vector<std::uint16_t> taken;  ///< packet ids
    std::unique_ptr<Message> dead;     ///< the target has refused it alone
  };

  /// `options` outlive it.
  Batcher(const config::SinkOptions& options, std::uint64_t seed)
      : options_(options), random_(seed) {}

  void add(std::unique_ptr<Message> message);
  /// Forgets the messages, but no pause.
  void clear();
  /// When next() has a batch; the highest number: not without a new message.
  std::uint64_t due_ms() const;
  /// The next call is answered() or clear(). An empty batch asks whether the target is there.
  std::optional<Batch> next(std::uint64_t now_ms);
  Settled answered(const Outcome& outcome, std::uint64_t now_ms);

  std::size_t bytes() const { return bytes_; }
  /// The last try has not failed.
  bool has_target() const { return has_target_; }

 private:
  const config::SinkOptions& options_;
  Random random_;
  std::deque<std::unique_ptr<Message>> waiting_;
  std::size_t bytes_ = 0;
  const std::size_t most_ =
      options_.format == config::SinkFormat::payload ? 1 : options_.batch_messages;
  std::size_t size_ = most_;  // of the next batch, at most
  std::size_t sent_ = 0;      // messages of the last one
  std::uint64_t sent_ms_ = 0;
  std::uint64_t pause_ms_ = 0;
  std::uint64_t retry_ms_ = 0;  // not before
  bool has_target_ = false;
};

}  // namespace skald::sink
