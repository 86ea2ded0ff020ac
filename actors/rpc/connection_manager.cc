#include "actors/rpc/connection_manager.h"

#include <algorithm>
#include <caf/send.hpp>
#include <cstdlib>
#include <functional>
#include <utility>
#include <vector>

#include "actors/net/certificates.h"
#include "actors/net/node_certificates.h"
#include "actors/process/log.h"
#include "actors/rpc/hello_codec.h"
#include "actors/rpc/rpc_messages.h"
#include "kv/timing.h"

namespace skald::actors {
namespace {

using Outcome = gossip::AddressBook::Outcome;

constexpr std::size_t kMaxSaid = 1000;

kj::Promise<kj::Own<Socket>> with_tls(kj::Own<Socket> socket, SSL_CTX* context, Socket::Side side) {
  kj::Promise<void> handshake = socket->secure(context, side);
  return handshake.then([socket = kj::mv(socket)]() mutable { return kj::mv(socket); });
}

}  // namespace

/// The bootstrap interface that another node gets when it connects. It keeps the manager in memory,
/// because Cap'n Proto may run a call after the manager has ended.
class ConnectionManager::HandshakeServer final : public schema::Handshake::Server {
 public:
  HandshakeServer(ConnectionManager& manager, std::uint64_t inbound_id)
      : manager_(manager), handle_(manager.ctrl()), inbound_id_(inbound_id) {}

  kj::Promise<void> hello(HelloContext context) override {
    const gossip::Hello theirs = read_hello(context.getParams().getHello());
    const auto found = manager_.inbound_.find(inbound_id_);
    if (found == manager_.inbound_.end()) return KJ_EXCEPTION(FAILED, "too late");
    CallResult result;
    found->second.peer = manager_.meet(theirs, *found->second.connection, result);
    const gossip::Hello ours = manager_.ours();
    write_hello(ours, context.getResults().initHello());
    if (found->second.peer != nullptr) return kj::READY_NOW;
    // The other node's operator will read the refusal, so word it from that node's point of view.
    const std::string reason = judge_hello(theirs, ours).reason;
    context.getResults().setRefused(reason.empty() ? result.reason : reason);
    context.getResults().setRemoved(manager_.removed_.contains(theirs.node));
    if (result.outcome == Outcome::refused &&
        manager_.is_news(std::to_string(theirs.node.value), result.reason)) {
      log_error("cluster: a connection from {} is refused: {}", found->second.connection->remote(),
                result.reason);
    }
    return kj::READY_NOW;
  }

  kj::Promise<void> open(OpenContext context) override {
    const auto found = manager_.inbound_.find(inbound_id_);
    if (found == manager_.inbound_.end() || found->second.peer == nullptr) {
      return KJ_EXCEPTION(FAILED, "a link without a hello");
    }
    Peer& peer = *found->second.peer;
    const auto params = context.getParams();
    const std::uint64_t pair = params.getPair();
    const Channel channel = params.getChannel() == 0 ? Channel::control : Channel::bulk;
    const bool fits = channel == Channel::control ? pair != 0 && peer.accept(pair)
                                                  : peer.pairing().pair() == pair;
    if (!fits) {
      context.getResults().setRefused("another pair of connections takes precedence");
      return kj::READY_NOW;
    }
    context.getResults().setLink(peer.serve(channel, pair, *found->second.connection));
    peer.adopt(channel, pair, kj::mv(found->second.connection), params.getLink());
    manager_.hello_changed_ = true;  // announce the newly connected member
    manager_.inbound_.erase(found);
    return kj::READY_NOW;
  }

