#include "mqtt/broker/assembly/rounds.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "config/base/release.h"
#include "mqtt/broker/loop/guards.h"

namespace skald::broker {

using session::Session;

namespace {

/// If two ticks are further apart than this, the process is assumed to have been paused, not merely
/// busy.
constexpr mqtt::TimeMs kStandstillMs = 1000;
static_assert(IdleMode::kTickMs < kStandstillMs);

/// With this many SUBACKs and retained publishes pending, fewer new clients are admitted.
constexpr std::size_t kBusyAcks = 256;

}  // namespace

Rounds::Rounds(BrokerParts& parts, LoopRules& rules, InputRouter& inputs)
    : parts_(parts), rules_(rules), inputs_(inputs) {
  parts_.lease.set_lacks_routes(parts_.edits.holds_clients());
}

void Rounds::tick(std::uint64_t now_us) {
  const std::uint64_t passed_ms = (now_us - std::exchange(last_tick_us_, now_us)) / 1000 *
                                  loop_.node.options.cluster.time_scale;
  if (loop_.now_ms >= last_tick_ms_ + passed_ms + timing::kMaxClockDifferenceMs)
    loop_.stepped_ms = loop_.now_ms;
  // Skip the first tick after a pause of the process, so that pending input is read before any
  // client times out.
  const bool late = loop_.now_ms - std::exchange(last_tick_ms_, loop_.now_ms) > kStandstillMs;
  // Never skip twice in a row, because a loop that is always late must still run its timers.
  stood_still_ = late && !stood_still_;
  if (stood_still_) return;
  loop_.workspace.closes_when_full = allows(loop_.node.shared.level(), Feature::closes_for_loss);
  loop_.dispatch.tick(loop_.now_ms);
  tick_lease();
  parts_.connections.advance_wheel();
  if (parts_.tenant_limits.shares_connections()) parts_.connections.limit_unplaced();
  loop_.dispatch.back_pressure().tick(loop_.now_ms);
  loop_.tick_traces();
  loop_.tick_route_requests();
  loop_.authority.tick();
  loop_.owners.tick();
  loop_.rights.tick();
  parts_.subscriptions.tick();
  parts_.inbox.tick(now_us);
  parts_.held.tick(now_us);
  parts_.sessions.tick();
  parts_.connections.wake_rested();
  parts_.inserts.tick();
  parts_.ingress.tick();
  parts_.stand_ins.tick();
  parts_.operator_publishes.tick();
  parts_.due.tick();
  parts_.appends.tick();
  parts_.receipts.tick();
  parts_.fleet_commands.tick();
  parts_.histories.tick();
  parts_.sources.tick();
  parts_.repeats.tick();
  parts_.sink_calls.tick();
  parts_.attachments.tick();
  parts_.stalled.tick();
  parts_.overdue.tick();
  parts_.traffic.tick();
  parts_.nodes.tick(now_us);
  parts_.remote_holds.tick(now_us);
  parts_.evacuation.tick(parts_.departures.has_awaiting());
  parts_.idle_mode.tick(needs_ticks());
}

/// True while something is under way whose deadline or retry depends on ticks.
bool Rounds::needs_ticks() const {
  return !is_idle() || !parts_.lease.may_act() || parts_.held.size() > 0 ||
         !parts_.stand_ins.empty() || !parts_.operator_publishes.empty() ||
         parts_.inbox.size() > 0 || !parts_.histories.empty() || !parts_.receipts.empty() ||
         !parts_.fleet_commands.empty() || loop_.is_traced();
}

void Rounds::tick_lease() {
  parts_.declared.follow_sinks();
  parts_.edits.tick();
  parts_.lease.set_lacks_routes(parts_.edits.holds_clients());
  inputs_.release_held();
  parts_.presence.tick();
  parts_.lease.tick();
}

std::uint64_t Rounds::end(std::uint64_t now_us, std::uint64_t node_us) {
  if (parts_.idle_mode.take_owed_tick()) tick(now_us);
  rules_.review_some();
  if (parts_.edits.go_on()) parts_.idle_mode.end();
  parts_.attachments.follow_writes();
  parts_.inserts.send_slices();
  parts_.wills.round();
  parts_.stand_ins.round();
  for (auto& [id, change] : parts_.held.take_due()) {
    Session* session = loop_.dispatch.find(id);
    if (session == nullptr) continue;
    loop_.workspace.control = std::move(change.packet);
    parts_.subscriptions.change(Connection::of(*session));
    change.pause.reset();
  }
  do {
    flush_dirty();
    release_publishers();
    parts_.connections.end_closed();
  } while (parts_.connections.has_closed() || !loop_.dispatch.dirty().empty());
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);  // messages left by ended sessions
  parts_.consumers.end_round();
  parts_.publishes.send_rest();
  parts_.attachments.admit(parts_.subscriptions.size() + parts_.held.size() > kBusyAcks);
  const bool has_commands = loop_.commits.holds();
  const std::uint64_t commit_us = loop_.commits.release(node_us);
  // A command may trigger a client's will, which must not overtake that client's publishes.
  const std::uint64_t delivery_us = parts_.nodes.release(node_us, has_commands && commit_us == 0);
  parts_.held.round();
  inputs_.send_requests();
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
  if (loop_.dispatch.back_pressure().has_credits()) loop_.send_credits();
  parts_.remote_holds.flush();
  // Answers may have led to new work since the release.
  const auto due_us = [](bool holds, std::uint64_t us) {
    return holds ? std::max<std::uint64_t>(us, 1) : UINT64_MAX;
  };
  const std::uint64_t us = std::min(
      {due_us(loop_.commits.holds(), commit_us), due_us(parts_.nodes.holds(), delivery_us),
       due_us(parts_.attachments.awaits_writes(), EarlierWrites::kLookUs),
       due_us(rules_.is_reviewing() || parts_.edits.is_due() || parts_.stand_ins.is_due(), 0)});
  return us == UINT64_MAX ? 0 : us;
}

