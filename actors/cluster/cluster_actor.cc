#include "actors/cluster/cluster_actor.h"

#include <set>
#include <utility>

#include "actors/cluster/balancer_actor.h"
#include "actors/cluster/balancer_library.h"
#include "actors/cluster/spawn.h"
#include "actors/messages/cluster.h"
#include "actors/messages/lifecycle.h"
#include "actors/process/log.h"
#include "actors/process/logging.h"
#include "actors/rpc/gossip_codec.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"
#include "kv/wire/cluster_codec.h"
#include "mqtt/broker/wire/earlier_epoch.h"
#include "mqtt/broker/wire/loop_codec.h"
#include "mqtt/operations/admin/cluster_commands.h"
#include "mqtt/operations/problems/watch.h"

namespace skald::actors {

ClusterActor::ClusterActor(caf::actor_config& config, NodeState& node, cluster::Start start,
                           caf::actor main)
    : Pinned(config),
      node_(node),
      main_(std::move(main)),
      cluster_(std::move(start), node.options, *this) {}

Handlers ClusterActor::make_handlers() {
  ticker_.emplace(loop().base(), timing::kClusterTickMs * Clock::time_scale(), [this] {
    enter();
    tick();
  });
  const auto self = caf::actor_cast<caf::actor>(ctrl());
  for (const Port port : {Port::cluster, Port::gossip}) node_.network->listen_lazily(port, self);
  node_.network->listen(Port::clocks, self);
  // Other nodes may still send publishes that are meant for an earlier run of this node. Listen on
  // the delivery ports until the loops take them over, so that hear() can reject those publishes.
  for (std::uint16_t channel = 0; channel < kDeliveryChannels; ++channel) {
    node_.network->listen(port_of_loop(channel), self);
  }
  bootstrap_ = spawn_pinned<BootstrapActor, caf::hidden>(loop());
  std::set<std::string> errors;  // a set, because most errors repeat for each store
  for (const StoreKind store : kStoreKinds) {
    for (auto& one : balancers::balancers_of(store, node_.options)) add_balancer(store, one);
    for (const std::string& path : node_.options.cluster.balancer_libraries) {
      if (Result<balancers::Balancer> own = open_balancer(path, store_name(store))) {
        add_balancer(store, std::move(*own));
      } else if (errors.insert(own.error().message).second) {
        log_error("cluster: {}; this node goes on without it", own.error().message);
      }
    }
  }
  tick();
  return {[this](const PeerFrames& frames) {
            collect();
            hear(frames);
            carry_out();
          },
          [this](const PeerChanged& change) {
            if (!change.connected) collect();  // the last frames of that connection
            cluster_.on_peer(change.node, change.connected);
            carry_out();
          },
          [this](const StoreAnnounced& store) {
            cluster_.landscapes().announce(store.store, store.says, store.loads);
            cluster_.clocks().follow_stamp(store.stamp_us);
            carry_out();
          },
          [this](const BootstrapPlanned& planned) {
            cluster_.decide(planned.plan);
            carry_out();
          },
          [this](ClusterSettled) {
            cluster_.settle();
            carry_out();
          },
          [this](const NodeServes& serves) { cluster_.serve(serves.epoch.number.value != 0); },
          [this](StatusWanted wanted) {
            return admin::look_at_cluster(cluster_, wanted, Clock::time_scale());
          },
          [this](const OperatorCommand& wanted) { command(wanted); },
          [this](HandOver) {
            cluster_.leave();
            node_.usage.leave();  // its clients will need its share on other nodes
            tell_usage();
            carry_out();
            return HandedOver{};
          },
          [this](Stop) {
            close();
            return Stopped{name()};
          }};
}

void ClusterActor::add_balancer(StoreKind store, balancers::Balancer balancer) {
  Balancer added{store, cluster_.controls().add(store, balancer), balancer.failure, {}};
  added.actor = spawn_pinned<BalancerActor, caf::hidden>(loop(), node_, store, std::move(balancer));
  balancers_.push_back(std::move(added));
}

void ClusterActor::close() {
  ticker_.reset();
  for (const Balancer& one : std::exchange(balancers_, {})) {
    send_exit(one.actor, caf::exit_reason::user_shutdown);
  }
  if (bootstrap_) send_exit(std::exchange(bootstrap_, nullptr), caf::exit_reason::user_shutdown);
  main_ = nullptr;
}

void ClusterActor::tick() {
  collect();
  tell_usage();
  if (const auto rules = node_.tenant_rules.newer(rules_version_))
    lacks_ = setup::Runners::entry_of(*rules->options);
  exchange_lacks();
  node_.problems->gossip_with(cluster_);
  if (node_.state().is_leaving) cluster_.leave();
  cluster_.tick();
  carry_out();
}

/// Introductions are heard first, because the gossip of a node is ignored until it has sent one.
void ClusterActor::collect() {
  const std::vector<PeerFrames> gossip = node_.network->collect(Port::gossip);
  for (const PeerFrames& frames : node_.network->collect(Port::cluster)) hear(frames);
  for (const PeerFrames& frames : gossip) hear(frames);
}

void ClusterActor::hear(const PeerFrames& frames) {
  for (const std::string& bytes : frames.frames) {
    const Status heard = hear(frames, bytes);
    if (heard) continue;
    log_warning("cluster: cannot decode a message from node {:x}: {}", frames.from.value,
                heard.error().message);
  }
}

Status ClusterActor::hear(const PeerFrames& frames, const std::string& bytes) {
  if (frames.port == Port::clocks) return cluster_.clocks().hear(frames.from, bytes);
  if (frames.port == Port::cluster) {
    const Result<landscape::Introduction> says = wire::decode_introduction(bytes);
    SKALD_RETURN_IF_ERROR(says);
    if (says->node != frames.from) return Error{"it carries another node's id"};
    cluster_.hear(*says);
  } else if (frames.port == Port::gossip) {
    const Result<gossip::Message> message = decode_gossip(bytes);
    SKALD_RETURN_IF_ERROR(message);
    cluster_.hear(frames.from, *message);
    // The frame carries publishes for our clients. If this node is not serving yet, they must be
    // meant for an earlier run (liveness epoch), so tell the sender that this run is over. Once the
    // node has an epoch, they may be valid and must not be rejected.
  } else if (!node_.state().has_epoch()) {
    const Result<wire::LoopFrame> frame = wire::decode_loop_frame(bytes);
    const auto* batch = frame ? std::get_if<wire::DeliveryBatch>(&*frame) : nullptr;
    if (batch == nullptr || batch->to.node != cluster_.self().node) return {};
    node_.network->send(frames.from, Channel::bulk, frames.port,
                        wire::encode(wire::epoch_is_over(*batch)));
  }
  return {};
}

void ClusterActor::command(const OperatorCommand& wanted) {
  auto [answer, changes] = admin::run_in_cluster(cluster_, wanted.command);
  const caf::actor_addr from = current_sender()->address();
  Commanded done{wanted.requester, std::move(answer)};
  if (!changes.empty()) {
    return send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
                RecordsWanted{std::move(changes), from, std::move(done)});
  }
  if (wanted.command.is<admin::RaiseLevel>())  // it has changed nothing here
    return send(caf::actor_cast<caf::actor>(from), std::move(done));
  carry_out([from, done](const Status& stored) mutable {
    if (!stored && done.answer.is<admin::Done>())
      done.answer = admin::Refused{stored.error().message};
    send_to(caf::actor_cast<caf::actor>(from), std::move(done));
  });
}

