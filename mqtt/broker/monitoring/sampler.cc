#include "mqtt/broker/monitoring/sampler.h"

#include <algorithm>
#include <utility>

#include "config/base/utf8.h"

namespace skald::broker {

namespace {

std::size_t memory_of(const Sampler::Sample& sample) {
  return sizeof sample + sample.client_id.size() + sample.topic.size();
}

}  // namespace

void Sampler::keep(std::string_view client_id, std::string_view topic, std::size_t bytes,
                   mqtt::TimeMs now_ms) {
  const std::int64_t cost = kBaseCost + static_cast<std::int64_t>(bytes);
  float weight = cost < stride_ ? 0 : 1;
  for (; cost < stride_ && gap_ <= 0; gap_ += draw_gap())
    weight += static_cast<float>(stride_) / static_cast<float>(cost);
  samples_.push_back({now_ms, weight, static_cast<std::uint32_t>(bytes),
                      std::string(whole_characters(client_id, kTextMax)),
                      std::string(whole_characters(topic, kTextMax))});
  bytes_ += memory_of(samples_.back());
  if (++kept_ % kPerSecond == 0) set_stride(2 * std::max(stride_, kBaseCost));
}

void Sampler::end_second() {
  // Aim at half of the limit. An empty second may be a pause between bursts, so it proves little.
  constexpr std::uint32_t kAim = kPerSecond / 2, kLeast = kAim / 16;
  if (kept_ < kAim) set_stride(stride_ * std::max(kept_, kLeast) / kAim);
  kept_ = 0;
}

/// The distance to the next point is scaled rather than drawn again, which would favour the events
/// after it.
void Sampler::set_stride(std::int64_t stride) {
  const std::int64_t before = std::exchange(stride_, stride <= kBaseCost ? 0 : stride);
  if (stride_ == 0) return;
  const double part = before == 0 ? 0.5 : static_cast<double>(gap_) / static_cast<double>(before);
  gap_ = std::max<std::int64_t>(1, static_cast<std::int64_t>(part * static_cast<double>(stride_)));
}

std::int64_t Sampler::draw_gap() {
  return static_cast<std::int64_t>(random_.between(1, static_cast<std::uint64_t>(2 * stride_ - 1)));
}

void Sampler::erase_if(Test is_erased) {
  std::erase_if(samples_, is_erased);
  bytes_ = 0;
  for (const Sample& one : samples_) bytes_ += memory_of(one);
}

void Sampler::trim(std::size_t bytes_max, mqtt::TimeMs now_ms) {
  while (!samples_.empty() && (bytes_ > bytes_max || samples_.front().at_ms + kAgeMaxMs < now_ms)) {
    since_ms_ = samples_.front().at_ms;
    bytes_ -= memory_of(samples_.front());
    samples_.pop_front();
  }
}

}  // namespace skald::broker
