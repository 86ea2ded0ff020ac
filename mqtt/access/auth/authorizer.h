// Checks whether the clients of one event loop may publish, subscribe and receive. It is used for
// all login methods.
//
// Owned by the loop; does no I/O. Unrestricted clients take an inline fast path. For other clients,
// the authorizer tries a cache of kVerdicts recent results before it evaluates the rules. Clients
// of the same file-based account, or with the same rows of a database, share their compiled rules.
// Rules that contain the client id, or that came with a token or service, are compiled per client.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/auth/decision.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/service_rights.h"
#include "mqtt/access/auth/weak_cache.h"

namespace skald::auth {

/// A client's identity and permissions; its connection keeps them.
struct Access {
  IdentityRef identity;
  // The client's compiled permissions. The authorizer recompiles them when the rules have changed.
  RightsRef rights;
  /// The HTTP service's cached decisions on this client's topics. Null if no service decides on
  /// them.
  std::shared_ptr<ServiceRights> service{};
};

class Authorizer {
 public:
  static constexpr std::size_t kVerdicts = 1024;
  static constexpr std::size_t kMaxCachedTopic = 256;  // in bytes; longer topics are not cached

  /// Sets new rules. Permissions are compiled again on their next use.
  void set_directory(DirectoryRef directory);
  /// The present rules; null: nobody may do anything.
  const DirectoryRef& directory() const { return directory_; }

  /// The fast path of decide(), which nearly every message takes. False means only "ask decide()".
  bool allows_everything(const Access& access) const {
    return access.rights && access.rights->version() == version_ && access.rights->everything() &&
           !access.service;
  }
  /// Checks a permission of a connected client. `topic` is a topic name or, for Action::subscribe,
  /// a valid filter, shared or not. For a will, use Action::publish. The result can be `unknown`
  /// only if an HTTP service decides (Access::service).
  Decision decide(Access& access, Action action, std::string_view client_id, std::string_view topic,
                  std::uint64_t now_ms, std::optional<Traits> traits = {}) {
    if (allows_everything(access)) return Decision::allowed;
    return decide_slowly(access, action, client_id, topic, now_ms, traits);
  }
  /// Checks a permission of an offline session, for which only the tenant and user are known.
  /// Returns `unknown` if tokens, HTTP services or a database are configured, because they may have
  /// given the client other rights, and if its rights depend on its listener.
  Decision decide(const Identity& identity, Action action, std::string_view client_id,
                  std::string_view topic);
  /// True if decide() can authorize all offline sessions.
  bool knows_absent_clients() const;
  /// True if the client may receive every topic that matches `filter`. Call it only for a filter
  /// that the client may subscribe to. If an HTTP service has allowed the subscription, the result
  /// is always true.
  bool receives_all(Access& access, std::string_view client_id, std::string_view filter) {
    return access.service || rights_of(access, client_id).receives_all(filter);
  }
  /// True if the rules let the client stay in the group of a shared subscription that it has, or go
  /// on reading a stream. An HTTP service is asked at each delivery instead.
  bool may_consume(Access& access, std::string_view client_id, std::string_view subscription);
  /// Changes when the client's rules do. If an HTTP service decides, it also changes at a reload.
  std::uint64_t digest(Access& access, std::string_view client_id) {
    return rights_of(access, client_id).digest() +
           (access.service ? directory_->files_version() : 0);
  }
  /// True if the client has any restrictions. If it has none, the caller can skip decide().
  bool restricts(Access& access, std::string_view client_id) {
    return access.service || !rights_of(access, client_id).everything();
  }
  /// The limits that the client's roles set for its user.
  const UserLimits& limits(Access& access, std::string_view client_id) {
    return rights_of(access, client_id).limits();
  }

  struct Counters {
    std::uint64_t judged = 0;  // checks that missed the cache
    std::uint64_t compiled = 0;
  };
  const Counters& counters() const { return counters_; }

 private:
  struct Verdict {
    std::uint64_t serial = 0;  // Rights::serial() of the cached result; 0: unused slot
    Action action = Action::publish;
    bool allowed = false;
    std::string topic;
  };

  Decision decide_slowly(Access& access, Action action, std::string_view client_id,
                         std::string_view topic, std::uint64_t now_ms,
                         std::optional<Traits> traits);
  const Rights& rights_of(Access& access, std::string_view client_id);
  bool look_up(Access& access, Action action, std::string_view client_id, std::string_view topic,
               std::optional<Traits> traits);
  RightsRef compile(const Identity& identity, const Policy& policy, std::string_view client_id);

  DirectoryRef directory_;
  std::uint64_t version_ = 0;  // the directory's version
  // The cache of recent results. Its kVerdicts slots are allocated on first use.
  std::vector<Verdict> verdicts_;
  // Compiled rights that the clients of one user share, keyed by tenant, user and roles.
  absl::flat_hash_map<std::string, RightsRef> by_user_;
  // The same for clients with the same rows of the database, keyed by the address of those, too.
  WeakCache<Rights> by_rows_;
  std::uint64_t last_serial_ = 0;
  Counters counters_;
};

}  // namespace skald::auth