void Rounds::flush_dirty() {
  std::vector<Session*>& dirty = loop_.dispatch.dirty();
  // Iterate by index, because a flush may append other sessions to the list.
  for (std::size_t i = 0; i < dirty.size(); ++i) {
    Session* session = dirty[i];
    if (session == nullptr) continue;
    session->dirty = false;
    Connection::of(*session).flush();
  }
  dirty.clear();
}

void Rounds::release_publishers() {
  dispatch::BackPressure& pressure = loop_.dispatch.back_pressure();
  if (!pressure.has_released() || !SKALD_GUARD(Guard::kPublishersGoOn)) return;
  for (Session* session : pressure.take_released()) {
    if (session->shell == nullptr) {
      parts_.stand_ins.wake();
      continue;
    }
    // If its buffered input pauses the client again at once, operators see that as one wait.
    const mqtt::TimeMs since_ms = session->blocked_ms();
    Connection::of(*session).released();
    session->set_blocked_ms(since_ms);
  }
}

bool Rounds::is_idle() const {
  // Also wait for messages in flight to other nodes. If a node is unresponsive, we ack the publish
  // and keep resending it. Stopping now could therefore lose an acked message
  // (docs/internals/design.md, P1).
  const bool waits = parts_.journal.are_others_waiting() || !parts_.departures.empty() ||
                     loop_.has_route_requests() ||
                     (parts_.nodes.waiting_bytes() > 0 && SKALD_GUARD(Guard::kStopAwaitsChannels));
  // Give up if nothing can be committed, or if wills or messages with very many persistent
  // subscribers (fleets) delay the stop too long. This is as safe as a crash, because ranges repeat
  // those wills, and those messages have not been acknowledged.
  const std::optional<mqtt::TimeMs> stopped_ms = parts_.evacuation.stopped_ms();
  const bool may_take_long = parts_.wills.size() > 0 || parts_.inserts.fleet_bytes() > 0;
  const bool gives_up =
      loop_.cannot_commit ||
      (stopped_ms && may_take_long && loop_.now_ms >= *stopped_ms + ReceiverKind::kTimeoutMs);
  return parts_.connections.size() == 0 && (!waits || gives_up);
}

}  // namespace skald::broker
