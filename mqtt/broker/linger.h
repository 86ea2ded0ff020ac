// Decides when a loop sends the inbox commands, route requests and delivery batches that it has
// gathered.
//
// A commit or a frame wakes about a dozen threads, whether it has one message or ten. So under a
// modest load, messages *linger* (as with Kafka's linger.ms), and leave together:
//   * The first message after a pause leaves at once.
//   * Requests (attaches, subscribes, route changes and detaches) wait until the inboxes have
//     answered the last batch (Nagle, RFC 896). If they had to wait and that batch was busy, they
//     also wait for a period. So a single client that awaits each answer is not delayed. In a
//     cluster, requests during a large batch show a *storm*; for 50 ms, all keep that period.
//   * Publishes always wait for that period, but at most half of the time since their client's
//     previous publish. This protects a client that awaits each ack.
//   * Publishes leave early if no further one is expected before their batch is due. The next
//     period is longer by as much.
//   * After several useless waits in a row, publishes do not linger for a while, because their
//     clients seem to wait for each other.
//   * Everything else leaves at once, and flushes all waiting messages.
//
// A pure value, owned by the loop's broker. A full batch leaves at once, and every wait has a limit
// (linger.cc).
#pragma once

#include <cstdint>
#include <optional>

namespace skald::broker {

class Linger {
 public:
  /// The outcome of a round.
  struct Plan {
    std::uint64_t wait_us = 0;  ///< until the next batch is due; 0 if it is empty or due now
    /// The usual time between bursts of publishes. Set only if this round had a burst.
    std::optional<std::uint64_t> gap_us;
    bool is_awaited = false;  ///< a request waits, or a burst could not linger
  };

  /// `is_alone`: the node has no cluster, so its commits are not replicated.
  explicit Linger(bool is_alone) : is_alone_(is_alone) {}

  // The add_ functions report the work that was added in this round.
  void add_urgent() { max_delay_us_ = 0; }
  void add_request() { ++requests_; }
  /// `is_stored`: the publish goes to an inbox or a queue, and not only to other nodes.
  void add_publish(bool is_stored) {
    ++publishes_;
    has_stored_ |= is_stored;
  }
  /// Reports the publishes of a client that had published nothing for `silent_ms`.
  void add_burst(std::uint64_t silent_ms);
  /// True if commands should be held back for now.
  bool holds() const {
    return max_delay_us_ != 0 &&
           (requests_ + publishes_ > 0 || max_delay_us_ != kNever || deadline_us_ != kNever);
  }

  /// Call this at the end of each round. `is_answered` tells whether the inboxes have answered the
  /// previous batch.
  Plan end_round(std::uint64_t now_us, bool is_answered);

 private:
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};

  std::uint64_t period_us() const;
  void judge_wait(std::uint64_t now_us);
  void judge_storm(std::uint64_t now_us);

  const bool is_alone_;
  std::uint32_t requests_ = 0;
  std::uint32_t publishes_ = 0;
  std::uint32_t bursts_ = 0;  // in this round
  bool has_stored_ = false;
  bool overlaps_ = false;                // a request arrived before the last batch was answered
  std::uint64_t max_delay_us_ = kNever;  // the shortest maximum delay among this round's messages
  std::uint64_t deadline_us_ = kNever;   // the earliest deadline of the waiting messages
  std::uint64_t first_us_ = 0;           // when the oldest of the waiting publishes arrived
  std::uint64_t last_us_ = 0;            // when the newest of the waiting publishes arrived
  std::uint64_t gap_us_ = 0;             // the smoothed time between bursts of publishes
  std::uint32_t waits_in_vain_ = 0;
  std::uint64_t eager_until_us_ = 0;
  std::uint64_t storm_until_us_ = 0;
  std::uint64_t storm_trip_us_ = 0;  // the smoothed round-trip time of batches in a storm
  // These fields describe the last batch that was sent.
  std::uint64_t sent_us_ = 0;
  std::uint64_t early_us_ = 0;     // how much earlier than its period allowed
  std::uint64_t answered_us_ = 0;  // when it was answered, or kNever while it is unanswered
  std::uint32_t sent_requests_ = 0;
  std::uint32_t sent_publishes_ = 0;
};

}  // namespace skald::broker
