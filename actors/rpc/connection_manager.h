// Accepts connections from other nodes, dials them, and decides which nodes this node talks to.
//
// The root actor of the RPC thread. It owns the peers, and calls them and the connection objects
// directly, because all live on this thread.
#pragma once

#include <kj/async-io.h>
#include <openssl/ssl.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "actors/process/clock.h"
#include "actors/process/descriptors.h"
#include "actors/process/shared_counters.h"
#include "actors/rpc/call.h"
#include "actors/rpc/connection.h"
#include "actors/rpc/kj_loop.h"
#include "actors/rpc/peer.h"
#include "actors/rpc/relays.h"
#include "actors/rpc/send_queues.h"
#include "config/base/random.h"
#include "gossip/address_book.h"
#include "gossip/hello.h"

namespace skald::actors {

class ConnectionManager final : public KjPinned,
                                private Call::Caller,
                                private kj::TaskSet::ErrorHandler {
 public:
  /// `clock` and `counters` must outlive this actor. Until the node serves, the actor may set
  /// `clock` to the time of other nodes. Without `tls`, anybody who reaches the port is trusted as
  /// a node.
  ConnectionManager(caf::actor_config& config, Clock& clock, SharedCounters& counters,
                    gossip::Hello hello, std::shared_ptr<SendQueues> send_queues,
                    kj::Own<kj::ConnectionReceiver> receiver, std::shared_ptr<SSL_CTX> tls,
                    std::uint64_t seed);

  ~ConnectionManager() noexcept override = default;

  const char* name() const override { return "connection_manager"; }
  Handlers make_handlers() override;
  void on_exit() override;

 private:
  /// Limit on incoming connections that are still in their handshake; further ones are closed.
  const std::size_t guests_max_ = DescriptorBudget::of_process().guests;

  class HandshakeServer;
  friend class HandshakeServer;

  struct Inbound {
    std::uint64_t since_us = 0;
    kj::Own<Connection> connection;  // set after the TLS handshake, if any
    Peer* peer = nullptr;            // set once its hello is accepted
    kj::Promise<void> handshake = kj::READY_NOW;
  };
  struct Known {
    Peer* peer = nullptr;
    caf::actor handle;  // keeps the peer alive
  };

  // Implementation of Call::Caller.
  kj::Network& network() override { return loop().io().provider->getNetwork(); }
  gossip::Hello ours() override;
  kj::Promise<kj::Own<Socket>> secure(kj::Own<kj::AsyncIoStream> stream) override;
  Peer* meet(const gossip::Hello& theirs, const Connection& connection,
             CallResult& result) override;
  std::uint64_t new_pair() override { return random_.next() | 1; }
  void ended(Call& call, const CallResult& result) override;

  void taskFailed(kj::Exception&& exception) override;
  void note(const config::Endpoint& called, const CallResult& result);
  void accept();
  kj::Own<Socket> socket_of(kj::Own<kj::AsyncIoStream> stream);
  void admit(kj::Own<Socket> socket);
  void admitted(std::uint64_t inbound_id, kj::Own<Socket> socket);
  Peer* peer_of(const gossip::Hello& theirs);
  void judge(Peer& peer, const gossip::Hello& theirs);
  void learn(const gossip::Hello& theirs);
  void tell_hello();
  void release(NodeId node);
  void forget(NodeId node, const config::Endpoint& address);
  void renew_tls(std::shared_ptr<SSL_CTX> context);
  void give_up_calls(std::uint64_t begun_before_us, const std::string& reason);
  void resolve(const config::Endpoint& domain);
  void tick();
  void look_for_relays();
  void follow_relay(NodeId node, NodeId via);
  void end_broken(NodeId node);
  void redial_stalled();
  void begin_calls();
  void hang_up();
  void end_peers();
  /// Deduplicates log lines: true if `text` differs from the last text about `whom`.
  bool is_news(const std::string& whom, const std::string& text);

  Clock& clock_;
  SharedCounters& counters_;
  gossip::Hello hello_;
  std::shared_ptr<SSL_CTX> tls_;
  std::uint64_t valid_from_ms_;  // of its certificate
  std::shared_ptr<SendQueues> send_queues_;
  kj::Own<kj::ConnectionReceiver> receiver_;
  Random random_;
  gossip::AddressBook book_;
  std::map<std::string, kj::Own<Call>> calls_;  // connection attempts in progress, by address
  std::uint64_t last_inbound_id_ = 0;
  std::map<std::uint64_t, Inbound> inbound_;
  std::map<NodeId, Known> peers_;
  Relays relays_;
  std::set<NodeId> removed_;  // nodes that an operator has removed from the cluster
  std::map<std::string, config::Endpoint> domains_;
  std::uint64_t resolve_us_ = 0;
  std::map<std::string, std::string> said_;
  bool hello_changed_ = false;
  std::uint64_t hang_up_us_ = 0;
  bool is_ending_ = false;
  std::size_t ending_ = 0;  // number of peer actors that were told to end and still run
  kj::Own<kj::TaskSet> tasks_;
};

}  // namespace skald::actors
