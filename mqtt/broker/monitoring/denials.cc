#include "mqtt/broker/monitoring/denials.h"

#include "config/base/utf8.h"

namespace skald::broker {

std::string Denials::add(const auth::Identity& identity, std::string_view client_id,
                         auth::Action action, std::string_view topic, std::uint64_t digest,
                         mqtt::TimeMs now_ms, absl::FunctionRef<std::string()> explain) {
  const std::string_view tenant = identity.tenant, user = whole_characters(identity.user, kTextMax);
  client_id = whole_characters(client_id, kTextMax);
  topic = whole_characters(topic, kTextMax);
  std::size_t place = kPerClient;  // a free one, or else the oldest that may be replaced
  mqtt::TimeMs oldest_ms = UINT64_MAX;
  std::uint64_t count = 1;
  for (std::size_t i = 0; i < kPerClient && count == 1; ++i) {
    Denial* const one = pool_.find(std::tuple(tenant, user, client_id, i));
    const bool is_due = !one || now_ms >= one->logged_ms + kPeriodMs || one->digest != digest;
    if (one && one->action == action && one->topic == topic) {
      one->last_ms = now_ms;
      count = ++one->count;
      place = is_due ? i : kPerClient;
    } else if (const mqtt::TimeMs last_ms = one ? one->last_ms : 0; is_due && last_ms < oldest_ms) {
      oldest_ms = last_ms;
      place = i;
    }
  }
  if (place == kPerClient) return {};
  const std::string rule(whole_characters(explain(), 2 * kTextMax));
  pool_.put(Key(tenant, user, client_id, place), {tenant, user, client_id},
            {action, identity.tenant, std::string(client_id), std::string(user), std::string(topic),
             rule, count, now_ms, now_ms, digest},
            3 * (tenant::kHolderBytes + user.size() + client_id.size()) + sizeof(Denial) +
                topic.size() + rule.size());
  if (std::exchange(period_, now_ms / kPeriodMs) != now_ms / kPeriodMs) lines_.clear();
  return ++lines_[identity.tenant] <= kLinesPerTenant ? rule : "";
}

std::vector<const Denial*> Denials::from(const std::string& tenant) const {
  std::vector<const Denial*> found;
  for (const auto& [key, entry] : pool_.entries_from(Key(tenant, "", "", 0))) {
    if (!found.empty() && entry.item.tenant != found.front()->tenant) break;
    found.push_back(&entry.item);
  }
  return found;
}

}  // namespace skald::broker
