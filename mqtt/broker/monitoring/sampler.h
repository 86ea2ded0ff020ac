// A random sample of one tenant's recent events, such as publishes, on one loop.
//
// Every event is kept while there are fewer than kPerSecond in a second. Beyond that, the sampler
// lays the events end to end, each as long as its cost, and keeps those that are hit by points at
// random distances. A kept event has the weight of those that it stands for. So a sum of weights
// over any set of clients or topics is an unbiased estimate, and no set has to be known beforehand.
// The cost grows with the size, so that rare large messages are not missed.
//
// Memory is bounded by trim(). An event that is not kept costs a comparison and a subtraction.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "config/base/random.h"
#include "mqtt/protocol/publication.h"

namespace skald::broker {

class Sampler {
 public:
  static constexpr std::uint32_t kPerSecond = 256;
  static constexpr std::size_t kTextMax = 256;  ///< longer ids and topics are cut
  static constexpr mqtt::TimeMs kAgeMaxMs = 3'600'000;
  /// The cost of an event besides its bytes. At this size, counts and bytes matter equally.
  static constexpr std::int64_t kBaseCost = 256;

  struct Sample {
    mqtt::TimeMs at_ms = 0;
    float weight = 1;
    std::uint32_t bytes = 0;
    std::string client_id;
    std::string topic;
  };

  /// Nothing has happened between `since_ms` and the first event.
  Sampler(std::uint64_t seed, mqtt::TimeMs since_ms) : random_(seed), since_ms_(since_ms) {}

  /// True if the caller can forget the event. Otherwise it must call keep().
  bool skips(std::size_t bytes) {
    const std::int64_t cost = kBaseCost + static_cast<std::int64_t>(bytes);
    return cost < stride_ && (gap_ -= cost) > 0;
  }
  void keep(std::string_view client_id, std::string_view topic, std::size_t bytes,
            mqtt::TimeMs now_ms);
  /// Call this once a second. Samples more densely if the traffic has fallen.
  void end_second();
  /// Drops the samples that are older than kAgeMaxMs, and the oldest beyond `bytes_max`.
  void trim(std::size_t bytes_max, mqtt::TimeMs now_ms);

  using Test = absl::FunctionRef<bool(const Sample&)>;
  void erase_if(Test is_erased);

  /// The oldest first.
  const std::deque<Sample>& samples() const { return samples_; }
  /// The samples stand for all events since this time.
  mqtt::TimeMs since_ms() const { return since_ms_; }
  std::size_t bytes() const { return bytes_; }

 private:
  void set_stride(std::int64_t stride);
  std::int64_t draw_gap();

  std::int64_t stride_ = 0;  // the mean distance of the points; 0: every event is kept
  std::int64_t gap_ = 0;     // the distance to the next point
  std::uint32_t kept_ = 0;   // in this second
  Random random_;
  mqtt::TimeMs since_ms_;
  std::size_t bytes_ = 0;
  std::deque<Sample> samples_;
};

}  // namespace skald::broker
