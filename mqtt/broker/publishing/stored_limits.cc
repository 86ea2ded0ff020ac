#include "mqtt/broker/publishing/stored_limits.h"

#include <algorithm>

#include "mqtt/state/inbox/record.h"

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
        .fan_out = limit(TenantKey::max_persistent_fanout),
        .fan_out_bytes = limit(TenantKey::max_persistent_fanout_bytes),
        .fan_out_rate = limit(TenantKey::total_persistent_fan_out_bytes_per_seconds),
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

RefusalRef StoredLimits::retain_refusal(const mqtt::PublicationView& message) const {
  const config::MqttOptions& of_node = loop_.node.options.mqtt;
  const auto found = tenants_.find(message.tenant);
  const Limits own = found == tenants_.end() ? Limits{} : found->second;
  const bool has_topics =
      own.retained_topics != 0 && own.retained_topics <= of_node.max_retained_messages;
  const bool has_bytes =
      own.retained_bytes != 0 && own.retained_bytes <= of_node.max_retained_bytes;
  const std::uint64_t topics = has_topics ? own.retained_topics : of_node.max_retained_messages;
  const std::uint64_t bytes = has_bytes ? own.retained_bytes : of_node.max_retained_bytes;
  const std::string of_topics =
      (has_topics ? "TotalRetainTopics = " : "max_retained_messages = ") + std::to_string(topics);
  const std::string of_bytes =
      (has_bytes ? "TotalRetainMessageSpaceBytes = " : "max_retained_bytes = ") +
      std::to_string(bytes);
  const std::string holder = tenant_holder(message.tenant);
  if (message.size_bytes() > bytes) return refusal_by(of_bytes, holder, true);
  // The range does not tell which of the two it is.
  return refusal_by("limit of retained messages: " + of_topics + " or " + of_bytes, holder);
}

std::size_t StoredLimits::spend_on_sessions(const mqtt::Publication& publication,
                                            std::size_t targets, std::size_t earlier,
                                            RefusalRef& over) {
  const std::string_view tenant = publication.tenant();
  const auto found = tenants_.find(tenant);
  if (found == tenants_.end()) return targets;
  const Limits& limits = found->second;
  const std::uint64_t bytes = inbox::message_bytes(publication);
  const std::uint64_t most = std::min(limits.fan_out, limits.fan_out_bytes / bytes);
  const std::uint64_t room = most > earlier ? std::min<std::uint64_t>(targets, most - earlier) : 0;
  if (room == 0) {
    over = refusal_by(most == limits.fan_out ? TenantKey::max_persistent_fanout
                                             : TenantKey::max_persistent_fanout_bytes,
                      tenant, true);
    return 0;
  }
  constexpr TenantKey kRate = TenantKey::total_persistent_fan_out_bytes_per_seconds;
  if (limits.fan_out_rate != 0 &&
      !loop_.node.usage.spend(tenant, kRate, room * bytes, loop_.now_ms)) {
    over = refusal_by(kRate, tenant);
    return 0;
  }
  return static_cast<std::size_t>(room);
}

/// The message counts against both the persistent and the transient fan-out rate, because either
/// kind of session may later take it from the queue.
RefusalRef StoredLimits::spend_on_queue(std::string_view tenant, std::uint64_t bytes,
                                        std::size_t earlier) {
  const auto found = tenants_.find(tenant);
  if (found == tenants_.end()) return nullptr;
  const Limits& limits = found->second;
  if ((earlier + 1) * bytes > limits.fan_out_bytes)
    return refusal_by(TenantKey::max_persistent_fanout_bytes, tenant, true);
  for (const auto& [limit, rate] :
       {std::pair(limits.fan_out_rate, TenantKey::total_persistent_fan_out_bytes_per_seconds),
        std::pair(limits.transient_rate, TenantKey::total_transient_fan_out_bytes_per_seconds)}) {
    if (limit != 0 && !loop_.node.usage.spend(tenant, rate, bytes, loop_.now_ms))
      return refusal_by(rate, tenant);
  }
  return nullptr;
}

}  // namespace skald::broker