// -- carrying out the output of Cluster (its Ready) -----------------------------------------------

void ClusterActor::carry_out(std::function<void(const Status&)> then) {
  cluster::Ready ready = cluster_.take_ready();
  Network& network = *node_.network;
  if (!ready.steering.empty()) node_.clock.steer(ready.steering);
  for (auto& [to, frame] : ready.clock_frames)
    network.send(to, Channel::control, Port::clocks, std::move(frame));
  for (const Notice& notice : ready.notices) log_notice(notice);
  if (ready.waits_for) node_.waits_for.set(*ready.waits_for);
  const auto send_to = [&network](NodeId to, Port port, bool is_urgent, std::string frame) {
    is_urgent ? network.send(to, Channel::control, port, std::move(frame))
              : network.send_soon(to, port, std::move(frame));
  };
  if (ready.introduction) {
    const std::string frame = wire::encode(*ready.introduction);
    for (const NodeId node : cluster_.peers().connected())
      send_to(node, Port::cluster, ready.is_urgent, frame);
  }
  for (const gossip::Outgoing& one : ready.gossip)
    send_to(one.to, Port::gossip, !one.is_routine, encode(one.message));
  for (const landscape::KnownNode& gone : ready.gone) network.forget(gone.node, gone.endpoint);
  for (const NodeId node : ready.lapsed) network.release(node);
  if (!ready.first_settings.empty()) {
    send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
         RecordsWanted{records::creations(records::Kind::setting, ready.first_settings), {}, {}});
  }
  if (const auto& permit = ready.permit) {
    const records::Change change{records::key_of(records::Kind::setting, cluster::kPermitSetting),
                                 permit->second, permit->first};
    send(node_.stores[static_cast<std::size_t>(StoreKind::dist)], RecordsWanted{{change}, {}, {}});
  }
  if (ready.scrub)
    node_.disk.with([&ready](host::DiskHealth& health) { health.ask(*ready.scrub); });
  if (ready.sheds_clients) node_.sheds_clients = *ready.sheds_clients;
  if (ready.bootstrap) send(bootstrap_, BootstrapWanted{std::move(*ready.bootstrap)});
  for (auto& [store, landscape] : ready.landscapes) {
    send(node_.stores[static_cast<std::size_t>(store)], StoresInfo{std::move(landscape)});
  }
  for (const auto& [store, view] : ready.views) show(store, view);
  if (ready.voters) {
    node_.voters.publish(std::make_shared<const std::vector<cluster::RangeVoters>>(*ready.voters));
  }
  if (ready.margin) node_.margin = *ready.margin;
  if (ready.symptoms) node_.problems->add(std::move(*ready.symptoms));
  const std::set<NodeId>& others = cluster_.peers().connected();
  node_.nodes = static_cast<std::uint32_t>(others.size() + 1);
  node_.rank = static_cast<std::uint32_t>(
      std::distance(others.begin(), others.lower_bound(cluster_.self().node)));
  if (ready.registry_changed) learn_usage();
  if (!ready.news.empty())
    return send(main_, ClusterChanged{std::move(ready.news), std::move(then)});
  if (then) then({});
}

