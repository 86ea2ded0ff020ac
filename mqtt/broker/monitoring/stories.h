// The ended and refused connections of one loop's clients, for operators who ask what has happened
// to a client.
//
// A part of the loop's broker, which it outlasts. A client keeps its last kPerClient connections,
// and apart from those its last kPerClient refusals, so one that reconnects all the time displaces
// only its own. The holders of the memory are each tenant's connections, and each tenant's
// refusals. When it is used up, the largest holder forgets the clients that it has not seen for the
// longest time. So a flood of refused strangers, or of one tenant's clients, cannot take another
// holder's equal part.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/monitoring/client_counts.h"
#include "mqtt/publication.h"
#include "mqtt/session/session.h"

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

  explicit Stories(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  bool is_on() const { return bytes_max_ > 0; }
  void add(std::string_view tenant, std::string_view client_id, Episode episode);
  void forget(absl::FunctionRef<bool(std::string_view tenant)> is_gone);
  /// Forgets these clients, and the episodes of this user, unless it is empty.
  void forget(const std::string& tenant, const std::set<std::string>& ids, const std::string& user);
  std::vector<Episode> of(std::string_view tenant, std::string_view client_id) const;
  /// Calls visit(tenant, client id, its newest Episode) for the clients of `tenant`, or of all if
  /// that is empty. A client with both connections and refusals is visited twice.
  template <class Visit>
  void each(std::string_view tenant, Visit visit) const {
    for (const auto& [key, holder] : holders_) {
      if (!tenant.empty() && key.first != tenant) continue;
      for (const Client& one : holder.clients) visit(key.first, one.id, one.episodes.back());
    }
  }

  std::size_t bytes() const { return bytes_; }
  std::uint64_t forgotten() const { return forgotten_; }

 private:
  struct Client {
    std::string id;
    std::vector<Episode> episodes;  // the oldest first
    std::size_t bytes = 0;
  };
  struct Holder {
    std::list<Client> clients;  // the least recently seen first
    absl::flat_hash_map<std::string_view, std::list<Client>::iterator> by_id;
    std::size_t bytes = 0;
  };

  static std::size_t bytes_of(const Client& client);
  void charge(Holder& holder, Client& client, std::size_t bytes);
  void make_room();

  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::uint64_t forgotten_ = 0;
  std::map<std::pair<std::string, bool>, Holder> holders_;  // by tenant, and true for refusals
};

}  // namespace skald::broker
