#include "mqtt/stores/stored_usage.h"

#include <utility>

namespace skald::stores {

/// Calls each(total, difference) for every usage counter that differs between `before` and `now`.
template <class Each>
void StoredUsage::each_difference(const Held& before, const Held& now, Each each) {
  const auto compare = [&](config::TenantKey total, std::uint64_t Held::*what) {
    const auto difference = static_cast<std::int64_t>(now.*what - before.*what);
    if (difference != 0) each(total, difference);
  };
  compare(config::TenantKey::total_persistent_sessions, &Held::sessions);
  compare(config::TenantKey::total_persistent_session_space_bytes, &Held::bytes);
  compare(config::TenantKey::total_persistent_subscriptions, &Held::subscriptions);
  compare(config::TenantKey::total_shared_subscriptions, &Held::shared);
  compare(config::TenantKey::total_queues, &Held::queues);
  compare(config::TenantKey::total_queue_bytes, &Held::queue_bytes);
  compare(config::TenantKey::total_persistent_session_space_bytes, &Held::queue_bytes);
}

void StoredUsage::tell_tenants(inbox::StateMachine& machine, bool leads) {
  is_wanted_ = node_.wants_stored();
  if (!is_wanted_) return;
  set_leads(leads);
  for (const std::string& tenant : machine.take_touched()) {
    const inbox::Usage& usage = machine.usages().find(tenant)->second;
    Held now = tenants_[tenant];
    now.sessions = usage.persistent;
    now.bytes = usage.bytes;
    now.subscriptions = usage.subscriptions - usage.shared;
    now.shared = usage.shared;
    tell(tenant, now);
  }
  const auto& usages = machine.queues().usages();
  for (const std::string& tenant : machine.take_queue_tenants()) {
    const auto found = usages.find(tenant);
    Held now = tenants_[tenant];
    now.queues = found == usages.end() ? 0 : found->second.queues;
    now.queue_bytes = found == usages.end() ? 0 : found->second.bytes;
    tell(tenant, now);
  }
}

void StoredUsage::tell(const std::string& tenant, const Held& now) {
  Held& before = tenants_[tenant];
  each_difference(before, now, [&](config::TenantKey total, std::int64_t difference) {
    node_.stored(tenant, total, difference);
    if (leads_) node_.led(tenant, total, difference);
  });
  before = now;
}

void StoredUsage::set_leads(bool leads) {
  if (std::exchange(leads_, leads) == leads) return;
  for (const auto& one : tenants_) {
    each_difference(leads ? Held{} : one.second, leads ? one.second : Held{},
                    [&](config::TenantKey total, std::int64_t difference) {
                      node_.led(one.first, total, difference);
                    });
  }
}

/// Reports an estimate of the memory that queued messages use; the constants were measured. If the
/// node stores its data on disk, a message takes 32 bytes in a session's queue (an inbox::Queued in
/// a tree), or 3 in a shared group's queue. If the node keeps all data in memory, a message takes
/// its full size, plus the overhead of the database and log.
void StoredUsage::tell_memory(const inbox::StateMachine& machine, bool in_memory) {
  constexpr std::uint64_t kIndexed = 32;
  constexpr std::uint64_t kInMemory = 192;
  std::uint64_t bytes = 0;
  for (const auto& [tenant, usage] : machine.usages()) {
    bytes += in_memory ? usage.messages * kInMemory + usage.bytes : usage.messages * kIndexed;
  }
  constexpr std::uint64_t kInSegment = 3;
  for (const auto& [tenant, usage] : machine.queues().usages()) {
    bytes += in_memory ? usage.messages * kInMemory / 2 + usage.bytes : usage.messages * kInSegment;
  }
  node_.add_queue_memory(bytes - std::exchange(memory_, bytes));
}

void StoredUsage::take_back() {
  node_.add_queue_memory(0 - std::exchange(memory_, 0));
  for (const auto& [tenant, held] : tenants_) tell(tenant, {});
}

}  // namespace skald::stores
