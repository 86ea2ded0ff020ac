// Decides when the inbox commands and delivery batches that a loop has gathered leave.
//
// A commit or a frame wakes about a dozen threads, whether it has one message or ten. So under a
// modest load they *linger* (as with Kafka's linger.ms), and leave together:
//   * The first one after a pause leaves at once.
//   * Attaches, subscribes and detaches wait until the last batch is answered (Nagle, RFC 896).
//   * Publishes also wait for a period after the last batch. None waits longer than a quarter of
//     the time since its client's last one, so a client that awaits each ack is hardly slowed.
//   * When several waits in a row have been in vain, publishes do not linger for a while: their
//     clients seem to wait for each other.
//   * Everything else leaves at once, and takes along all that waits.
//
// A pure value, owned by the loop's broker. Nothing waits in a full batch, or for long (linger.cc).
#pragma once

#include <cstdint>

namespace skald::broker {

class Linger {
 public:
  // What has been added in this round.
  void add_urgent() { patience_us_ = 0; }
  void add_request() { ++requests_; }
  void add_publish() { ++publishes_; }
  /// The publishes of a client that had published nothing for so long.
  void add_burst(std::uint64_t silent_ms);
  /// Commands are to stay for now.
  bool holds() const {
    return patience_us_ != 0 &&
           (requests_ + publishes_ > 0 || patience_us_ != kNever || deadline_us_ != kNever);
  }

  /// At the end of each round. `is_answered`: the last batch. Returns the time until all is due;
  /// 0: it leaves now, or nothing waits.
  std::uint64_t end_round(std::uint64_t now_us, bool is_answered);

 private:
  static constexpr std::uint64_t kNever = ~std::uint64_t{0};

  std::uint64_t period_us() const;
  void judge_wait(std::uint64_t now_us);

  std::uint32_t requests_ = 0;
  std::uint32_t publishes_ = 0;
  std::uint64_t patience_us_ = kNever;  // the least of this round
  std::uint64_t deadline_us_ = kNever;  // the earliest of all that waits
  std::uint64_t first_us_ = 0;          // when the first burst that waits came
  std::uint64_t last_us_ = 0;           // and the last one
  std::uint32_t waits_in_vain_ = 0;
  std::uint64_t eager_until_us_ = 0;
  // The last batch.
  std::uint64_t sent_us_ = 0;
  std::uint64_t answered_us_ = 0;  // kNever: not yet
  std::uint32_t sent_publishes_ = 0;
};

}  // namespace skald::broker
