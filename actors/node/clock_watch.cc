#include "actors/node/clock_watch.h"

#include <cstdlib>

#include "actors/process/log.h"

namespace skald::actors {

Status ClockWatch::begin(store::DataDirectory& directory) {
  const Result<WallTime> stored = directory.read_clock();
  if (!stored)
    return stored.error().is_damage ? Status() : stored.error();  // the start knows of it
  directory_ = &directory;
  difference_ = node::ClockDifference(*stored);
  const std::uint64_t wall_ms = clock_.now_ms();
  clock_.set_back((wall_ms - difference_.at_start(wall_ms)) * 1000);
  return {};
}

void ClockWatch::look() {
  if (clock_.awaits_verdict()) return;
  const bool has_changed = difference_.read(Clock::wall_ms(), clock_.now_ms());
  const WallTime wall = difference_.wall_time();
  Clock::set_wall_time(wall);
  if (directory_ != nullptr && clock_.is_settled() && difference_.is_to_be_stored()) {
    const Status written = directory_->write_clock(wall);
    if (written) difference_.stored();
    if (!written && !has_failed_) {
      log_error("{}; until this succeeds, a restart may expire sessions and messages early",
                written.error().message);
    }
    has_failed_ = !written;
  }
  if (!has_changed) return;
  log_info("the machine's clock is {} s {} node time; times of day follow it, and expiry does not",
           (std::abs(wall.ahead_ms) + 500) / 1000, wall.ahead_ms < 0 ? "behind" : "ahead of");
}

}  // namespace skald::actors
