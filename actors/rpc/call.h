// One attempt to connect to an address: two connections, on each a hello and a link.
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

/// The outcome of a call.
struct CallResult {
  gossip::AddressBook::Outcome outcome = gossip::AddressBook::Outcome::failed;
  NodeId node;
  std::string reason;       // of refused and failed
  bool is_removed = false;  // refused, because an operator has removed the caller
};

class Call {
 public:
  /// The connection manager's part in a call.
  class Caller {
   public:
    virtual ~Caller() = default;
    virtual kj::Network& network() = 0;
    /// With TLS when this node has a certificate.
    virtual kj::Promise<Stream> secure(Stream stream) = 0;
    virtual gossip::Hello ours() = 0;
    /// Null: there is no talking to this node, and `result` says why.
    virtual Peer* meet(const gossip::Hello& theirs, const Connection& connection,
                       CallResult& result) = 0;
    virtual std::uint64_t new_pair() = 0;
    /// Once for each call, unless it is destroyed before. The call may then be discarded.
    virtual void ended(Call& call, const CallResult& result) = 0;
  };

  Call(Caller& caller, const config::Endpoint& address, std::uint64_t now_us);
  /// Given up: its connections end.
  ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  const config::Endpoint& address() const { return address_; }
  std::uint64_t begun_us() const { return begun_us_; }

 private:
  kj::Promise<void> connect(Channel channel);
  kj::Promise<void> greet(Channel channel, Stream stream);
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
  bool greeting_ = false;  // connected, and no answer yet
  Peer* peer_ = nullptr;
  std::uint64_t pair_ = 0;     // while it is not whole
  kj::Promise<void> running_;  // last: it uses the rest
};

}  // namespace skald::actors
