#include "mqtt/broker/monitoring/denials.h"

#include "config/base/utf8.h"

namespace skald::broker {

Denial* Denials::add(const auth::Identity& identity, std::string_view client_id,
                     auth::Action action, std::string_view topic, std::uint64_t digest,
                     mqtt::TimeMs now_ms) {
  const std::string_view user = whole_characters(identity.user, kTextMax);
  client_id = whole_characters(client_id, kTextMax);
  topic = whole_characters(topic, kTextMax);
  std::vector<Denial>& entries = tenants_[identity.tenant];
  std::size_t own = 0;
  Denial* oldest = nullptr;  // among the entries that may be replaced
  Denial* oldest_own = nullptr;
  for (Denial& one : entries) {
    const bool is_own = one.client_id == client_id && one.user == user;
    const bool is_due = now_ms >= one.logged_ms + kPeriodMs || (is_own && one.digest != digest);
    if (is_own && one.action == action && one.topic == topic) {
      ++one.count;
      one.last_ms = now_ms;
      if (!is_due) return nullptr;
      one.logged_ms = now_ms;
      one.digest = digest;
      return &one;
    }
    own += is_own;
    if (!is_due) continue;
    if (oldest == nullptr || one.last_ms < oldest->last_ms) oldest = &one;
    if (is_own && (oldest_own == nullptr || one.last_ms < oldest_own->last_ms)) oldest_own = &one;
  }
  Denial* const entry = own == kPerClient              ? oldest_own
                        : entries.size() == kPerTenant ? oldest
                                                       : &entries.emplace_back();
  if (entry == nullptr) return nullptr;
  *entry = {
      action, std::string(client_id), std::string(user), std::string(topic), {}, 1, now_ms, now_ms,
      digest};
  return entry;
}

}  // namespace skald::broker
