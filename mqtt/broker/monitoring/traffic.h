// The recent publishes and connects of one loop's clients, from which operators learn the busiest
// clients and topics, and which topics exist.
//
// A part of the loop's broker. Each tenant has samplers of its own (sampler.h), so a busy tenant
// makes no other's numbers less exact. The samplers share a pool of kBytesMax, or of
// kTenantBytesLeast for each tenant if there are many. The one that gives way loses its oldest
// samples, whichever clients they are of, because any other choice would distort the estimates.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/auth/shown_certificate.h"
#include "mqtt/broker/monitoring/last_values.h"
#include "mqtt/broker/monitoring/sampler.h"

namespace skald::broker {

class Traffic {
 public:
  static constexpr std::size_t kBytesMax = 2 << 20;
  static constexpr std::size_t kTenantBytesLeast = 32 << 10;

  struct Tenant {
    Sampler publishes;
    Sampler connects;
  };
  using ByTenant = std::map<std::string_view, Tenant>;

  /// `now_ms` must outlive this object.
  Traffic(std::uint64_t seed, const mqtt::TimeMs& now_ms)
      : now_ms_(now_ms), start_ms_(now_ms), second_ms_(now_ms), random_(seed) {}

  /// Requires: `tenant` is interned. The same holds for connected(). Returns true for a sample.
  bool published(std::string_view tenant, const std::string& client_id,
                 const mqtt::PublicationView& publication) {
    if (tenant.data() != last_name_) [[unlikely]]
      choose(tenant);
    if (last_->second.publishes.skips(publication.payload.size())) [[likely]]
      return false;
    keep(client_id, publication);
    return true;
  }
  /// Keeps the payload of a sample, once its client has proved to have the right to the topic.
  void keep_value(const auth::IdentityRef& publisher, std::string_view client_id,
                  const mqtt::PublicationView& publication);
  void connected(std::string_view tenant, std::string_view client_id);
  /// Keeps it for the loop's next report, up to ShownCertificate::kUnreportedBytes.
  void logged_in(auth::ShownCertificate shown);
  std::vector<auth::ShownCertificate>& certificates() { return certificates_; }
  void forget(absl::FunctionRef<bool(std::string_view tenant)> is_gone);
  /// Forgets these samples of the tenant, and all its last values.
  void erase(std::string_view tenant, Sampler::Test is_erased);
  void tick();

  const ByTenant& tenants() const { return tenants_; }
  /// They have a pool of their own, of the same size.
  const LastValues& values() const { return values_; }
  std::size_t bytes() const { return pool_.held() + values_.bytes(); }

 private:
  struct Charged {
    std::string_view tenant{};
    Sampler* sampler = nullptr;
  };

  void choose(std::string_view tenant);
  void keep(std::string_view client_id, const mqtt::PublicationView& publication);
  void add(Sampler& sampler, std::string_view client_id, std::string_view topic, std::size_t bytes);
  void charge(Charged one);
  void shorten(const std::vector<Charged>& largest);

  const char* last_name_ = nullptr;
  ByTenant::value_type* last_ = nullptr;
  const mqtt::TimeMs& now_ms_;
  const mqtt::TimeMs start_ms_;
  mqtt::TimeMs second_ms_;  // the beginning of the current second
  Random random_;
  ByTenant tenants_;
  std::size_t capacity_ = kBytesMax;
  tenant::FairPool<const Sampler*, Charged> pool_{tenant::GivesWay::oldest, kBytesMax};
  LastValues values_{kBytesMax};
  std::vector<auth::ShownCertificate> certificates_;
  std::size_t certificate_bytes_ = 0;
};

/// The estimate for one client, topic or branch of topics.
struct Estimate {
  std::string_view name;  ///< valid until the sampler changes
  double events = 0;      ///< within the samples
  /// Like `events`, but the first sample counts as one. So a rare name that happens to be sampled
  /// does not look frequent.
  double events_if_seen = 0;
  double events_per_hour = 0;
  double bytes_per_hour = 0;
  mqtt::TimeMs last_ms = 0;
};

/// What estimate() sums up by.
struct Grouping {
  enum class Key : std::uint8_t {
    client,
    topic,
    /// The topics that begin with `prefix`, cut after the next slash if there is one.
    branch,
  };
  Key key = Key::client;
  std::string_view prefix{};
};

/// Sums up the samples of the last `span_ms`, the most recent name first. If the samples do not
/// reach back that far, the rates are those of the time that they cover.
std::vector<Estimate> estimate(const Sampler& sampler, const Grouping& by, mqtt::TimeMs span_ms,
                               mqtt::TimeMs now_ms);

}  // namespace skald::broker
