#include "mqtt/broker/broker.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "config/problems/kinds.h"
#include "kv/timing.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/guards.h"

namespace skald::broker {

using codec::ReasonCode;
using session::End;
using session::Session;

namespace {

/// If two ticks are further apart than this, the process is assumed to have been paused, not merely
/// busy.
constexpr mqtt::TimeMs kStandstillMs = 1000;
static_assert(IdleMode::kTickMs < kStandstillMs);

/// With this many SUBACKs and retained publishes pending, fewer new clients are admitted.
constexpr std::size_t kBusyAcks = 256;

}  // namespace

Broker::Broker(const Node& node, std::uint16_t loop, mqtt::TimeMs now_ms)
    : parts_(node, loop, now_ms), last_tick_ms_(loop_.now_ms) {
  parts_.lease.set_lacks_routes(lacks_routes());
}

void Broker::tick(std::uint64_t now_us) {
  // Skip the first tick after a pause of the process, so that pending input is read before any
  // client times out.
  const bool late = loop_.now_ms - std::exchange(last_tick_ms_, loop_.now_ms) > kStandstillMs;
  // Never skip twice in a row, because a loop that is always late must still run its timers.
  stood_still_ = late && !stood_still_;
  if (stood_still_) return;
  loop_.dispatch.tick(loop_.now_ms);
  tick_lease();
  parts_.connections.advance_wheel();
  if (parts_.tenant_limits.shares_connections()) parts_.connections.limit_unplaced();
  loop_.dispatch.back_pressure().tick(loop_.now_ms);
  loop_.tick_traces();
  loop_.tick_route_requests();
  loop_.authority.tick();
  loop_.rights.tick();
  parts_.subscriptions.tick();
  parts_.inbox.tick(now_us);
  parts_.held.tick(now_us);
  parts_.sessions.tick();
  parts_.connections.wake_rested();
  parts_.inserts.tick();
  parts_.ingress.tick();
  parts_.due.tick();
  parts_.appends.tick();
  parts_.receipts.tick();
  parts_.fleet_commands.tick();
  parts_.histories.tick();
  parts_.sources.tick();
  parts_.sink_calls.tick();
  parts_.attachments.tick();
  parts_.stalled.tick();
  parts_.overdue.tick();
  parts_.traffic.tick();
  parts_.nodes.tick(now_us);
  parts_.remote_holds.tick(now_us);
  parts_.evacuation.tick();
  parts_.idle_mode.tick(needs_ticks());
}

/// True while something is under way whose deadline or retry depends on ticks.
bool Broker::needs_ticks() const {
  return !is_idle() || !parts_.lease.may_act() || parts_.held.size() > 0 || !parts_.due.empty() ||
         parts_.inbox.size() > 0 || !parts_.histories.empty() || !parts_.receipts.empty() ||
         !parts_.fleet_commands.empty() || loop_.is_traced();
}

void Broker::tick_lease() {
  parts_.declared.follow_sinks();
  parts_.edits.tick();
  parts_.lease.set_lacks_routes(lacks_routes());
  inputs_.release_held();
  parts_.presence.tick();
  parts_.lease.tick();
}

void Broker::add(Connection& connection) {
  parts_.idle_mode.end();
  parts_.connections.add(connection);
  if (parts_.tenant_limits.shares_connections()) parts_.connections.limit_unplaced();
  parts_.connections.wheel().add(connection, loop_.now_ms + options().mqtt.connect_timeout_ms);
  ++loop_.stats.totals().connections;
  if (parts_.evacuation.stopped_ms())
    connection.close(ReasonCode::server_shutting_down, End::shutting_down);
}

void Broker::announce(std::string_view tenant, std::string_view topic, std::string_view payload) {
  const mqtt::PublicationRef message = mqtt::Publication::make(
      {.publisher = {}, .stamp_ms = loop_.now_ms, .qos = codec::QoS::at_least_once}, tenant, topic,
      {}, payload);
  parts_.ingress.submit({.publication = mqtt::PublicationView::of(message),
                         .origin = Origin::presence,
                         .completion = [](const PublishOutcome&) {}},
                        nullptr);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

void Broker::on_credit(const dispatch::Credit& credit) {
  credit.publisher == NodeDeliveries::kChannels ? parts_.nodes.on_credit(credit)
                                                : loop_.hear(credit);
}

// -- rounds

std::uint64_t Broker::end_round(std::uint64_t now_us, std::uint64_t node_us) {
  if (parts_.idle_mode.take_owed_tick()) tick(now_us);
  rules_.review_if_due();
  if (parts_.edits.go_on()) parts_.idle_mode.end();
  parts_.inserts.send_slices();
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
  const std::uint64_t us =
      std::min(due_us(loop_.commits.holds(), commit_us), due_us(parts_.nodes.holds(), delivery_us));
  return us == UINT64_MAX ? 0 : us;
}

void Broker::flush_dirty() {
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

void Broker::release_publishers() {
  dispatch::BackPressure& pressure = loop_.dispatch.back_pressure();
  if (!pressure.has_released() || !SKALD_GUARD(Guard::kPublishersGoOn)) return;
  for (Session* session : pressure.take_released()) {
    if (session->shell == nullptr) {
      parts_.due.go_on();
      continue;
    }
    // If its buffered input pauses the client again at once, operators see that as one wait.
    const mqtt::TimeMs since_ms = session->blocked_ms();
    Connection::of(*session).released();
    session->set_blocked_ms(since_ms);
  }
}

// -- stats and shutdown

LoopReport Broker::report(bool as_changes) {
  LoopReport report;
  report.loop = loop_.index;
  report.unnamed = loop_.workspace.counters;
  report.stats = stats();
  report.delivery_memory = loop_.workspace.delivery_memory.use();
  report.transit_memory = loop_.transit_memory.use();
  report.connections = parts_.connections.size();
  report.shares_connections = parts_.tenant_limits.shares_connections();
  report.most_affected = std::exchange(loop_.workspace.most_affected, {});
  note_awaited_receivers();
  report.symptoms = loop_.workspace.symptoms.take();
  loop_.stats.take_from(loop_.dispatch.drops());
  loop_.stats.report(report, as_changes);
  report.sys_tenants = parts_.sys.take_new_tenants();
  return report;
}

void Broker::note_awaited_receivers() {
  constexpr problem::Kind kSlow = problem::Kind::receiver_slow;
  problem::Symptoms& symptoms = loop_.workspace.symptoms;
  for (const Session* one : loop_.dispatch.back_pressure().awaited())
    symptoms.add(kSlow, one->tenant(), one->client_id(),
                 "the client takes its messages too slowly");
  for (const inbox::Name* one : parts_.inbox.throttle().awaited())
    symptoms.add(kSlow, one->tenant, one->client_id, "the queue of its session is over half full");
  for (const QueueAppends::Pipeline* one : parts_.appends.behind())
    symptoms.add(kSlow, one->tenant, queue::name_in(one->id), "the queue's workers do not keep up");
}

bool Broker::is_idle() const {
  // Also wait for messages in flight to other nodes. If a node is unresponsive, we ack the publish
  // and keep resending it. Stopping now could therefore lose an acked message
  // (docs/internals/design.md, P1).
  const bool waits = parts_.journal.are_others_waiting() || !parts_.departures.empty() ||
                     loop_.has_route_requests() ||
                     (parts_.nodes.waiting_bytes() > 0 && SKALD_GUARD(Guard::kStopAwaitsChannels));
  // Give up if nothing can be committed, or if messages with very many persistent subscribers
  // (fleets) delay the stop too long. This is as safe as a crash, because those messages have not
  // been acknowledged.
  const std::optional<mqtt::TimeMs> stopped_ms = parts_.evacuation.stopped_ms();
  const bool gives_up =
      loop_.cannot_commit || (stopped_ms && parts_.inserts.fleet_bytes() > 0 &&
                              loop_.now_ms >= *stopped_ms + ReceiverKind::kTimeoutMs);
  return parts_.connections.size() == 0 && (!waits || gives_up);
}

}  // namespace skald::broker
