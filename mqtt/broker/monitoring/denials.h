// A sample of the publishes and subscriptions that one loop has denied, for operators and the log.
//
// Part of LoopRights. Each tenant has its own kPerTenant entries, and each client up to kPerClient
// of them, so that a noisy client hides no other. An entry is logged at most once in kPeriodMs, and
// is replaced only after that. A denial that finds no entry is only counted in the metrics.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/auth/identity.h"
#include "mqtt/publication.h"

namespace skald::broker {

struct Denial {
  auth::Action action = auth::Action::publish;
  std::string client_id{};
  std::string user{};
  std::string topic{};
  std::string rule{};  ///< see auth::Explanation
  std::uint64_t count = 0;
  mqtt::TimeMs last_ms = 0;
  mqtt::TimeMs logged_ms = 0;
  std::uint64_t digest = 0;  ///< of the client's rules at logged_ms
};

class Denials {
 public:
  static constexpr std::size_t kPerTenant = 64;
  static constexpr std::size_t kPerClient = 8;
  static constexpr std::size_t kTextMax = 256;  ///< longer ids, names and topics are cut
  static constexpr mqtt::TimeMs kPeriodMs = 60'000;
  using ByTenant = std::map<std::string, std::vector<Denial>, std::less<>>;

  /// Counts a denial. If it returns the entry, the caller sets its `rule` and logs it. That is also
  /// the case when `digest`, that of the client's rules, has changed.
  Denial* add(const auth::Identity& identity, std::string_view client_id, auth::Action action,
              std::string_view topic, std::uint64_t digest, mqtt::TimeMs now_ms);
  const ByTenant& all() const { return tenants_; }

 private:
  ByTenant tenants_;
};

}  // namespace skald::broker
