#include "actors/store/replica_actor.h"

#include <iterator>
#include <utility>

#include "actors/store/store_actor.h"
#include "config/base/assert.h"
#include "mqtt/dist/codec.h"
#include "mqtt/inbox/client.h"
#include "mqtt/inbox/codec.h"
#include "mqtt/inbox/keys.h"
#include "mqtt/retain/codec.h"

namespace skald::actors {

namespace {

constexpr std::uint64_t kUsPerMs = 1000;

}  // namespace

// -- dist -----------------------------------------------------------------------------------------

caf::behavior DistReplica::make_behavior() {
  return {[](Tick) {}};
}

void DistReplica::applied(range::Range& range) {
  dispatch::take_routes(static_cast<dist::Machine&>(range.machine()).machine().table(),
                        store().node().receivers);
  const std::map<NodeId, LifeNumber>& ended = range.applier().lanes().ended();
  if (ended == ended_) return;
  ended_ = ended;
  store().node().ended_lives.publish(std::make_shared<const std::map<NodeId, LifeNumber>>(ended));
}

void DistReplica::report(range::Range& range, StoreReport& to) {
  to.load.routes += static_cast<dist::Machine&>(range.machine()).machine().table().size();
}

// -- retain ---------------------------------------------------------------------------------------

caf::behavior RetainReplica::make_behavior() {
  return {[](Tick) {}};
}

void RetainReplica::applied(range::Range& range) {
  store().node().retained.changed(
      static_cast<retain::Machine&>(range.machine()).machine().messages());
}

void RetainReplica::report(range::Range& range, StoreReport& to) {
  const auto& machine = static_cast<retain::Machine&>(range.machine()).machine();
  for (const auto& [tenant, usage] : machine.usages()) {
    to.retained[tenant].messages += usage.messages;
    to.retained[tenant].bytes += usage.bytes;
  }
}

std::optional<mqtt::TimeMs> RetainReplica::next_due_ms(range::Range& range) {
  return static_cast<retain::Machine&>(range.machine()).machine().next_expiry_ms();
}

void RetainReplica::tick(range::Range& range) {
  if (expiring_ || !range.leads_up_to_date()) return;
  const auto due = next_due_ms(range);
  if (!due || *due > store().wall_ms()) return;
  expiring_ = true;
  store().propose(range_id(), retain::encode_command(retain::Expire{}));
}

void RetainReplica::proposed(const range::Reply&) { expiring_ = false; }

// -- inbox ----------------------------------------------------------------------------------------

caf::behavior InboxReplica::make_behavior() {
  return {[](Tick) {}};
}

/// Only the machine knows what a tenant has stored, also after a restart. While no tenant has a
/// limit, the machine just remembers which tenants changed.
void InboxReplica::applied(range::Range& range) {
  inbox::StateMachine& machine = inbox_of(range);
  for (const std::string& prefix : machine.take_forgotten()) {
    store().node().visitors.forgotten(prefix);
  }
  if (!store().node().usage.wants_stored()) return;
  set_leads(range.leads_up_to_date());
  for (const std::string& tenant : machine.take_touched()) {
    const inbox::Usage& usage = machine.usages().find(tenant)->second;
    tell(tenant, {.sessions = usage.persistent,
                  .bytes = usage.bytes,
                  .subscriptions = usage.subscriptions - usage.shared,
                  .shared = usage.shared});
  }
}

void InboxReplica::asked(std::string_view command) {
  const std::uint64_t now_us = Clock::monotonic_us();
  if (!load_.on_command(command.size(), now_us)) return;
  const Result<inbox::Command> read = inbox::decode_command(command);
  if (!read) return;
  if (const inbox::Name* name = inbox::some_name_of(*read, now_us)) {
    load_.sample(inbox::inbox_prefix(*name));
  }
}

/// Memory of the queues, as measured: with a data directory 32 bytes of each message (inbox::Queued
/// in its tree), otherwise all of it and what the memory twins of database and log add.
std::uint64_t InboxReplica::memory_of_queues(const inbox::StateMachine& machine) {
  constexpr std::uint64_t kIndexed = 32;
  constexpr std::uint64_t kInMemory = 192;
  const bool on_disk = !store().node().options.node.data_dir.empty();
  std::uint64_t bytes = 0;
  for (const auto& [tenant, usage] : machine.usages()) {
    bytes += on_disk ? usage.messages * kIndexed : usage.messages * kInMemory + usage.bytes;
  }
  return bytes;
}

void InboxReplica::tell_memory(std::uint64_t now) {
  store().node().queue_memory.kept += now - std::exchange(memory_told_, now);  // modulo 2^64
}

void InboxReplica::gone() {
  tell_memory(0);
  for (const auto& [tenant, held] : std::map(told_)) tell(tenant, {});
}

/// Calls `each` with every total of which there is more or less than before.
template <class Each>
void InboxReplica::each_difference(const Held& before, const Held& now, Each each) {
  const auto compare = [&](config::TenantKey total, std::uint64_t Held::*what) {
    const auto difference = static_cast<std::int64_t>(now.*what - before.*what);
    if (difference != 0) each(total, difference);
  };
  compare(config::TenantKey::total_persistent_sessions, &Held::sessions);
  compare(config::TenantKey::total_persistent_session_space_bytes, &Held::bytes);
  compare(config::TenantKey::total_persistent_subscriptions, &Held::subscriptions);
  compare(config::TenantKey::total_shared_subscriptions, &Held::shared);
}

void InboxReplica::tell(const std::string& tenant, const Held& now) {
  TenantUsage& usage = store().node().usage;
  Held& before = told_[tenant];
  each_difference(before, now, [&](config::TenantKey total, std::int64_t difference) {
    usage.stored(tenant, total, difference);
    if (leads_) usage.led(tenant, total, difference);
  });
  before = now;
}

/// The other nodes are told only by the leader, so that no replica counts twice.
void InboxReplica::set_leads(bool leads) {
  if (std::exchange(leads_, leads) == leads) return;
  for (const auto& [tenant, held] : told_) {
    each_difference(leads ? Held{} : held, leads ? held : Held{},
                    [this, &tenant = tenant](config::TenantKey total, std::int64_t difference) {
                      store().node().usage.led(tenant, total, difference);
                    });
  }
}

void InboxReplica::report(range::Range& range, StoreReport& to) {
  for (const auto& [tenant, usage] : inbox_of(range).usages()) add(to.inboxes[tenant], usage);
  to.load.intents += inbox_of(range).outbox_size() + inbox_of(range).evictions().size();
  std::vector<inbox::Expired> expired = inbox_of(range).take_expired();
  if (!range.leads_up_to_date()) return;  // the leader's node tells it
  for (const auto& [tenant, usage] : inbox_of(range).usages()) add(to.led, usage);
  to.expired.insert(to.expired.end(), std::make_move_iterator(expired.begin()),
                    std::make_move_iterator(expired.end()));
}

std::optional<mqtt::TimeMs> InboxReplica::next_due_ms(range::Range& range) {
  const auto due_us = inbox_of(range).next_due_us();
  if (!due_us) return std::nullopt;
  return (*due_us + kUsPerMs - 1) / kUsPerMs;
}

void InboxReplica::tick(range::Range& range) {
  applied(range);  // a reload may just have brought the first limit
  tell_memory(memory_of_queues(inbox_of(range)));
  propose(core_.tick(range, store().wall_ms() * kUsPerMs));
  core_.repeat(range, store().life(), Clock::monotonic_us(), store().out());
}

void InboxReplica::propose(std::optional<std::string> command) {
  if (command) store().propose(range_id(), std::move(*command));
}

void InboxReplica::proposed(const range::Reply& reply) { propose(core_.proposed(reply)); }

void InboxReplica::intents_done(const std::vector<std::uint64_t>& intents) {
  propose(core_.intents_done(intents));
}

void InboxReplica::effect(range::Range& range, std::string_view ticket) {
  core_.effect(range, ticket, store().life(), Clock::monotonic_us(), store().out());
}

}  // namespace skald::actors
