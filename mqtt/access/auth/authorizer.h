// Checks whether the clients of one event loop may publish, subscribe and receive. It is used for
// all login methods.
//
// Owned by the loop; does no I/O. Unrestricted clients take an inline fast path. For other clients,
// the authorizer tries a cache of kVerdicts recent results before it evaluates the rules. Clients
// with equal Rights share them, and so share those results.
#pragma once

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
  // The authorizer makes them anew if they are null, or if the rules of all may have changed.
  RightsRef rights;
  /// The HTTP service's cached decisions on this client's topics. Null if no service decides on
  /// them.
  std::shared_ptr<ServiceRights> service{};
};

class Authorizer {
 public:
  static constexpr std::size_t kVerdicts = 1024;
  static constexpr std::size_t kMaxCachedTopic = 256;  // in bytes; longer topics are not cached

  /// Sets new rules. Each client gets new Rights at its next check, unless the caller
  /// `keeps_rights`, and resets Access::rights of the clients that the change concerns.
  void set_directory(DirectoryRef directory, bool keeps_rights = false);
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
  /// given the client other rights, and if its rights depend on its listener. It is also unknown
  /// what a user may receive that this node lacks.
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
  /// See Rights::limit().
  codec::QoS limit(Access& access, Action action, std::string_view client_id,
                   std::string_view topic, codec::QoS qos) {
    return rights_of(access, client_id).limit(action, topic, qos);
  }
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
    std::uint64_t judged = 0;    // checks that missed the cache
    std::uint64_t compiled = 0;  // Rights that a client could not share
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
  std::uint64_t version_ = 0;  // Rights of another one are outdated
  // The cache of recent results. Its kVerdicts slots are allocated on first use.
  std::vector<Verdict> verdicts_;
  WeakCache<Rights> shared_;
  std::uint64_t last_serial_ = 0;
  Counters counters_;
};

}  // namespace skald::auth
