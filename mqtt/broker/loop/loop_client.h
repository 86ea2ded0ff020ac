// One client of a loop: its session, its address and its identity.
//
// The base of Connection, which adds the bytes and the timers. It has no virtual functions, because
// one more pointer would push each connection into a larger class of the allocator.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "mqtt/access/auth/authorizer.h"
#include "mqtt/broker/loop/peer.h"
#include "mqtt/broker/loop/persistent_session.h"
#include "mqtt/broker/session/session.h"

namespace skald::broker {

class LoopClient {
 public:
  /// The functions of Connection that the state of a loop calls.
  struct Calls {
    void (*flush)(LoopClient&);
    void (*rights_known)(LoopClient&);
  };

  LoopClient(const LoopClient&) = delete;
  LoopClient& operator=(const LoopClient&) = delete;

  /// The client of a session of this loop.
  static LoopClient& of(const session::Session& session) {
    return *static_cast<LoopClient*>(session.shell);
  }

  session::Session& session() { return session_; }
  const session::Session& session() const { return session_; }
  /// The client id. Until the attach begins, this is the id in CONNECT, which may be empty.
  const std::string& client_id() const {
    const bool has_own = session_id == 0 && session_.state() == session::Session::State::connecting;
    return has_own ? session_.connect_packet().client_id : session_.client_id();
  }
  const Peer& peer() const { return peer_; }
  const auth::IdentityRef& identity() const { return access_.identity; }
  auth::Owner owner() const {
    return {identity()->tenant, identity()->user, client_id(), generation};
  }
  auth::Access& access() { return access_; }

  /// What the right to publish a will depends on.
  struct Will {
    std::string topic;
    auth::Traits traits;
  };

  std::uint64_t session_id = 0;                   // assigned when the attach begins
  std::uint64_t rights_requester = 0;             // this client's id in LoopRights
  auth::Generation generation = 0;                // of its user, at its login
  std::unique_ptr<const Will> will;               // null if the client has no will
  std::shared_ptr<PersistentSession> persistent;  // null unless the session is persistent

 protected:
  LoopClient(session::Workspace& workspace, Peer peer)
      : session_(workspace), peer_(std::move(peer)) {
    session_.shell = this;
  }
  ~LoopClient() = default;

  session::Session session_;
  Peer peer_;
  auth::Access access_;
};

}  // namespace skald::broker
