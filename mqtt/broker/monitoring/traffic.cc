#include "mqtt/broker/monitoring/traffic.h"

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <optional>

namespace skald::broker {

namespace {

constexpr mqtt::TimeMs kSecondMs = 1000;

/// A sampler is charged in steps, so that most samples do not touch the pool.
constexpr std::size_t kStepBytes = 512;
std::size_t charge_of(const Sampler& sampler) {
  return (sampler.bytes() + kStepBytes - 1) / kStepBytes * kStepBytes;
}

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
  last_ = &*found;
}

void Traffic::keep(std::string_view client_id, const mqtt::PublicationView& publication) {
  add(last_->second.publishes, client_id, publication.topic, publication.payload.size());
}

void Traffic::keep_value(const auth::IdentityRef& publisher, std::string_view client_id,
                         const mqtt::PublicationView& publication) {
  if (publication.tenant.data() != last_name_) choose(publication.tenant);
  values_.keep(last_->first, client_id, publication.topic, publication.payload, now_ms_, publisher);
}

void Traffic::connected(std::string_view tenant, std::string_view client_id) {
  if (tenant.data() != last_name_) choose(tenant);
  if (!last_->second.connects.skips(0)) add(last_->second.connects, client_id, {}, 0);
}

void Traffic::logged_in(auth::ShownCertificate shown) {
  certificate_bytes_ = (certificates_.empty() ? 0 : certificate_bytes_) + shown.bytes();
  if (certificate_bytes_ <= auth::ShownCertificate::kUnreportedBytes)
    certificates_.push_back(std::move(shown));
}

void Traffic::forget(absl::FunctionRef<bool(std::string_view)> is_gone) {
  pool_.erase_owners(is_gone);
  values_.forget(is_gone);
  std::erase_if(certificates_, [&](const auto& one) { return is_gone(one.tenant); });
  std::erase_if(tenants_, [&](const auto& one) { return is_gone(one.first); });
  last_name_ = nullptr;
}

void Traffic::erase(std::string_view tenant, Sampler::Test is_erased) {
  values_.forget([tenant](std::string_view one) { return one == tenant; });
  const auto own = tenants_.find(tenant);
  if (own == tenants_.end()) return;
  for (Sampler* sampler : {&own->second.publishes, &own->second.connects}) {
    sampler->erase_if(is_erased);
    charge({own->first, sampler});
  }
}

void Traffic::add(Sampler& sampler, std::string_view client_id, std::string_view topic,
                  std::size_t bytes) {
  const std::size_t before = charge_of(sampler);
  sampler.keep(client_id, topic, bytes, now_ms_);
  if (charge_of(sampler) != before) charge({last_->first, &sampler});
}

void Traffic::charge(Charged one) {
  shorten(pool_.put(one.sampler, {one.tenant}, one, charge_of(*one.sampler)));
}

/// A sampler that has given way returns without its oldest samples.
void Traffic::shorten(const std::vector<Charged>& largest) {
  for (const Charged& one : largest) {
    one.sampler->trim((charge_of(*one.sampler) - kStepBytes) * 31 / 32, now_ms_);
    charge(one);
  }
}

void Traffic::tick() {
  constexpr std::size_t kBytesOfVeryMany = 16 << 20;
  if (now_ms_ < second_ms_ + kSecondMs) return;
  second_ms_ = now_ms_;
  std::size_t needed = 0;
  for (auto& [name, tenant] : tenants_) {
    for (Sampler* sampler : {&tenant.publishes, &tenant.connects}) {
      const std::size_t before = charge_of(*sampler);
      sampler->end_second();
      sampler->trim(SIZE_MAX, now_ms_);
      if (charge_of(*sampler) != before) charge({name, sampler});
    }
    // A tenant adds only what it uses, and a step. Otherwise a flood could fill the rest.
    if (const std::size_t held = charge_of(tenant.publishes) + charge_of(tenant.connects))
      needed += std::min(held + kStepBytes, kTenantBytesLeast);
  }
  // It shrinks slowly, so that one step has little to do.
  capacity_ =
      std::clamp(std::max(needed, capacity_ - kTenantBytesLeast), kBytesMax, kBytesOfVeryMany);
  shorten(pool_.resize(capacity_));
  values_.trim(capacity_, now_ms_);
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
