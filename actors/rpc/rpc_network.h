// The production implementation of Network. It uses Cap'n Proto RPC over TCP, on a thread of its
// own.
//
// It keeps dialling the seeds and all members that it learns of, and accepts their connections.
#pragma once

#include <openssl/ssl.h>

#include <array>
#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "actors/process/clock.h"
#include "actors/process/shared_counters.h"
#include "actors/rpc/kj_loop.h"
#include "actors/rpc/send_queues.h"
#include "actors/state/network.h"
#include "config/base/result.h"
#include "gossip/hello.h"

namespace skald::actors {

struct RpcOptions {
  std::string bind = "127.0.0.1";
  std::uint16_t port = 0;  ///< 0: any free port
  /// The TLS context from net::load_node_certificates(), or null for no TLS.
  std::shared_ptr<SSL_CTX> tls;
  /// The hello with which this node introduces itself. If `port` is 0, the port that was actually
  /// bound is put into the hello's address.
  gossip::Hello hello;
  /// The node's clock, which must outlive the network. If null, the network uses its own.
  Clock* clock = nullptr;
  /// The counters that detect an outdated data directory. They must outlive the network. If null,
  /// the network uses its own.
  SharedCounters* counters = nullptr;
  /// Limits on the bytes queued or in flight to one node, by Channel.
  std::array<std::uint64_t, kChannels> windows = {16 << 20, 64 << 20};
};

class RpcNetwork final : public Network {
 public:
  static Result<std::unique_ptr<RpcNetwork>> open(caf::actor_system& system, RpcOptions options);
  /// Says goodbye to all nodes; takes a second at most.
  ~RpcNetwork() override;

  /// Dials this address until a node answers, and again whenever the connection is lost.
  void dial(const config::Endpoint& address);
  /// Like dial(), for each address of a domain name. The name is resolved periodically.
  void dial_all(const config::Endpoint& domain);
  std::uint16_t port() const { return port_; }

  bool send(NodeId to, Channel channel, Port port, std::string frame) override;
  bool queue(NodeId to, Channel channel, Port port, std::string frame,
             gossip::Urgency urgency) override;
  void flush(NodeId to) override;
  void listen(Port port, caf::actor actor) override;
  void listen_lazily(Port port, caf::actor actor) override;
  std::vector<PeerFrames> collect(Port port) override { return send_queues_->collect(port); }
  std::uint64_t silent_us(NodeId node) const override;
  LinkState link(NodeId node, Port port) const override;
  bool in_idle_mode() const override { return loop_.in_idle_mode(); }
  void set_cluster(std::uint64_t cluster) override;
  void counted() override;
  void forget(NodeId node, const std::string& endpoint) override;
  void release(NodeId node) override;
  bool is_relayed(NodeId node) const override;
  void renew_tls(std::shared_ptr<SSL_CTX> context) override;
  std::set<std::string> early_nodes() const override { return send_queues_->early_nodes(); }
  std::string refusal() const override { return send_queues_->refusal(); }
  bool is_own(const std::string& endpoint) const override { return send_queues_->is_own(endpoint); }
  bool is_removed() const override { return send_queues_->is_removed(); }
  std::vector<PeerStats> stats() const override { return send_queues_->stats(); }

 private:
  RpcNetwork(caf::actor_system& system, const RpcOptions& options);

  caf::actor_system& system_;
  Clock own_clock_;
  Clock& clock_;
  SharedCounters own_counters_;
  SharedCounters& counters_;
  std::shared_ptr<SendQueues> send_queues_;
  KjLoop loop_;
  caf::actor connection_manager_;
  std::uint16_t port_ = 0;
};

}  // namespace skald::actors
