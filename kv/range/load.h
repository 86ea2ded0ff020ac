// Measures the load of a range on its leader, and finds a key at which the range could be split.
//
// A pure value. Counters lose half of their value every kHalfLifeUs, so a report covers about the
// last minute. The median key is that of a sample of keys that were recently written.
//
// The sample holds at most kSamples keys, each truncated to kSampleKeyBytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/random.h"
#include "kv/range/state_machine.h"

namespace skald::range {

inline constexpr std::uint64_t kHalfLifeUs = 20'000'000;
inline constexpr std::size_t kSamples = 128;
inline constexpr std::size_t kSampleKeyBytes = 256;
inline constexpr std::uint64_t kSampleEveryUs = 10'000;

/// A possible split key, and the approximate bytes on disk below and above it.
struct StoredHalves {
  std::string middle;
  std::uint64_t bytes_below = 0;
  std::uint64_t bytes_above = 0;

  bool operator==(const StoredHalves&) const = default;
};

struct LoadReport {
  std::uint64_t operations_per_s = 0;
  std::uint64_t bytes_per_s = 0;  ///< total size of the commands per second
  /// The median key of recent commands. Unset if there are too few samples, or if a split at that
  /// key would leave almost no load in the lower half.
  std::optional<std::string> median;
  /// The size of the range's two halves on disk. LoadMeter leaves it empty; the store fills it in.
  StoredHalves stored = {};

  bool operator==(const LoadReport&) const = default;
};

/// An exponentially weighted moving average of an amount per second.
class Rate {
 public:
  void add(std::uint64_t amount, std::uint64_t now_us);
  std::uint64_t per_s(std::uint64_t now_us);
  void halve() { sum_ /= 2; }

 private:
  std::uint64_t at_us_ = 0;
  double sum_ = 0;
};

class LoadMeter {
 public:
  explicit LoadMeter(Random random) : random_(random) {}

  /// Counts the operations of applied commands. Followers count, too: they may lead next.
  void on_applied(std::uint64_t operations, std::uint64_t now_us) {
    operations_.add(operations, now_us);
  }
  /// Counts a command's bytes. If this returns true, pass one of its keys to sample(). Only some
  /// commands are sampled, because decoding a key costs more than counting.
  bool on_command(std::size_t bytes, std::uint64_t now_us);
  void sample(std::string_view key);
  /// Returns the current load. After a split, half of it is left, and the keys in `boundary`.
  LoadReport report(const Boundary& boundary, std::uint64_t now_us);

 private:
  Random random_;
  std::uint64_t sampled_us_ = 0;
  Rate operations_;
  Rate bytes_;
  std::optional<Boundary> boundary_;  // at the last report
  std::vector<std::string> samples_;
};

/// The load or size at which a range should be split. The state machine chooses the exact split
/// key.
struct SplitPolicy {
  std::uint64_t operations_per_s_max = 10'000;
  std::uint64_t bytes_per_s_max = 32 << 20;
  std::uint64_t stored_bytes_max = 1 << 30;
};
/// Suggests a key at which to split the range. Returns nothing if the range is within the limits of
/// `policy`, or if nearly all of its load or data would end up in one half.
std::optional<std::string> split_hint(const LoadReport& load, const SplitPolicy& policy);

}  // namespace skald::range
