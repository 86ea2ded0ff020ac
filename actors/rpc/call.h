// One attempt to connect to another node's address. It opens two connections (control and bulk). On
// each, the nodes exchange hellos and then the RPC interfaces (Link) that carry their frames.
//
// Lives on the RPC thread and is owned by the connection manager, which ends it when it takes too
// long.
#pragma once

#include <kj/async-io.h>

#include <cstdint>
#include <functional>
#include <string>

#include "actors/rpc/connection.h"
#include "actors/rpc/peer.h"
#include "config/endpoint.h"
#include "gossip/address_book.h"
#include "gossip/hello.h"

namespace skald::actors {

/// The outcome of a connection attempt.
struct CallResult {
  gossip::AddressBook::Outcome outcome = gossip::AddressBook::Outcome::failed;
  NodeId node;
  std::string reason;       // set if the attempt was refused or has failed
  bool is_removed = false;  // refused because an operator has removed this node
};

class Call {
 public:
  /// The functions that a connection attempt needs from the connection manager.
  class Caller {
   public:
    virtual ~Caller() = default;
    virtual kj::Network& network() = 0;
    /// Takes over the stream, and adds TLS if this node has a certificate.
    virtual kj::Promise<kj::Own<Socket>> secure(kj::Own<kj::AsyncIoStream> stream) = 0;
    virtual gossip::Hello ours() = 0;
    /// Returns the node's Peer, or null if we may not talk to it; `result` then says why.
    virtual Peer* meet(const gossip::Hello& theirs, const Connection& connection,
                       CallResult& result) = 0;
    virtual std::uint64_t new_pair() = 0;
    /// Reports the result of a connection attempt, after which `call` may be discarded. Not called
    /// if the Call is destroyed before it ends.
    virtual void ended(Call& call, const CallResult& result) = 0;
  };

  Call(Caller& caller, const config::Endpoint& address, std::uint64_t now_us);
  /// Aborts an unfinished call and closes its connections.
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  const config::Endpoint& address() const { return address_; }
  bool has_met(const Peer* peer) const { return peer_ == peer; }
  /// False until TCP has connected.
  bool has_reached() const { return has_reached_; }
  std::uint64_t begun_us() const { return begun_us_; }

 private:
  kj::Promise<void> connect(Channel channel);
  kj::Promise<void> greet(Channel channel, kj::Own<Socket> socket);
  kj::Promise<void> greeted(Channel channel, schema::Handshake::HelloResults::Reader answer);
  kj::Promise<void> open(Channel channel);
  kj::Promise<void> opened(Channel channel, schema::Handshake::OpenResults::Reader answer);
  void end();

  Caller& caller_;
  const config::Endpoint address_;
  const std::uint64_t begun_us_;
  CallResult result_;
  kj::Own<kj::NetworkAddress> resolved_;
  kj::Own<Connection> connection_;
  bool has_reached_ = false;
  bool greeting_ = false;  // connected, and waiting for the other node's answer
  Peer* peer_ = nullptr;
  std::uint64_t pair_ = 0;     // id shared by the two connections; reset to 0 once both are open
  kj::Promise<void> running_;  // declared last: uses the other members
};

}  // namespace skald::actors
