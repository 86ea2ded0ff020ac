// A sample of the publishes and subscriptions that one loop has denied, for operators and the log.
//
// Part of LoopRights. The owners in the pool are tenant, user and client. A client has up to
// kPerClient entries. An entry is logged at most once in kPeriodMs, and its client replaces it only
// after that. A denial that finds no entry is only counted in the metrics.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "mqtt/access/auth/identity.h"
#include "mqtt/access/tenant/fair_pool.h"
#include "mqtt/protocol/publication.h"

namespace skald::broker {

struct Denial {
  auth::Action action = auth::Action::publish;
  std::string tenant{};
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
  static constexpr std::size_t kBytesMax = 1 << 20;
  static constexpr std::size_t kLinesPerTenant = 64;  ///< of the log, in kPeriodMs
  static constexpr std::size_t kPerClient = 8;
  static constexpr std::size_t kTextMax = 256;  ///< longer ids, names and topics are cut
  static constexpr mqtt::TimeMs kPeriodMs = 60'000;

  /// Counts a denial. Returns its rule if the caller should log it, and otherwise nothing. That is
  /// also due when `digest`, that of the client's rules, has changed. `explain` finds the rule.
  std::string add(const auth::Identity& identity, std::string_view client_id, auth::Action action,
                  std::string_view topic, std::uint64_t digest, mqtt::TimeMs now_ms,
                  absl::FunctionRef<std::string()> explain);
  /// The entries of the first tenant whose name is not before `tenant`; valid until a change.
  std::vector<const Denial*> from(const std::string& tenant) const;
  void forget(absl::FunctionRef<bool(std::string_view tenant)> is_gone) {
    pool_.erase_owners(is_gone);
  }
  void forget_if(absl::FunctionRef<bool(const Denial&)> is_gone) { pool_.erase_if(is_gone); }

 private:
  /// Tenant, user, client id, and the number of the client's entry.
  using Key = std::tuple<std::string, std::string, std::string, std::size_t>;

  tenant::FairPool<Key, Denial> pool_{tenant::GivesWay::oldest, kBytesMax, 8192};
  std::uint64_t period_ = 0;
  std::map<std::string, std::size_t> lines_;  // in that period, by tenant
};

}  // namespace skald::broker
