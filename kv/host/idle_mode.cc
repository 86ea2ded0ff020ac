#include "kv/host/idle_mode.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "kv/host/guards.h"
#include "kv/host/store_id.h"

namespace skald::host {

bool is_routine(const range::Packet& packet) {
  return std::ranges::all_of(packet.bodies, [](const range::Body& body) {
    const auto* raft = std::get_if<range::RaftMessage>(&body);
    if (raft == nullptr) {
      return std::holds_alternative<range::VisibleReport>(body) ||
             std::holds_alternative<range::LeaseGrant>(body);
    }
    return std::holds_alternative<raft::Heartbeat>(raft->message.body) ||
           std::holds_alternative<raft::HeartbeatResponse>(raft->message.body);
  });
}

void IdleMode::set(bool on) {
  is_on_ = on;
  if (!on) {
    period_ms_ = timing::kTickMs;
  } else if (alone_) {
    period_ms_ = timing::kIdleAloneMs;
  } else {
    const bool all_idle = awaited_ticks_ == 0 && environment_.network_is_idle();
    period_ms_ = all_idle ? timing::kIdleNetworkMs : timing::kIdleInClusterMs;
  }
  ready_.tick_period_ms = period_ms_;
}

void IdleMode::tick(bool may_idle) {
  if (awaited_ticks_ > 0) --awaited_ticks_;
  quiet_ticks_ = std::min(quiet_ticks_ + 1, timing::kIdleTicks);
  set(may_idle && quiet_ticks_ == timing::kIdleTicks);
}

std::uint64_t IdleMode::ticks_left_out(std::uint64_t slept_ms) const {
  if (!is_on_ || alone_ || !SKALD_GUARD(Guard::kTicksMadeUp)) return 0;
  const std::uint64_t ticks =
      (std::min(slept_ms, period_ms_) + timing::kTickMs / 2) / timing::kTickMs;
  return ticks == 0 ? 0 : ticks - 1;
}

void IdleMode::tick_for(std::uint64_t due_ms, std::uint64_t wall_ms) {
  if (due_ms >= wall_ms + period_ms_ || !SKALD_GUARD(Guard::kDueInTime)) return;
  const std::uint64_t in_ms = due_ms > wall_ms ? due_ms - wall_ms : timing::kTickMs;
  if (ready_.tick_within_ms == 0 || in_ms < ready_.tick_within_ms) ready_.tick_within_ms = in_ms;
}

bool IdleMode::wake() {
  if (!SKALD_GUARD(Guard::kWorkWakes)) return false;
  note_work();
  if (!is_on_) return false;
  set(false);
  return true;
}

void IdleMode::heard(const range::Packet& packet) {
  if (packet.idle || !SKALD_GUARD(Guard::kAwaitedAnswered)) return;
  // The sender is waiting for us. Leases are granted on the next tick, so keep answering without
  // delay until that tick is over.
  awaited_ticks_ = 2;
  set(is_on_);
}

Frame IdleMode::frame_for(range::Packet packet, std::uint64_t lease_left_us) const {
  const bool hurries = lease_left_us < timing::kLeaseMarginUs && SKALD_GUARD(Guard::kLeaseHurries);
  packet.idle = quiet_ticks_ == timing::kIdleTicks && is_routine(packet) && !hurries;
  Frame::Channel channel = packet.control ? Frame::Channel::control : Frame::Channel::bulk;
  if (packet.idle && awaited_ticks_ == 0) channel = Frame::Channel::lazy;
  const NodeId to = node_of(packet.to);
  return {to, channel, std::move(packet)};
}

}  // namespace skald::host
