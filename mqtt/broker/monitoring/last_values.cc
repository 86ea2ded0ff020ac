#include "mqtt/broker/monitoring/last_values.h"

#include <algorithm>

#include "config/base/utf8.h"
#include "mqtt/broker/monitoring/sampler.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::broker {

namespace {

/// A payload reuses the memory of the one before it, unless more than this would be left over.
constexpr std::size_t kSpareBytesMax = 16;

std::size_t memory_of(const LastValues::Value& one) {
  const auth::Identity* who = one.publisher.get();
  return 3 * (tenant::kHolderBytes + one.client_id.size()) + sizeof one + 2 * one.topic.size() +
         one.payload.size() +
         (who == nullptr ? 0 : sizeof *who + who->user.size() + who->bare_name.size());
}

std::string key_of(std::string_view tenant, std::string_view topic, std::string_view client_id) {
  std::string key;
  key.reserve(tenant.size() + topic.size() + client_id.size() + 2);
  key.append(tenant).append(1, '\0').append(topic).append(1, '\0').append(client_id);
  return key;
}

}  // namespace

void LastValues::keep(std::string_view tenant, std::string_view client_id, std::string_view topic,
                      std::string_view payload, mqtt::TimeMs now_ms,
                      const auth::IdentityRef& publisher) {
  if (std::max(topic.size(), client_id.size()) > Sampler::kTextMax) return;
  if (topic.starts_with('$')) payload = {};
  const auto take_sample = [&](Value& value) {
    value.payload = payload.size() > kPayloadMax ? whole_characters(payload, kPayloadMax) : payload;
    if (value.payload.capacity() > value.payload.size() + kSpareBytesMax)
      value.payload.shrink_to_fit();
    value.bytes = payload.size();
    value.at_ms = now_ms;
    ++value.count;
    value.publisher = publisher && !publisher->given ? publisher : nullptr;
    value.number = ++last_number_;
    return memory_of(value);
  };
  std::string key = key_of(tenant, topic, client_id);
  if (pool_.renew(key, take_sample)) return;
  Value value{std::string(topic), std::string(client_id), {}, 0, 0, 0};
  const std::size_t bytes = take_sample(value);
  pool_.put(std::move(key), {tenant, client_id}, std::move(value), bytes);
}

void LastValues::trim(std::size_t bytes_max, mqtt::TimeMs now_ms) {
  constexpr mqtt::TimeMs kSweepMs = 60'000;
  pool_.resize(bytes_max);
  if (now_ms < swept_ms_ + kSweepMs) return;
  swept_ms_ = now_ms;
  pool_.erase_if(
      [now_ms](const Value& one) { return one.at_ms + Sampler::kAgeMaxMs < now_ms + kSweepMs; });
}

std::vector<const LastValues::Value*> LastValues::find(std::string_view tenant, const Query& query,
                                                       std::size_t limit) const {
  std::vector<const Value*> found;
  visit(tenant, {}, {}, [&](const Value& one) {
    if ((!query.client_id.empty() && one.client_id != query.client_id) ||
        one.topic.starts_with('$') || !one.topic.contains(query.contains) ||
        !topic::matches(query.filter, one.topic))
      return true;
    if (found.empty() || found.back()->topic != one.topic) found.push_back(&one);
    if (found.back()->number < one.number) found.back() = &one;
    return true;
  });
  std::ranges::sort(found, std::greater(), &Value::number);
  found.resize(std::min(limit, found.size()));
  return found;
}

void LastValues::visit(std::string_view tenant, std::string_view topic, std::string_view client_id,
                       absl::FunctionRef<bool(const Value&)> visitor) const {
  const std::string prefix = std::string(tenant) + '\0';
  for (const auto& [key, entry] : pool_.entries_from(key_of(tenant, topic, client_id))) {
    if (!key.starts_with(prefix) || !visitor(entry.item)) return;
  }
}

}  // namespace skald::broker
