// Authenticates the clients of one loop. It looks users up in its own snapshot of the directory,
// and leaves the slow checks (passwords, tokens, the HTTP service, the database) to the
// authenticator actor.
//
// A part of the loop's broker. Bound: each connection of the loop has at most one question pending
// at the authenticator.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "mqtt/access/auth/admission.h"
#include "mqtt/access/auth/authority.h"
#include "mqtt/access/auth/scram.h"
#include "mqtt/access/auth/weak_cache.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/interface/ready.h"
#include "mqtt/broker/loop/loop_stats.h"
#include "mqtt/broker/loop/peer.h"

namespace skald::broker {

class LoopAuthority final : public auth::Authority {
 public:
  /// The members of LoopState that it uses. They must outlive this object.
  struct Loop {
    const Node& node;
    std::uint16_t index;
    const mqtt::TimeMs& now_ms;
    Ready& ready;
    const LoopStats& stats;
  };

  explicit LoopAuthority(const Loop& loop);

  std::uint64_t on_connect(const codec::Connect& connect, const auth::Origin& origin,
                           OnConnect done) override;
  void go_on(std::uint64_t question, const std::string& data) override;
  void forget(std::uint64_t question) override;
  void postpone(std::uint64_t question) override;

  /// Reads the rows of a client that has logged in: its first, or those of a refresh. Returns the
  /// question, as on_connect() does. A refresh without an answer succeeds, with the old rules.
  std::uint64_t look_up(const auth::IdentityRef& who, const std::string& client_id,
                        const Peer& peer, OnConnect done);
  using OnRows = std::function<void(const auth::LookupResult&)>;
  /// Makes a lookup without a client. Requires: it is a refresh.
  void read(auth::Lookup lookup, OnRows done);
  /// Sees the result of each refresh of a connected client, before that client does.
  std::function<void(const auth::Identity&, const auth::Lookup&, const auth::LookupResult&)>
      on_refresh;
  /// The time of the client's next refresh; absent if it needs none.
  std::optional<mqtt::TimeMs> refresh_due_ms(const auth::Identity& who) const;

  void on_verdict(const CredentialVerdict& verdict);
  void on_login_verdict(const LoginVerdict& result);
  /// True if the client is the first to use its user's new credential. The next tick then ends the
  /// old one. Let the client wait for that, because otherwise a crash could leave it valid.
  bool must_end_old_credential(const auth::Identity& identity);
  void tick();
  /// Why a client that has logged in as `who` may not be connected now: a literal, or null. It asks
  /// no outside service, so a login stays valid unless it is known to be taken away.
  const char* why_barred(const auth::Identity& who, std::string_view client_id,
                         const Peer& peer) const;
  void set_issuer_keys(auth::KeyDigests keys) { issuer_keys_ = std::move(keys); }

  void set_directory(auth::DirectoryRef directory) { directory_ = std::move(directory); }
  const auth::Directory& directory() const { return *directory_; }
  bool is_deleted(std::string_view tenant) const {
    return auth::is_deleted_tenant(directory_->tenant_state(tenant));
  }

 private:
  std::uint64_t id_of(std::uint64_t token) const { return question_id(loop_.index, token); }

  /// The user name, password and origin of a CONNECT, kept in case the HTTP service leaves the
  /// decision to Skald.
  struct Login {
    codec::Connect connect;
    auth::Origin origin;
  };
  struct Waiting {
    OnConnect done;
    auth::IdentityRef identity;  // null if the user does not exist, or has not been determined yet
    std::unique_ptr<Login> login{};
    std::unique_ptr<auth::ScramLogin> exchange{};
    auth::LookupRef lookup{};
    OnRows on_rows{};  // in place of `done`
  };

  bool ask(std::uint64_t token, const codec::Connect& connect, const auth::Origin& origin,
           const auth::Admission& admission, OnConnect done);
  void check_password(std::uint64_t token, const codec::Connect& connect,
                      const auth::Origin& origin, const auth::Admission& admission);
  auth::ConnectVerdict verdict_on_rows(const Waiting& asked, const CredentialVerdict& verdict);
  void share_rules(auth::IdentityRef& identity);
  std::string if_known(const std::string& tenant) const;
  void hand_to_authenticator(auth::Login login, const auth::Identity* identity);

  const Loop loop_;
  auth::DirectoryRef directory_;
  std::optional<auth::KeyDigests> issuer_keys_;  // at `auth.token_jwks_url`; absent: not known
  auth::ScramLibrary scram_;
  auth::WeakCache<auth::GivenRules> given_rules_;
  absl::flat_hash_map<std::uint64_t, Waiting> waiting_;
  // The records that wait for that tick, by key: at most 256. Other clients try again.
  std::map<std::string, std::string> renewed_;
  std::uint64_t last_token_ = 0;
};

}  // namespace skald::broker