void ClusterActor::show(StoreKind store, const std::shared_ptr<const balancers::View>& view) {
  if (store == StoreKind::inbox) node_.inboxes.publish(view);
  for (const Balancer& one : balancers_) {
    if (one.store != store) continue;
    const bool is_on = cluster_.controls().is_on(one.name);
    node_.balancers.set_on(one.name, is_on);
    if (one.failure && !one.failure->empty()) node_.balancers.answered(one.name, *one.failure);
    if (is_on) send(one.actor, ViewChanged{view});
  }
}

void ClusterActor::tell_usage() {
  tenant::UsageExchange::tell(cluster_.gossip(), node_.usage.news(node_.clock.now_ms()));
  cluster_.gossip().set(tenant::StorageBudgets::kGossipKey, node_.budgets.report());
  node_.budgets.await_only(cluster_.undrained_members());
}

void ClusterActor::learn_usage() {
  const gossip::Registry& registry = cluster_.gossip().registry();
  const gossip::Nodes heard = cluster_.peers().members_heard();
  node_.budgets.hear(registry.values(tenant::StorageBudgets::kGossipKey, heard));
  for (tenant::UsageExchange::Update& one : usage_exchange_.learn(registry, heard)) {
    if (!one.decoded)
      log_warning("cluster: node {:x}: {}", one.node.value, one.decoded.error().message);
    one.is_whole ? node_.usage.heard(one.node, std::move(one.use))
                 : node_.usage.heard_changes(one.node, one.use);
  }
}

void ClusterActor::exchange_lacks() {
  const NodeId self = cluster_.self().node;
  const bool serves =
      node_.state().has_loops() && node_.options.node.role == config::NodeRole::core;
  const auto runners = std::make_shared<setup::Runners>();
  const auto others = cluster_.states().live_entries(setup::Runners::kGossipKey);
  runners->entries = {others.begin(), others.end()};
  cluster_.gossip().set(setup::Runners::kGossipKey, runners->entries[self] = serves ? lacks_ : "");
  node_.runners.publish(runners);
  const auto members = std::make_shared<std::set<NodeId>>(std::set{self});
  for (const landscape::KnownNode& one : cluster_.peers().members()) members->insert(one.node);
  node_.members.publish(members);
}

caf::actor spawn_cluster(Loop& control, NodeState& node, cluster::Start start, caf::actor main) {
  return spawn_pinned<ClusterActor>(control, node, std::move(start), std::move(main));
}

}  // namespace skald::actors
