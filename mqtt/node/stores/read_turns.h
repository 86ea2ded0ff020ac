// Gives turns to the scans of stored messages, so that they leave the store's thread to commands.
//
// Owned by a Service, which runs it at the end of each round, for about kRoundBytes. Each tenant
// has a line for each kind of scan, and the lines take turns. A record can only be read whole, so
// one step may cost far more than a round allows. Its line then pauses in proportion.
//
// Bound: a step learns how long it has waited, and must end at once if its asker has given up.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>

namespace skald::stores {

class ReadTurns {
 public:
  /// Reading this much takes about a millisecond.
  static constexpr std::size_t kRoundBytes = 512 << 10;
  /// A line pauses for a millisecond for each of these that one step has read beyond kRoundBytes.
  static constexpr std::size_t kPauseBytes = 128 << 10;

  enum class Scan : std::uint8_t { stream, query, erasure };
  /// Returns the bytes that it has read. It may add further steps.
  using Step = std::function<std::size_t(std::uint64_t waited_us)>;

  void add(const std::string& tenant, Scan scan, Step step, std::uint64_t now_us) {
    const auto [line, is_new] = lines_.try_emplace({tenant, scan});
    line->second.emplace_back(now_us, std::move(step));
    if (is_new) due_.push_back(line);
  }

  /// Returns the time after which it must run again, or 0 if nothing waits.
  std::uint64_t run(absl::FunctionRef<std::uint64_t()> now_us) {
    constexpr std::size_t kLeastBytes = 512;  // the cost of a step that needs no record
    if (lines_.empty()) return 0;
    const std::uint64_t began_us = now_us();
    while (!paused_.empty() && paused_.begin()->first <= began_us)
      due_.push_back(paused_.extract(paused_.begin()).mapped());
    for (std::size_t sum = 0; !due_.empty() && sum < kRoundBytes; due_.pop_front()) {
      const Lines::iterator line = due_.front();
      std::size_t bytes = 0;
      if (!line->second.empty()) {
        const auto [since_us, step] = std::move(line->second.front());
        line->second.pop_front();
        bytes = step(began_us > since_us ? began_us - since_us : 0);
      }
      sum += kLeastBytes + bytes;
      if (bytes > kRoundBytes) {
        paused_.emplace(now_us() + 1000 * (bytes - kRoundBytes) / kPauseBytes, line);
      } else if (line->second.empty()) {
        lines_.erase(line);
      } else {
        due_.push_back(line);
      }
    }
    if (!due_.empty()) return 1;
    return paused_.empty() ? 0 : paused_.begin()->first - began_us + 1;
  }

 private:
  using Lines = std::map<std::pair<std::string, Scan>, std::deque<std::pair<std::uint64_t, Step>>>;

  // Each line is in exactly one of the other two.
  Lines lines_;
  std::deque<Lines::iterator> due_;
  std::multimap<std::uint64_t, Lines::iterator> paused_;  // by the end of the pause
};

}  // namespace skald::stores
