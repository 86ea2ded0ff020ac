// The ended and refused connections of one loop's clients, for operators who ask what has happened
// to a client.
//
// A part of the loop's broker, which it outlasts. A client keeps its last kPerClient connections,
// and apart from those its last kPerClient refusals, so one that reconnects all the time displaces
// only its own. The owners in the pool are the tenant, then its connections or its refusals, and
// then the user at an address. A refused client has proved no name, so only its address counts.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "mqtt/access/auth/creations.h"
#include "mqtt/access/tenant/fair_pool.h"
#include "mqtt/broker/monitoring/client_counts.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/publication.h"

namespace skald::broker {

/// One connection, or several equal refusals in a row.
struct Episode {
  mqtt::TimeMs began_ms = 0;
  mqtt::TimeMs ended_ms = 0;  ///< of refusals: the last one
  std::string address{};
  std::string user{};
  std::string detail{};  ///< session::Session::end_message()
  ClientCounts counts{};
  std::uint32_t refusals = 0;  ///< 0: the connection was accepted
  std::uint16_t port = 0;
  session::End end = session::End::none;

  /// For a connection, the reason as in presence events.
  std::string_view reason() const;
};

class Stories {
 public:
  static constexpr std::size_t kPerClient = 8;
  static constexpr std::size_t kUserMax = 256;  ///< longer names are cut

  explicit Stories(std::size_t bytes_max)
      : is_on_(bytes_max > 0), pool_(tenant::GivesWay::oldest, bytes_max, kModestBytes) {}

  bool is_on() const { return is_on_; }
  void add(std::string_view tenant, std::string_view client_id, Episode episode);
  void forget(absl::FunctionRef<bool(std::string_view tenant)> is_gone) {
    pool_.erase_owners(is_gone);
  }
  auth::CreationWatch& creations() { return creations_; }
  /// Forgets these clients, and the episodes of this user, unless it is empty.
  void forget(const std::string& tenant, const std::set<std::string>& ids, const std::string& user);
  std::vector<Episode> of(std::string_view tenant, std::string_view client_id) const;
  /// Calls visit(tenant, client id, its newest Episode) for the clients of `tenant`, or of all if
  /// that is empty. A client with both connections and refusals is visited twice.
  template <class Visit>
  void each(std::string_view tenant, Visit visit) const {
    for (const auto& [key, entry] :
         pool_.entries_from(std::tuple(tenant, std::string_view(), false))) {
      if (!tenant.empty() && std::get<0>(key) != tenant) return;
      visit(std::get<0>(key), std::get<1>(key), entry.item.back());
    }
  }

  std::size_t bytes() const { return pool_.held(); }
  std::uint64_t forgotten() const { return forgotten_; }

 private:
  /// More than a client with usual names needs for kPerClient episodes.
  static constexpr std::size_t kModestBytes = 4096;
  using Key = std::tuple<std::string, std::string, bool>;  // tenant, client id, true for refusals

  void put(const Key& key, std::vector<Episode> episodes);

  const bool is_on_;
  std::uint64_t forgotten_ = 0;
  tenant::FairPool<Key, std::vector<Episode>> pool_;  // the oldest episode first
  auth::CreationWatch creations_;
};

}  // namespace skald::broker
