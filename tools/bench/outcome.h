// The result of a run: stats of the measured window, checks over the whole run, and a verdict.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/bench/histogram.h"

namespace skald::bench {

/// Faults counted over the whole run. MQTT allows some of them, depending on the QoS; see judge().
struct FaultCounts {
  std::uint64_t lost = 0;
  std::uint64_t duplicates = 0;
  std::uint64_t disordered = 0;
  std::uint64_t corrupt = 0;
  std::uint64_t foreign = 0;
  std::uint64_t wrong_qos = 0;
  std::uint64_t unacked = 0;
  std::uint64_t refused = 0;         // acks with an error code (0x80 or above)
  std::uint64_t unmatched_acks = 0;  // acks that matched no pending message
  std::uint64_t protocol_errors = 0;
  std::uint64_t closed = 0;  // connections lost

  bool operator==(const FaultCounts&) const = default;
};

struct Outcome : FaultCounts {
  // Connections.
  std::uint64_t clients = 0;
  std::uint64_t ready = 0;
  double connect_s = 0;  // time from the first connect() until the last client became ready
  Histogram connect_latency;
  std::uint64_t connects = 0;      // accepted connections, including reconnects
  std::uint64_t more_filters = 0;  // extra filters subscribed to
  double setup_cpu_s = 0;          // the broker's CPU time until all clients were ready

  // The measured window.
  double window_s = 0;
  std::uint64_t sent = 0;
  std::uint64_t done = 0;  // messages acknowledged, or for QoS 0 written to the socket
  std::uint64_t delivered = 0;
  std::uint64_t bytes_in = 0;
  Histogram delivery_latency;
  Histogram ack_latency;
  bool broker_known = false;
  double broker_cpu_s = 0;
  double broker_user_s = 0;
  double broker_system_s = 0;
  double own_cpu_s = 0;
  double own_threads = 1;

  // The broker's resident memory before the first client connects, after all have connected, and at
  // the end.
  std::uint64_t rss_empty = 0;
  std::uint64_t rss_full = 0;
  std::uint64_t rss_end = 0;

  // The whole run, warm-up and drain included.
  std::uint64_t total_sent = 0;
  std::uint64_t total_expected = 0;
  std::uint64_t total_unique = 0;
  std::uint64_t not_connected = 0;
  std::uint64_t behind = 0;        // messages that a rate-limited run was due to send, but did not
  std::uint64_t member_least = 0;  // deliveries to the client that got the fewest
  std::uint64_t member_most = 0;   // deliveries to the client that got the most
  double drain_s = 0;
  bool gave_up = false;  // the final wait for outstanding messages timed out
  std::string first_error;

  std::vector<std::string> failures;  // the checks that failed

  double per_second(std::uint64_t count) const {
    return window_s > 0 ? static_cast<double>(count) / window_s : 0;
  }
  double broker_share() const { return window_s > 0 ? broker_cpu_s / window_s : 0; }
  double own_share() const { return window_s > 0 ? own_cpu_s / window_s / own_threads : 0; }
  /// The broker's CPU seconds per 100,000 deliveries. If nothing was delivered, as in mode `pub`,
  /// sent messages count instead.
  double broker_cpu_per_100k() const;
  double own_cpu_per_100k() const;
  /// Names the side that was limited by CPU: "broker", "generator", "both" or "neither". The
  /// threshold is 95 % of one core for the broker, and 95 % per thread for the generator.
  const char* saturated() const;
};

}  // namespace skald::bench
