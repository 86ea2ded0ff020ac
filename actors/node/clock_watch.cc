#include "actors/node/clock_watch.h"

#include "actors/process/log.h"

namespace skald::actors {

Status ClockWatch::begin(store::DataDirectory* directory, node::StartClock::Start start) {
  if (directory != nullptr) {
    const Result<store::StoredClock> stored = directory->read_clock();
    if (!stored && !stored.error().is_damage) return stored.error();  // the start knows of damage
    if (stored) {
      directory_ = directory;
      start.stored = *stored;
    }
    start.has_run = directory->in_use();
  }
  core_ = node::StartClock(start);
  const node::ClockReading own = core_.own(Clock::wall_ms());
  if (own.node_ms() != own.wall_ms) clock_.set(own.node_ms() * 1000);
  clock_.begin(own.stored_ahead_ms, own.is_trusted);
  return {};
}

bool ClockWatch::look(bool have_stores_started) {
  for (const auto& [from, heard] : clock_.take_heard()) {
    const gossip::Hello& says = heard.hello;
    const node::ClockReading reading{says.wall_ms, says.stored_ahead_ms, says.is_clock_trusted};
    core_.hear({from, says.name, says.clock_ms, says.has_time, reading}, heard.monotonic_us);
  }
  const auto write = [this](const store::StoredClock& next) {
    return directory_ == nullptr ? Status() : directory_->write_clock(next);
  };
  const node::StartClock::Now now{Clock::wall_ms(), clock_.now_us(), Clock::monotonic_us()};
  if (clock_.is_settled() && clock_.awaits_verdict()) return false;  // `now` may have met a jump
  if (const auto by_us = core_.look(now, have_stores_started, write))
    clock_.set(clock_.now_us() + static_cast<std::uint64_t>(by_us));
  Clock::set_wall_time(core_.wall_time());
  for (const Notice& notice : core_.take_notices()) log_notice(notice);
  if (!core_.take_news()) return false;
  clock_.settle();
  return true;
}

}  // namespace skald::actors
