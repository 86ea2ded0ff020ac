#include "mqtt/broker/monitoring/traffic.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <optional>

namespace skald::broker {

namespace {

constexpr mqtt::TimeMs kSecondMs = 1000;

std::optional<std::string_view> name_in(const Sampler::Sample& sample, const Grouping& by) {
  if (by.key == Grouping::Key::client) return sample.client_id;
  const std::string_view topic = sample.topic;
  if (by.key == Grouping::Key::topic) return topic;
  if (!topic.starts_with(by.prefix)) return std::nullopt;
  const std::size_t slash = topic.find('/', by.prefix.size());
  return slash == std::string_view::npos ? topic : topic.substr(0, slash + 1);
}

}  // namespace

void Traffic::choose(std::string_view tenant) {
  auto found = tenants_.find(tenant);
  if (found == tenants_.end()) {
    found =
        tenants_.emplace(tenant, Tenant{{random_.next(), start_ms_}, {random_.next(), start_ms_}})
            .first;
  }
  last_name_ = tenant.data();
  last_ = &found->second;
}

void Traffic::keep(std::string_view client_id, const mqtt::PublicationView& publication) {
  last_->publishes.keep(client_id, publication.topic, publication.payload.size(), now_ms_);
  trim(*last_);
}

void Traffic::keep_value(const auth::IdentityRef& publisher, std::string_view client_id,
                         const mqtt::PublicationView& publication) {
  if (publication.tenant.data() != last_name_) choose(publication.tenant);
  last_->values.keep(client_id, publication.topic, publication.payload, now_ms_, publisher);
  trim(*last_);
}

void Traffic::connected(std::string_view tenant, std::string_view client_id) {
  if (tenant.data() != last_name_) choose(tenant);
  if (last_->connects.skips(0)) return;
  last_->connects.keep(client_id, {}, 0, now_ms_);
  trim(*last_);
}

void Traffic::forget(absl::FunctionRef<bool(std::string_view)> is_gone) {
  std::erase_if(tenants_, [&](const auto& one) { return is_gone(one.first); });
  last_name_ = nullptr;
}

void Traffic::trim(Tenant& tenant) const {
  constexpr std::size_t kBytesOfVeryMany = 16 << 20;
  const std::size_t share =
      std::clamp(kTenantBytesLeast, kBytesMax / active_, kBytesOfVeryMany / active_);
  tenant.values.trim(share, now_ms_);
  tenant.connects.trim(share / kConnectsPart, now_ms_);
  tenant.publishes.trim(share - share / kConnectsPart, now_ms_);
}

void Traffic::tick() {
  if (now_ms_ < second_ms_ + kSecondMs) return;
  second_ms_ = now_ms_;
  const auto has_samples = [](const auto& one) {
    return one.second.publishes.bytes() + one.second.connects.bytes() > 0;
  };
  active_ = std::max<std::size_t>(1, std::ranges::count_if(tenants_, has_samples));
  for (auto& [name, tenant] : tenants_) {
    tenant.publishes.end_second();
    tenant.connects.end_second();
    trim(tenant);
  }
}

std::size_t Traffic::bytes() const {
  std::size_t sum = 0;
  for (const auto& [name, one] : tenants_)
    sum += one.publishes.bytes() + one.connects.bytes() + one.values.bytes();
  return sum;
}

std::vector<Estimate> estimate(const Sampler& sampler, const Grouping& by, mqtt::TimeMs span_ms,
                               mqtt::TimeMs now_ms) {
  const mqtt::TimeMs from_ms = std::max(sampler.since_ms(), now_ms - std::min(now_ms, span_ms));
  const mqtt::TimeMs covered_ms = std::max(kSecondMs, now_ms - std::min(now_ms, from_ms));
  const double per_hour = 3'600'000.0 / static_cast<double>(covered_ms);
  std::vector<Estimate> found;
  absl::flat_hash_map<std::string_view, std::size_t, std::hash<std::string_view>> index_of;
  const auto& all = sampler.samples();
  for (auto one = all.rbegin(); one != all.rend() && one->at_ms >= from_ms; ++one) {
    const std::optional<std::string_view> name = name_in(*one, by);
    if (!name) continue;
    const auto [known, is_new] = index_of.try_emplace(*name, found.size());
    if (is_new) found.push_back({.name = *name, .last_ms = one->at_ms});
    Estimate& sum = found[known->second];
    sum.events += one->weight;
    sum.events_if_seen += is_new ? 1 : one->weight;
    sum.events_per_hour += one->weight * per_hour;
    sum.bytes_per_hour += one->weight * per_hour * one->bytes;
  }
  return found;
}

}  // namespace skald::broker
