#include "actors/rpc/rpc_network.h"

#include <caf/scoped_actor.hpp>
#include <utility>

#include "actors/loop/envelope.h"
#include "actors/process/entropy.h"
#include "actors/rpc/connection_manager.h"
#include "actors/rpc/open_network.h"
#include "actors/rpc/rpc_messages.h"
#include "config/accounts.h"
#include "config/base/release.h"

namespace skald::actors {
namespace {

/// Hashes with FNV-1a, which gives the same result on all nodes and releases. The hash serves only
/// to warn operators when the nodes' configurations differ.
std::uint64_t digest(const std::string& text) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return hash;
}

/// Hashes the configured accounts. The file location of each user's definition is left out, because
/// it may differ between nodes.
std::uint64_t digest_of_accounts(config::Options options) {
  for (config::UserOptions& user : options.users) user.place = {};
  return digest(config::print_accounts(options));
}

}  // namespace

RpcNetwork::RpcNetwork(caf::actor_system& system, const RpcOptions& options)
    : system_(system),
      clock_(options.clock == nullptr ? own_clock_ : *options.clock),
      counters_(options.counters == nullptr ? own_counters_ : *options.counters),
      send_queues_(std::make_shared<SendQueues>(options.windows)),
      loop_(system) {}

Result<std::unique_ptr<RpcNetwork>> RpcNetwork::open(caf::actor_system& system,
                                                     RpcOptions options) {
  std::unique_ptr<RpcNetwork> network(new RpcNetwork(system, options));
  const Status status = network->loop_.start([&](KjLoop& loop) {
    kj::Own<kj::ConnectionReceiver> receiver =
        loop.io()
            .provider->getNetwork()
            .parseAddress(options.bind, options.port)
            .then([](kj::Own<kj::NetworkAddress> address) { return address->listen(); })
            .wait(loop.io().waitScope);
    network->port_ = static_cast<std::uint16_t>(receiver->getPort());
    if (options.hello.address.port == 0) options.hello.address.port = network->port_;
    network->connection_manager_ = spawn_kj_pinned<ConnectionManager>(
        loop, network->clock_, network->counters_, options.hello, network->send_queues_,
        kj::mv(receiver), options.tls, random_u64());
  });
  if (!status) {
    return Error{"[cluster] port = " + std::to_string(options.port) + " on " + options.bind + ": " +
                 status.error().message};
  }
  return network;
}

RpcNetwork::~RpcNetwork() {
  send_queues_->release_listeners();
  if (!connection_manager_) return;
  caf::scoped_actor self(system_);
  send_to(connection_manager_, HangUp{});
  self->wait_for(connection_manager_);
  connection_manager_ = nullptr;
  loop_.stop();
}

void RpcNetwork::dial(const config::Endpoint& address) {
  send_to(connection_manager_, DialWanted{address, false});
}

void RpcNetwork::dial_all(const config::Endpoint& domain) {
  send_to(connection_manager_, DialWanted{domain, true});
}

bool RpcNetwork::send(NodeId to, Channel channel, Port port, std::string frame) {
  const bool is_queued = queue(to, channel, port, std::move(frame), gossip::Urgency::now);
  flush(to);
  return is_queued;
}

bool RpcNetwork::queue(NodeId to, Channel channel, Port port, std::string frame,
                       gossip::Urgency urgency) {
  const std::shared_ptr<SendQueue> send_queue = send_queues_->want(to);
  return send_queue != nullptr && send_queue->queue(channel, port, std::move(frame), urgency);
}

void RpcNetwork::flush(NodeId to) {
  if (const std::shared_ptr<SendQueue> send_queue = send_queues_->find(to)) send_queue->flush();
}

void RpcNetwork::listen(Port port, caf::actor actor) {
  send_queues_->listen(port, std::move(actor));
}

void RpcNetwork::listen_lazily(Port port, caf::actor actor) {
  send_queues_->listen(port, std::move(actor), true);
}

std::uint64_t RpcNetwork::silent_us(NodeId node) const {
  const std::shared_ptr<SendQueue> send_queue = send_queues_->find(node);
  if (send_queue == nullptr || !send_queue->is_reached()) return ~std::uint64_t{0};
  const std::uint64_t now_us = loop_.awake_us();
  return now_us - std::min(now_us, send_queue->heard_us());
}

LinkState RpcNetwork::link(NodeId node, Port port) const {
  const std::shared_ptr<SendQueue> send_queue = send_queues_->find(node);
  return send_queue == nullptr ? LinkState{} : send_queue->link(port);
}

void RpcNetwork::set_cluster(std::uint64_t cluster) {
  send_to(connection_manager_, HelloChanged{cluster, std::nullopt});
}

void RpcNetwork::counted() { send_to(connection_manager_, HelloChanged{}); }

void RpcNetwork::forget(NodeId node, const std::string& endpoint) {
  const auto address = config::parse_endpoint(endpoint, 0);
  send_to(connection_manager_, ForgetNode{node, address.value_or(config::Endpoint{})});
}

void RpcNetwork::release(NodeId node) { send_to(connection_manager_, ForgetNode{node, {}, true}); }

bool RpcNetwork::is_relayed(NodeId node) const {
  const std::shared_ptr<SendQueue> send_queue = send_queues_->find(node);
  return send_queue != nullptr && send_queue->is_reached() && !send_queue->is_connected();
}

void RpcNetwork::renew_tls(std::shared_ptr<SSL_CTX> context) {
  send_to(connection_manager_, TlsRenewed{std::move(context)});
}

Result<std::unique_ptr<Network>> open_network(caf::actor_system& system,
                                              const config::Options& options, NodeId node,
                                              Clock& clock, SharedCounters& counters,
                                              std::shared_ptr<SSL_CTX> tls) {
  const config::ClusterOptions& cluster = options.cluster;
  RpcOptions rpc;
  rpc.clock = &clock;
  rpc.counters = &counters;
  rpc.bind = cluster.bind.empty() ? cluster.host : cluster.bind;
  rpc.port = cluster.port;
  rpc.hello.env = cluster.env;
  rpc.hello.time_scale = cluster.time_scale;
  rpc.hello.node = node;
  rpc.hello.name = options.node.name;
  rpc.hello.version = kRelease.version;
  rpc.hello.accounts_digest = digest_of_accounts(options);
  rpc.hello.address = {cluster.host, cluster.port};
  rpc.tls = std::move(tls);
  Result<std::unique_ptr<RpcNetwork>> network = RpcNetwork::open(system, std::move(rpc));
  SKALD_RETURN_IF_ERROR(network);
  for (const std::string& seed : cluster.seed_endpoints) {
    if (const auto address = config::parse_endpoint(seed, cluster.port)) (*network)->dial(*address);
  }
  if (!cluster.domain_name.empty()) (*network)->dial_all({cluster.domain_name, cluster.port});
  return std::unique_ptr<Network>(std::move(*network));
}

}  // namespace skald::actors
