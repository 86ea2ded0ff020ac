// Decides when a loop sends the inbox commands and delivery batches that it has gathered.
//
// A commit or a frame wakes about a dozen threads, whether it has one message or ten. So under a
// modest load, messages *linger* (as with Kafka's linger.ms), and leave together:
//   * The first message after a pause leaves at once.
//   * Attaches, subscribes and detaches wait until the last batch is answered (Nagle, RFC 896).
//   * Publishes also wait for a period after the last batch, but at most a quarter of the time
//     since their client's previous publish. So a client that awaits each ack is hardly slowed.
//   * After several useless waits in a row, publishes do not linger for a while, because their
//     clients seem to wait for each other.
//   * Everything else leaves at once, and flushes all waiting messages.
//
// A pure value, owned by the loop's broker. A full batch leaves at once, and every wait has a limit
// (linger.cc).
#pragma once

#include <cstdint>

namespace skald::broker {

class Linger {
 public:
  // The add_ functions report the work that was added in this round.
  void add_urgent() { patience_us_ = 0; }
  void add_request() { ++requests_; }
  void add_publish() { ++publishes_; }
  /// Reports the publishes of a client that had published nothing for `silent_ms`.
  void add_burst(std::uint64_t silent_ms);
  /// True if commands should be held back for now.
  bool holds() const {
    return patience_us_ != 0 &&
           (requests_ + publishes_ > 0 || patience_us_ != kNever || deadline_us_ != kNever);
  }

  /// Call this at the end of each round. `is_answered` tells whether the previous batch has been
  /// answered. Returns the time until the next batch is due, or 0 if that batch is empty or due
  /// now.
  std::uint64_t end_round(std::uint64_t now_us, bool is_answered);

 private:
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};

  std::uint64_t period_us() const;
  void judge_wait(std::uint64_t now_us);

  std::uint32_t requests_ = 0;
  std::uint32_t publishes_ = 0;
  std::uint64_t patience_us_ = kNever;  // the shortest maximum delay among this round's messages
  std::uint64_t deadline_us_ = kNever;  // the earliest deadline of the waiting messages
  std::uint64_t first_us_ = 0;          // when the oldest of the waiting publishes arrived
  std::uint64_t last_us_ = 0;           // when the newest of the waiting publishes arrived
  std::uint32_t waits_in_vain_ = 0;
  std::uint64_t eager_until_us_ = 0;
  // These three fields describe the last batch that was sent.
  std::uint64_t sent_us_ = 0;
  std::uint64_t answered_us_ = 0;  // when it was answered, or kNever while it is unanswered
  std::uint32_t sent_publishes_ = 0;
};

}  // namespace skald::broker
