// State that the coordinator and the worker threads share: the phase of the run, and counters.
//
// The coordinator advances the phase, and wakes each worker through its eventfd. A worker checks
// the phase and updates its counters once per loop iteration. No other thread writes these
// counters.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace skald::bench {

enum class Phase : int {
  connect,  // clients connect and subscribe, until all are ready
  warm_up,  // clients publish, but latencies are not recorded yet
  measure,  // clients publish, and latencies are recorded
  drain,    // publishing has ended, and clients wait for outstanding messages
  stop,     // workers disconnect their clients and return
};

enum Count : std::size_t {
  kConnected,   // connections accepted by a CONNACK, including reconnects
  kReady,       // clients that have finished connecting, subscribing and reconnecting
  kSubscribed,  // SUBACKs for Options::more_filters
  kRefused,     // failed connection attempts and refused subscriptions
  kClosed,      // established connections that the broker or the network closed
  kProtocolErrors,
  kSent,
  kDone,       // publishes fully acknowledged or refused; QoS 0 publishes count once written
  kDelivered,  // PUBLISH packets received, valid or not
  kUnique,     // deliveries that were valid and not duplicates
  kWrongQos,   // deliveries whose QoS is not the lower of the published and the subscribed QoS
  kBytesIn,
  kLastInNs,     // time of the last delivery or ack
  kFinished,     // publishers that sent all of their messages
  kOpenReadyNs,  // time at which the last client became ready
  kCounts
};

using Totals = std::array<std::uint64_t, kCounts>;

struct Published {
  std::array<std::atomic<std::uint64_t>, kCounts> values{};
};

class Control {
 public:
  /// Creates one eventfd per worker. If that fails, wake_fd() returns -1 for the worker.
  explicit Control(std::uint32_t workers);
  ~Control();
  Control(const Control&) = delete;
  Control& operator=(const Control&) = delete;

  Phase phase() const { return phase_.load(std::memory_order_acquire); }
  /// Switches to `phase`, and wakes all workers. Only the coordinator may call it.
  void enter(Phase phase);

  int wake_fd(std::uint32_t worker) const { return wake_fds_[worker]; }
  void clear_wake(std::uint32_t worker);

  /// The time at which a rate-limited run sends its first message. Set before Phase::warm_up.
  std::atomic<std::int64_t> start_ns{0};

  void publish(std::uint32_t worker, const Totals& totals);
  /// Sums the counters of all workers. For time stamps it takes the latest.
  Totals totals() const;

  /// Records an error message for the report. Only the first one is kept.
  void tell_error(const std::string& message);
  std::string first_error() const;

 private:
  std::atomic<Phase> phase_{Phase::connect};
  std::vector<int> wake_fds_;
  std::vector<std::unique_ptr<Published>> published_;
  mutable std::mutex mutex_;
  std::string first_error_;  // guarded by mutex_
};

}  // namespace skald::bench