 private:
  ConnectionManager& manager_;
  const caf::strong_actor_ptr handle_;
  const std::uint64_t inbound_id_;
};

ConnectionManager::ConnectionManager(caf::actor_config& config, Clock& clock,
                                     SharedCounters& counters, gossip::Hello hello,
                                     std::shared_ptr<SendQueues> send_queues,
                                     kj::Own<kj::ConnectionReceiver> receiver,
                                     std::shared_ptr<SSL_CTX> tls, std::uint64_t seed)
    : KjPinned(config),
      clock_(clock),
      counters_(counters),
      hello_(std::move(hello)),
      tls_(std::move(tls)),
      valid_from_ms_(net::valid_from_ms(tls_.get())),
      send_queues_(std::move(send_queues)),
      receiver_(kj::mv(receiver)),
      random_(seed),
      book_(random_.fork()),
      relays_(send_queues_) {
  hello_.process = random_.next();
  hello_.counters = counters_.get();
  tasks_ = kj::heap<kj::TaskSet>(static_cast<kj::TaskSet::ErrorHandler&>(*this));
}

Handlers ConnectionManager::make_handlers() {
  loop().on_tick([this] { tick(); });
  send_queues_->listen(Port::relay, caf::actor_cast<caf::actor>(ctrl()));
  accept();
  return {[this](const DialWanted& wanted) {
            if (wanted.all) {
              domains_[wanted.endpoint.host] = wanted.endpoint;
              resolve(wanted.endpoint);
            } else {
              book_.add(wanted.endpoint, false, loop().awake_us());
            }
          },
          [this](const HelloChanged& changed) {
            hello_.cluster = changed.cluster.value_or(hello_.cluster);
            hello_.accounts_digest = changed.accounts_digest.value_or(hello_.accounts_digest);
            hello_.counters = counters_.get();
            tell_hello();  // at once, because starting nodes wait for the time in it
            for (auto& [node, known] : peers_) {
              gossip::Hello theirs = known.peer->hello();
              // Skip the clock check: this time stamp is stale, and was checked on arrival.
              theirs.clock_ms = 0;
              judge(*known.peer, theirs);
            }
          },
          [this](const PeerFrames& frames) { relays_.hear(frames, loop().awake_us()); },
          [this](const PeerChanged& change) {
            relays_.connection_changed(change.node);
            hello_changed_ |= change.connected;  // it may have changed during the handshake
          },
          [this](const ForgetNode& gone) {
            gone.may_return ? release(gone.node) : forget(gone.node, gone.address);
          },
          [this](const TlsRenewed& renewed) { renew_tls(renewed.context); },
          [this](HangUp) { hang_up(); }};
}

void ConnectionManager::on_exit() {
  loop().on_tick(nullptr);
  tasks_ = nullptr;  // cancel the promises before destroying the objects that they use
  calls_.clear();
  inbound_.clear();
  receiver_ = nullptr;
  peers_.clear();
}

void ConnectionManager::taskFailed(kj::Exception&& exception) {
  log_error("cluster: {}", brief(exception));
}

gossip::Hello ConnectionManager::ours() {
  gossip::Hello hello = hello_;
  clock_.add_to(hello);
  for (const auto& [node, known] : peers_) {
    if (known.peer->is_connected()) hello.members.push_back(known.peer->hello().address);
  }
  return hello;
}

kj::Own<Socket> ConnectionManager::socket_of(kj::Own<kj::AsyncIoStream> stream) {
  return kj::heap<Socket>(loop().io().unixEventPort, kj::mv(stream));
}

kj::Promise<kj::Own<Socket>> ConnectionManager::secure(kj::Own<kj::AsyncIoStream> stream) {
  if (tls_ == nullptr) return socket_of(kj::mv(stream));
  return with_tls(socket_of(kj::mv(stream)), tls_.get(), Socket::Side::dialling);
}

Peer* ConnectionManager::meet(const gossip::Hello& theirs, const Connection& connection,
                              CallResult& result) {
  result.node = theirs.node;
  const auto known = peers_.find(theirs.node);
  const gossip::Verdict verdict = judge_hello(
      hello_, theirs,
      {.forgery =
           tls_ == nullptr
               ? std::string()
               : gossip::judge_common_name(
                     net::common_name_of(SSL_get0_peer_certificate(connection.tls())), theirs),
       .is_removed = removed_.contains(theirs.node),
       .has_twin = known != peers_.end() && known->second.peer->hello().process != theirs.process &&
                   known->second.peer->is_alive(),
       .is_not_yet_valid = net::is_not_yet_valid(connection.tls()),
       .own_valid_from_ms = valid_from_ms_});
  if (verdict.is_early) send_queues_->add_early(theirs.name, 3 * timing::kCallRefusedUs);
  if (verdict.outdates_us)
    counters_.set_outdated(describe(theirs) + " has seen this node with a newer one");
  if (!verdict.clones.empty()) counters_.set_clones(verdict.clones);
  if (verdict.must_end) counters_.has_met_original = true;
  if (verdict.kind == gossip::Verdict::Kind::itself) {
    result.outcome = Outcome::itself;
    return nullptr;
  }
  Peer* const peer = verdict.reason.empty() ? peer_of(theirs) : nullptr;
  if (peer != nullptr) {
    if (peer->is_stalled()) peer->lose(peer->pairing().pair(), "only a new connection reaches it");
    learn(theirs);
    return peer;
  }
  result.outcome = Outcome::refused;
  result.reason = describe(theirs) + ": " +
                  (verdict.reason.empty() ? "this node knows too many others" : verdict.reason);
  return nullptr;
}

Peer* ConnectionManager::peer_of(const gossip::Hello& theirs) {
  const auto found = peers_.find(theirs.node);
  if (found != peers_.end()) {
    found->second.peer->set_hello(theirs);
    return found->second.peer;
  }
  std::shared_ptr<SendQueue> send_queue = send_queues_->make(theirs.node);
  if (send_queue == nullptr) return nullptr;
  const Peer::Reports reports{
      .told = [this](Peer& peer) { judge(peer, peer.hello()); },
      .relayed = [this](Peer& peer, NodeId from) { follow_relay(from, peer.hello().node); },
      .pass_on = std::bind_front(&Relays::pass_on, &relays_)};
  caf::actor handle =
      spawn_kj_pinned<Peer>(loop(), hello_.node, send_queues_, send_queue, theirs, reports);
  auto* const peer = static_cast<Peer*>(caf::actor_cast<caf::abstract_actor*>(handle));
  send_queue->set_peer(handle);
  peers_[theirs.node] = {peer, std::move(handle)};
  return peer;
}

/// Rechecks that we may stay connected to this peer. Called when its hello or ours has changed.
void ConnectionManager::judge(Peer& peer, const gossip::Hello& theirs) {
  const gossip::Verdict verdict = judge_hello(hello_, theirs);
  if (verdict.kind != gossip::Verdict::Kind::refuse) {
    learn(theirs);
    return;
  }
  if (peer.is_connected() && is_news(std::to_string(theirs.node.value), verdict.reason)) {
    log_error("cluster: {} is refused from now on: {}", describe(theirs), verdict.reason);
  }
  // Just disconnect. The peer will dial again, and the handshake then tells it the reason.
  peer.lose(peer.pairing().pair(), verdict.reason);
}

void ConnectionManager::forget(NodeId node, const config::Endpoint& address) {
  removed_.insert(node);
  book_.forget(node, address);
  const auto known = peers_.find(node);
  if (known == peers_.end()) return;
  Peer& peer = *known->second.peer;
  peer.lose(peer.pairing().pair(), "an operator has removed it");
  if (const auto send_queue = send_queues_->find(node)) send_queue->set_peer(nullptr);
  send_queues_->forget(node);
}

void ConnectionManager::release(NodeId node) {
  const auto known = peers_.find(node);
  const auto is_back = [this](Peer* peer) {
    return !peer->pairing().is_idle() || std::ranges::any_of(inbound_, [peer](const auto& one) {
      return one.second.peer == peer;
    }) || std::ranges::any_of(calls_, [peer](const auto& one) {
      return one.second->has_met(peer);
    });
  };
  if (hang_up_us_ != 0 || (known != peers_.end() && is_back(known->second.peer))) return;
  if (const auto send_queue = send_queues_->find(node)) send_queue->set_peer(nullptr);
  send_queues_->release(node);
  counters_.change([&](gossip::Counters& counters) {
    counters.seen.erase(node);
    hello_.counters = counters;
  });
  if (known == peers_.end()) return;
  caf::anon_send_exit(known->second.handle, caf::exit_reason::user_shutdown);
  peers_.erase(known);
}

/// Switches to the new TLS context and rechecks the established connections. Connections still in
/// their handshake are dropped, because they use the old context.
void ConnectionManager::renew_tls(std::shared_ptr<SSL_CTX> context) {
  tls_ = std::move(context);
  valid_from_ms_ = net::valid_from_ms(tls_.get());
  inbound_.clear();
  give_up_calls(~std::uint64_t{0}, "this node has reloaded its certificates");
  for (auto& [node, known] : peers_) known.peer->check_certificates(tls_.get());
}

void ConnectionManager::give_up_calls(std::uint64_t begun_before_us, const std::string& reason) {
  std::erase_if(calls_, [&](const auto& one) {
    const bool is_late = one.second->begun_us() < begun_before_us;
    if (is_late) note(one.second->address(), {Outcome::failed, {}, reason});
    return is_late;
  });
}

void ConnectionManager::learn(const gossip::Hello& theirs) {
  const std::uint64_t now_us = loop().awake_us();
  book_.add(theirs.address, true, now_us);
  for (const config::Endpoint& member : theirs.members) book_.add(member, true, now_us);
  counters_.change([&](gossip::Counters& counters) {
    counters.learn(theirs.node, theirs.process, theirs.counters);
    hello_.counters = counters;
  });
  clock_.hear(theirs);
  const std::string_view text = gossip::difference(hello_, theirs);
  if (!text.empty() && is_news(std::to_string(theirs.node.value) + " differs", ""))
    log_warning("cluster: {} {}", describe(theirs), text);
}

bool ConnectionManager::is_news(const std::string& whom, const std::string& text) {
  if (said_.size() >= kMaxSaid) said_.clear();
  const auto [at, is_new] = said_.try_emplace(whom, text);
  if (!is_new && at->second == text) return false;
  at->second = text;
  return true;
}

void ConnectionManager::accept() {
  // If a connection waits already, the library throws its failure instead of promising it.
  auto stream = kj::evalNow([this] { return receiver_->accept(); });
  auto accepted =
      stream.then([this](kj::Own<kj::AsyncIoStream> bytes) { return socket_of(kj::mv(bytes)); });
  tasks_->add(accepted.then(
      [this](kj::Own<Socket> socket) {
        admit(kj::mv(socket));
        accept();
      },
      [this](kj::Exception&& exception) {
        // Accepting can fail temporarily, for example when file descriptors run out, so retry
        // later. Cap'n Proto's own server would silently stop accepting.
        log_warning("cluster: cannot accept a connection: {}", brief(exception));
        kj::Timer& timer = loop().io().provider->getTimer();
        tasks_->add(
            timer.afterDelay(timing::kAcceptAgainMs * kj::MILLISECONDS).then([this] { accept(); }));
      }));
}

void ConnectionManager::admit(kj::Own<Socket> socket) {
  if (inbound_.size() >= guests_max_) return;
  const std::uint64_t number = ++last_inbound_id_;
  Inbound& inbound_id = inbound_[number];
  inbound_id.since_us = loop().awake_us();
  if (tls_ == nullptr) {
    admitted(number, kj::mv(socket));
    return;
  }
  const std::string remote = socket->remote();
  inbound_id.handshake =
      with_tls(kj::mv(socket), tls_.get(), Socket::Side::accepting)
          .then([this, number](kj::Own<Socket> secured) { admitted(number, kj::mv(secured)); },
                [this, remote](kj::Exception&& exception) {
                  const std::string host = remote.substr(0, remote.rfind(':'));
                  const std::string reason = brief(exception);
                  if (!is_news(host, reason)) return;
                  log_error(
                      "cluster: a connection from {} is refused: it needs TLS with a "
                      "certificate of this cluster's authority: {}",
                      remote, reason);
                })
          .eagerlyEvaluate(nullptr);
}

void ConnectionManager::admitted(std::uint64_t inbound_id, kj::Own<Socket> socket) {
  inbound_.at(inbound_id).connection =
      kj::heap<Connection>(kj::mv(socket), kj::heap<HandshakeServer>(*this, inbound_id));
}

/// Resolves `domain`, and adds each resulting address as a node to dial.
void ConnectionManager::resolve(const config::Endpoint& domain) {
  resolve_us_ = loop().awake_us() + timing::kResolveUs;
  tasks_->add(network()
                  .parseAddress(domain.host, domain.port)
                  .then(
                      [this](kj::Own<kj::NetworkAddress> resolved) {
                        const std::string all = resolved->toString().cStr();
                        for (std::size_t begin = 0; begin < all.size();) {
                          const std::size_t end = std::min(all.find(',', begin), all.size());
                          const auto one =
                              config::parse_endpoint(all.substr(begin, end - begin), 0);
                          if (one) book_.add(*one, true, loop().awake_us());
                          begin = end + 1;
                        }
                      },
                      [this, domain](kj::Exception&& exception) {
                        if (!is_news(domain.host, brief(exception))) return;
                        log_warning("cluster: domain_name {}: {}", domain.host, brief(exception));
                      }));
}

void ConnectionManager::tick() {
  const std::uint64_t now_us = loop().awake_us();
  for (auto one = inbound_.begin(); one != inbound_.end();) {
    one = now_us - one->second.since_us > timing::kConnectUs ? inbound_.erase(one) : std::next(one);
  }
  for (auto& [node, known] : peers_) known.peer->tick();
  if (Clock::wall_ms() < valid_from_ms_) send_queues_->add_early(hello_.name, timing::kHeardUs);
  const auto is_idle = [](const auto& one) { return one.second.peer->is_idle(); };
  loop().set_idle_mode(hang_up_us_ == 0 && !peers_.empty() && std::ranges::all_of(peers_, is_idle));
  if (is_ending_) return;
  if (hang_up_us_ != 0) {
    const bool parted = std::all_of(peers_.begin(), peers_.end(),
                                    [](const auto& one) { return one.second.peer->has_parted(); });
    if (parted || now_us >= hang_up_us_) end_peers();
    return;
  }
  give_up_calls(now_us - std::min(now_us, timing::kConnectUs), "no answer");
  look_for_relays();
  redial_stalled();
  begin_calls();
  if (!domains_.empty() && now_us >= resolve_us_) {
    for (const auto& [host, domain] : domains_) resolve(domain);
  }
  if (hello_changed_) tell_hello();
}

void ConnectionManager::tell_hello() {
  if (is_ending_ || hang_up_us_ != 0) return;
  hello_changed_ = false;
  const gossip::Hello now = ours();
  for (auto& [node, known] : peers_) known.peer->tell(now);
}

void ConnectionManager::look_for_relays() {
  Relays::Silence nodes;
  for (const auto& [node, send_queue] : send_queues_->all()) nodes[node] = std::nullopt;
  for (const auto& [node, known] : peers_) {
    if (judge_hello(hello_, known.peer->hello()).kind == gossip::Verdict::Kind::refuse) {
      nodes.erase(node);
    } else if (const auto silent_us = known.peer->silent_us()) {
      nodes[node] = silent_us;
    }
  }
  for (const NodeId node : relays_.tick(nodes, loop().awake_us())) end_broken(node);
}

void ConnectionManager::follow_relay(NodeId node, NodeId via) {
  if (hang_up_us_ != 0) return;  // shutting down: the peer actors may have ended
  const auto known = peers_.find(node);
  const auto silent_us = known == peers_.end() ? std::nullopt : known->second.peer->silent_us();
  relays_.relayed(node, via, silent_us, loop().awake_us(), [this, node] { end_broken(node); });
}

void ConnectionManager::end_broken(NodeId node) {
  Peer& peer = *peers_.at(node).peer;
  peer.lose(peer.pairing().pair(),
            "the connection is broken; the node is reachable through other nodes");
}

/// Starts anew the attempts that have not come through, because TCP would wait for a second.
void ConnectionManager::redial_stalled() {
  for (const auto& [node, known] : peers_) {
    if (!known.peer->is_stalled()) continue;
    std::erase_if(calls_, [this, stalled = node, peer = known.peer](const auto& one) {
      const Call& call = *one.second;
      const bool is_late = !call.has_reached() && book_.node_at(call.address()) == stalled &&
                           loop().awake_us() > call.begun_us() + peer->allowance_us();
      if (is_late) note(call.address(), {Outcome::failed, {}, "no answer"});
      return is_late;
    });
    book_.hurry(node);
  }
}

void ConnectionManager::begin_calls() {
  const std::uint64_t now_us = loop().awake_us();
  const auto is_connected = [this](NodeId node) {
    const auto found = peers_.find(node);
    return found != peers_.end() && !found->second.peer->pairing().is_idle() &&
           !found->second.peer->is_stalled();
  };
  for (const config::Endpoint& address : book_.due(now_us, is_connected)) {
    calls_[config::to_string(address)] =
        kj::heap<Call>(static_cast<Call::Caller&>(*this), address, now_us);
  }
}

void ConnectionManager::ended(Call& call, const CallResult& result) {
  note(call.address(), result);
  const auto found = calls_.find(config::to_string(call.address()));
  loop().discard(kj::mv(found->second));
  calls_.erase(found);
}

void ConnectionManager::note(const config::Endpoint& called, const CallResult& result) {
  const std::string address = config::to_string(called);
  book_.called(called, result.outcome, result.node, loop().awake_us());
  // Stop dialling a node that an operator has removed. We may have relearned its address from a
  // peer that did not know of the removal.
  if (removed_.contains(result.node)) return book_.forget(result.node, called);
  if (result.outcome == Outcome::itself) send_queues_->add_own(address);
  if (result.is_removed) send_queues_->set_removed();
  if (result.outcome == Outcome::refused) send_queues_->set_refusal(result.reason);
  if (result.outcome == Outcome::met) {
    send_queues_->set_refusal({});
    hello_changed_ = true;  // announce the newly connected member
    is_news(address, "");
  } else if (result.outcome != Outcome::itself && is_news(address, result.reason)) {
    if (result.outcome == Outcome::refused) {
      log_error("cluster: no connection to {}: {}", address, result.reason);
    } else {
      log_info("cluster: {} does not answer yet; retrying: {}", address, result.reason);
    }
  }
}

void ConnectionManager::hang_up() {
  hang_up_us_ = loop().awake_us() + timing::kFarewellUs;
  calls_.clear();
  inbound_.clear();
  tasks_ = nullptr;  // cancel the tasks first, because they use the receiver
  receiver_ = nullptr;
  for (auto& [node, known] : peers_) known.peer->part();
}

void ConnectionManager::end_peers() {
  is_ending_ = true;
  if (peers_.empty()) caf::anon_send_exit(ctrl(), caf::exit_reason::user_shutdown);
  ending_ = peers_.size();
  set_down_handler([this](const caf::down_msg&) {
    if (--ending_ == 0) quit();
  });
  for (auto& [node, known] : peers_) {
    monitor(known.handle);
    if (const auto send_queue = send_queues_->find(node)) send_queue->set_peer(nullptr);
    caf::anon_send_exit(known.handle, caf::exit_reason::user_shutdown);
  }
}

}  // namespace skald::actors
