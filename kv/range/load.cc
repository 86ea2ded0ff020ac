#include "kv/range/load.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace skald::range {
namespace {

/// The time constant of the decaying counters, in seconds. Dividing a counter by it gives a rate
/// per second.
constexpr double kSecondsOfSum = static_cast<double>(kHalfLifeUs) / 1e6 / 0.6931471805599453;

/// Each half of a split must get at least 1/kSmallestShare of the load or data. Otherwise a single
/// large or busy queue would have its range split again and again.
constexpr std::uint64_t kSmallestShare = 8;

}  // namespace

void Rate::add(std::uint64_t amount, std::uint64_t now_us) {
  if (now_us > at_us_) {
    sum_ *= std::exp2(-static_cast<double>(now_us - at_us_) / static_cast<double>(kHalfLifeUs));
    at_us_ = now_us;
  }
  sum_ += static_cast<double>(amount);
}

std::uint64_t Rate::per_s(std::uint64_t now_us) {
  add(0, now_us);
  return static_cast<std::uint64_t>(std::llround(sum_ / kSecondsOfSum));
}

bool LoadMeter::on_command(std::size_t bytes, std::uint64_t now_us) {
  bytes_.add(bytes, now_us);
  if (now_us - sampled_us_ < kSampleEveryUs) return false;
  sampled_us_ = now_us;
  return true;
}

/// Adds `key` to the sample. Once the sample is full, the key replaces a random older one, so that
/// the sample reflects recent commands.
void LoadMeter::sample(std::string_view key) {
  const std::string_view kept = key.substr(0, kSampleKeyBytes);
  if (samples_.size() < kSamples) {
    samples_.emplace_back(kept);
  } else {
    samples_[random_.below(kSamples)] = kept;
  }
}

LoadReport LoadMeter::report(const Boundary& boundary, std::uint64_t now_us) {
  std::erase_if(samples_, [&boundary](const std::string& key) { return !boundary.contains(key); });
  if (std::exchange(boundary_, boundary).value_or(boundary) != boundary) {
    operations_.halve();
    bytes_.halve();
  }
  LoadReport report;
  report.operations_per_s = operations_.per_s(now_us);
  report.bytes_per_s = bytes_.per_s(now_us);
  if (samples_.size() < kSamples / 2) return report;
  std::vector<std::string_view> sorted(samples_.begin(), samples_.end());
  std::sort(sorted.begin(), sorted.end());
  const std::string_view middle = sorted[sorted.size() / 2];
  if (middle > sorted[sorted.size() / kSmallestShare]) report.median = middle;
  return report;
}

std::optional<std::string> split_hint(const LoadReport& load, const SplitPolicy& policy) {
  const bool busy = load.operations_per_s > policy.operations_per_s_max ||
                    load.bytes_per_s > policy.bytes_per_s_max;
  if (busy && load.median) return load.median;
  const auto& [middle, below, above] = load.stored;
  const bool large = below + above > policy.stored_bytes_max;
  const bool spread = std::min(below, above) >= (below + above) / kSmallestShare;
  return large && spread ? std::optional(middle) : std::nullopt;
}

}  // namespace skald::range
