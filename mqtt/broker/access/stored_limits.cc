#include "mqtt/broker/access/stored_limits.h"

#include <algorithm>

#include "mqtt/inbox/record.h"
#include "mqtt/queue/names.h"

namespace skald::broker {

using config::TenantKey;

void StoredLimits::set(const config::Options& options) {
  tenants_.clear();
  const config::TenantSettings home;
  const auto at_home = [&home](TenantKey key) { return static_cast<std::uint64_t>(home.get(key)); };
  const Limits unlimited{.fan_out = at_home(TenantKey::max_persistent_fanout),
                         .fan_out_bytes = at_home(TenantKey::max_persistent_fanout_bytes)};
  for (const config::TenantOptions& one : options.tenants) {
    const auto limit = [&one](TenantKey key) {
      return static_cast<std::uint64_t>(one.settings.get(key));
    };
    const Limits limits{
        .retained_topics = limit(TenantKey::total_retain_topics),
        .retained_bytes = limit(TenantKey::total_retain_message_space_bytes),
        .queued_bytes = limit(TenantKey::total_persistent_session_space_bytes),
        .fan_out = limit(TenantKey::max_persistent_fanout),
        .fan_out_bytes = limit(TenantKey::max_persistent_fanout_bytes),
        .fan_out_rate = limit(TenantKey::total_persistent_fan_out_bytes_per_seconds),
        .group_bytes = limit(TenantKey::total_queue_bytes),
        .transient_rate = limit(TenantKey::total_transient_fan_out_bytes_per_seconds)};
    if (limits != unlimited) tenants_[one.name] = limits;
  }
}

std::vector<retain::Store::Limit> StoredLimits::retain_limits(const retain::Store& store) const {
  std::vector<retain::Store::Limit> limits;
  if (tenants_.empty()) return limits;
  for (const mqtt::PublicationRef& publication : store.publications) {
    const std::string_view tenant = publication->tenant();
    const auto found = tenants_.find(tenant);
    if (found == tenants_.end()) continue;
    const Limits& own = found->second;
    if (own.retained_topics == 0 && own.retained_bytes == 0) continue;
    const auto is_it = [tenant](const retain::Store::Limit& one) { return one.tenant == tenant; };
    if (std::any_of(limits.begin(), limits.end(), is_it)) continue;
    limits.push_back({std::string(tenant), own.retained_topics, own.retained_bytes});
  }
  return limits;
}

std::size_t StoredLimits::room_in_inboxes(const mqtt::Publication& publication, std::size_t targets,
                                          std::size_t earlier, std::uint64_t token) {
  const std::string_view tenant = publication.tenant();
  const auto found = tenants_.find(tenant);
  if (found == tenants_.end()) return targets;
  const Limits& limits = found->second;
  const std::uint64_t bytes = inbox::message_bytes(publication);
  const std::uint64_t most = std::min(limits.fan_out, limits.fan_out_bytes / bytes);
  const std::uint64_t room = most > earlier ? std::min<std::uint64_t>(targets, most - earlier) : 0;
  if (room == 0) return 0;
  constexpr TenantKey kRate = TenantKey::total_persistent_fan_out_bytes_per_seconds;
  if (limits.fan_out_rate != 0 &&
      !loop_.node.usage.spend(tenant, kRate, room * bytes, loop_.now_ms)) {
    return 0;
  }
  if (limits.queued_bytes == 0) return static_cast<std::size_t>(room);
  // A delayed message or a row leaves its own queue, which counts towards the same limit.
  const mqtt::Publisher& publisher = publication.info().publisher;
  const bool moves =
      publisher == queue::publisher_of_delayed(tenant) || rules_.contains(publisher.epoch);
  const std::uint64_t added = room - (earlier == 0 && moves);
  if (added > 0 && !reserve(tenant, added * bytes, token)) return 0;
  return static_cast<std::size_t>(room);
}

bool StoredLimits::has_space(std::string_view tenant, std::uint64_t bytes, std::size_t sessions,
                             std::size_t queues) {
  const auto found = tenants_.find(tenant);
  if (found == tenants_.end()) return true;
  const auto fits = [&](std::uint64_t limit, TenantKey total, std::uint64_t amount) {
    if (limit == 0 || amount == 0) return true;
    if (!loop_.node.usage.reserve(tenant, total, amount)) {
      loop_.node.usage.exhausted(tenant, total, limit + 1);  // counts the refusal
      return false;
    }
    loop_.node.usage.release(tenant, total, amount);
    return true;
  };
  const Limits& limits = found->second;
  const std::uint64_t copies = std::min<std::uint64_t>(sessions, limits.fan_out) + queues;
  return fits(limits.group_bytes, TenantKey::total_queue_bytes, bytes * queues) &&
         fits(limits.queued_bytes, TenantKey::total_persistent_session_space_bytes, bytes * copies);
}

bool StoredLimits::reserve(std::string_view tenant, std::uint64_t bytes, std::uint64_t token) {
  constexpr TenantKey kSpace = TenantKey::total_persistent_session_space_bytes;
  if (!loop_.node.usage.reserve(tenant, kSpace, bytes)) {
    loop_.node.usage.exhausted(tenant, kSpace, bytes);  // counts the refusal
    return false;
  }
  if (token == 0) {
    loop_.node.usage.release(tenant, kSpace, bytes);
    return true;
  }
  Reserved& reserved = reserved_[token];
  reserved.tenant = tenant;
  reserved.bytes += bytes;
  return true;
}

void StoredLimits::release(std::uint64_t token) {
  const auto found = reserved_.find(token);
  if (found == reserved_.end()) return;
  loop_.node.usage.release(found->second.tenant, TenantKey::total_persistent_session_space_bytes,
                           found->second.bytes);
  reserved_.erase(found);
}

/// The message counts against both the persistent and the transient fan-out rate, because either
/// kind of session may later take it from the queue.
bool StoredLimits::spend_fan_out(std::string_view tenant, std::uint64_t bytes,
                                 std::size_t earlier) {
  const auto found = tenants_.find(tenant);
  if (found == tenants_.end()) return true;
  const Limits& limits = found->second;
  auto& usage = loop_.node.usage;
  const auto spend = [&](std::uint64_t limit, TenantKey rate) {
    return limit == 0 || usage.spend(tenant, rate, bytes, loop_.now_ms);
  };
  return (earlier + 1) * bytes <= limits.fan_out_bytes &&
         spend(limits.fan_out_rate, TenantKey::total_persistent_fan_out_bytes_per_seconds) &&
         spend(limits.transient_rate, TenantKey::total_transient_fan_out_bytes_per_seconds);
}

std::optional<std::uint64_t> StoredLimits::room_in_queue(std::string_view tenant,
                                                         std::uint64_t bytes) {
  const auto found = tenants_.find(tenant);
  if (found == tenants_.end()) return 0;
  const Limits& limits = found->second;
  auto& usage = loop_.node.usage;
  if (limits.queued_bytes == 0 && limits.group_bytes == 0) return 0;
  const auto take = [&](TenantKey total) {
    if (usage.reserve(tenant, total, bytes)) return true;
    usage.exhausted(tenant, total, bytes);  // counts the refusal
    return false;
  };
  if (!take(TenantKey::total_queue_bytes)) return std::nullopt;
  if (take(TenantKey::total_persistent_session_space_bytes)) return bytes;
  usage.release(tenant, TenantKey::total_queue_bytes, bytes);
  return std::nullopt;
}

void StoredLimits::release_in_queues(std::string_view tenant, std::uint64_t bytes) {
  if (bytes == 0) return;
  loop_.node.usage.release(tenant, TenantKey::total_queue_bytes, bytes);
  loop_.node.usage.release(tenant, TenantKey::total_persistent_session_space_bytes, bytes);
}

}  // namespace skald::broker
