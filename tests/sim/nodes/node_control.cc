#include "tests/sim/nodes/node_control.h"

#include <algorithm>
#include <utility>

#include "kv/timing.h"
#include "mqtt/node/stores/record_writer.h"
#include "tests/sim/nodes/node_admin.h"
#include "tests/sim/nodes/node_monitor.h"
#include "tests/sim/nodes/store_shell.h"

namespace skald::sim {

MqttNode::Control::Control(MqttNode& node)
    : node_(node),
      directory_(node.directory_),
      lifecycle_({!node.alone(), directory_.cluster, directory_.in_use, 1, directory_.lacks_log}),
      stored_(directory_.counters),
      counters_(stored_.announced()) {
  node.health_.note(skald::Finding{counters_.standing, "this was detected at an earlier start"});
  if (node.alone()) return;
  const landscape::Introduction self{.node = node.id_,
                                     .name = node.address,
                                     .endpoint = node.address,
                                     .cluster = directory_.cluster,
                                     .seeds = node.cluster_.seeds,
                                     .supported_level = node.supported_level};
  const cluster::Environment& environment = *this;
  cluster_.emplace(cluster::Start{self, directory_.members, directory_.removed, node.random_.next(),
                                  directory_.rebuilt_ms},
                   node.options_.config, environment);
  for (const StoreKind store : kStoreKinds) {
    for (balancers::Balancer& one : balancers::balancers_of(store, node.options_.config)) {
      one.is_enabled &= node.options_.balances;
      balancers_.push_back({store, cluster_->controls().add(store, one), std::move(one)});
    }
  }
}

void MqttNode::Control::beat(std::uint64_t beat_ms) {
  if (beat_ms % timing::kClusterTickMs != 0) return;
  collect();
  tell_cluster([this](cluster::Cluster& cluster) {
    // A boundless node limits nobody, and its reports would change the runs of regression seeds.
    if (node_.capacity != kBoundless)
      cluster.gossip().set(tenant::StorageBudgets::kGossipKey, node_.budgets_->report());
    node_.budgets_->await_only(cluster.undrained_members());
    if (node_.monitor_) {
      node_.monitor_->watch().gossip_with(cluster);
      tenant::UsageExchange::tell(cluster.gossip(), node_.totals_->usage().news(wall_us() / 1000));
    }
    cluster.tick();
  });
  tell_lifecycle([](node::Lifecycle&) {});
}

bool MqttNode::Control::are_settings_current() const {
  return now_us() < node_.store(StoreKind::dist).serve_until();
}

NodeId MqttNode::Control::new_node_id() const {
  MqttNode& blank =
      node_.cluster_.add([this](config::Options& file) { file = node_.options_.config; });
  blank.is_retired = true;  // until the rebuild
  return blank.id();
}

void MqttNode::Control::say(const std::string& text) {
  if (node_.trace_.loud()) node_.trace_.say(node_.id_.value, text);
}

// -- the main thread

void MqttNode::Control::tell_lifecycle(std::function<void(node::Lifecycle&)> input) {
  node_.post(kMain, [this, input = std::move(input)] {
    go_on();
    input(lifecycle_);
    go_on();
  });
}

void MqttNode::Control::leave(Letter then) {
  if (node_.serves_) {
    lifecycle_.leave(node_.options_.config.node.stop_grace_s * kSecond, node_.sockets_.size());
  }
  if (lifecycle_.has_left() && node_.monitor_ && cluster_) {
    // As a real node does while it hands over its ranges. Only problems depend on it.
    tell_cluster([](cluster::Cluster& cluster) { cluster.leave(); });
    return node_.after(500 * kMillisecond, [this, then] { stop(then); });
  }
  if (lifecycle_.has_left()) return stop(std::move(then));
  state_ = lifecycle_.state();
  after_leaving_ = std::move(then);
  tell_cluster([](cluster::Cluster& cluster) { cluster.leave(); });
}

void MqttNode::Control::stop(Letter then) {
  if (on_stopped_) return;
  on_stopped_ = std::move(then);
  node_.serves_ = false;
  if (node_.on_stopping) node_.on_stopping();
  if (node_.admin_) node_.admin_->tell(&admin::Dispatcher::stop);
  if (state_.phase != node::Phase::serving) return;  // the node is already closing its clients
  tell_lifecycle([](node::Lifecycle& lifecycle) { lifecycle.stop(); });
}

void MqttNode::Control::go_on() {
  if (cluster_) keep_counters();
  for (;;) {
    watch_clock();
    lifecycle_.tick(
        now_us(),
        {.leases_until_us = std::min(node_.leases().act_until_us, node_.leases().retain_until_us),
         .disk_is_low = node_.is_disk_low_,
         .quorums_stay = !after_leaving_ || cluster_->margin() >= 0,
         .is_damaged = node_.health_.is_damaged(),
         .is_apart = node_.health_.is_apart(),
         .has_time = node_.clock_.is_settled(),
         .clock_in_doubt = node_.clock_.is_in_doubt() || node_.time_.time_of_day(),
         .has_uncounted_gap = node_.clock_.has_uncounted_gap()});
    for (const Notice& notice : lifecycle_.take_notices()) say(notice.text);
    state_ = lifecycle_.state();
    const std::optional<node::Step> step = lifecycle_.next_step();
    if (!step) break;
    take(*step);
  }
  if (after_leaving_ && lifecycle_.has_left()) stop(std::exchange(after_leaving_, {}));
  if (node_.serves_ && node_.on_begin_anew && lifecycle_.why_begin_anew() != nullptr) {
    say(lifecycle_.why_begin_anew());
    node_.serves_ = false;
    if (node_.on_stopping) node_.on_stopping();
    lifecycle_.begin_anew();
    return go_on();
  }
  if (state_.phase != node::Phase::closing_clients || !node_.are_loops_idle()) return;
  if (!on_stopped_) {
    lifecycle_.clients_gone();
    return go_on();
  }
  for (const auto& store : node_.stores_) {
    store->tell([](stores::Service& service) { service.store().stop(); });
  }
  node_.after(10 * kMillisecond, on_stopped_);
}

void MqttNode::Control::take(node::Step step) {
  switch (step) {
    // Unreachable, because no simulated node runs standalone before it joins a cluster.
    case node::Step::empty_directory:
      SKALD_ASSERT(false);
      return;
    case node::Step::rebuild: {
      const Letter rebuild = [this] {
        node_.rebuild(lifecycle_.successor(), lifecycle_.cluster());
      };
      return state_.has_loops() ? stop(rebuild) : node_.after(0, rebuild);
    }
    case node::Step::give_up:
      return node_.end_as_too_old(node_.waits_for_);
    case node::Step::begin_founding:
      directory_.is_founding = true;
      return;
    case node::Step::settle:
      directory_.is_founding = false;
      directory_.cluster = lifecycle_.cluster();
      return tell_cluster([](cluster::Cluster& cluster) { cluster.settle(); });
    case node::Step::open_stores:
      directory_.in_use = true;
      for (const auto& store : node_.stores_) store->start();
      return lifecycle_.stores_opened();
    case node::Step::begin_epoch:
      return node_.begin_epoch(lifecycle_.begin_epoch(wall_us() / 1000));
    case node::Step::open_listeners:
      node_.create_loops();
      tell_cluster([](cluster::Cluster& cluster) { cluster.serve(); });
      lifecycle_.listens();
      return poll_for_lease();
    case node::Step::serve:
      node_.start_loops();
      return lifecycle_.serves();
    case node::Step::hand_over:
      for (const auto& store : node_.stores_) {
        store->tell([](stores::Service& service) { service.store().hand_over(); });
      }
      return lifecycle_.handed_over();  // in the simulator, only the stores hand anything over
    case node::Step::close_clients:
      return node_.stop_loops();
    case node::Step::end_loops:
      node_.end_loops();
      tell_cluster([](cluster::Cluster& cluster) { cluster.serve(false); });
      return node_.on_begin_anew();
  }
}

void MqttNode::Control::poll_for_lease() {
  node_.after(node::kStartPollMs * kMillisecond, [this] {
    if (state_.phase != node::Phase::waiting_for_lease) return;
    tell_lifecycle([](node::Lifecycle&) {});
    poll_for_lease();
  });
}

void MqttNode::Control::keep_counters() {
  const auto write = [this](const gossip::Counters& counters) {
    directory_.counters = counters;
    return true;
  };
  if (!stored_.keep(counters_, node_.health_.rollback.standing, now_us(), node_.may_act(), write))
    return;
  counters_.follow(stored_.announced());
  tell_hello();
}

void MqttNode::Control::watch_clock() {
  node::StartClock& clock = node_.clock_;
  const bool was_settled = clock.is_settled();
  const node::StartClock::Now now{node_.machine_ms(), wall_us(), now_us()};
  if (was_settled && now_us() < node_.time_.unjudged_until_us()) return;
  const auto write = [this](const store::StoredClock& next) {
    directory_.clock = next;
    return Status();
  };
  if (const auto by_us = clock.look(now, lifecycle_.have_stores_started(), write)) {
    const std::uint64_t to_us = now.node_us + static_cast<std::uint64_t>(by_us);
    was_settled ? void(node_.time_.not_before(now_us(), to_us)) : node_.time_.set(now_us(), to_us);
  }
  for (const Notice& notice : clock.take_notices()) say(notice.text);
  if (!clock.take_news()) return;
  tell_hello();
  if (!was_settled && lifecycle_.have_stores_started()) node_.after(0, [this] { go_on(); });
}

void MqttNode::Control::tell_hello() {
  for (const NodeId node : connected_) {
    send(node, true, [says = hello()](Control& other) { other.meet(says); });
  }
}

// -- the network

gossip::Hello MqttNode::Control::hello() const {
  gossip::Hello hello;
  hello.cluster = directory_.cluster.value;
  hello.node = node_.id_;
  hello.name = node_.address;
  hello.address = {(node_.cluster_.first_process == 0 ? "" : "clone-") + node_.address, 7880};
  hello.process = node_.cluster_.first_process + node_.process_;
  hello.counters = counters_;
  const node::ClockReading own = node_.clock_.own(node_.machine_ms());
  hello.has_time = node_.clock_.is_settled();
  hello.clock_ms = wall_us() / 1000;
  hello.wall_ms = own.wall_ms;
  hello.stored_ahead_ms = own.stored_ahead_ms;
  hello.is_clock_trusted = own.is_trusted;
  return hello;
}

MqttLinks::End::Answer MqttNode::Control::meet(const gossip::Hello& theirs) {
  const bool is_removed = gone_.contains(theirs.node);
  const bool has_twin = connected_.contains(theirs.node) && met_[theirs.node] != theirs.process;
  const gossip::Verdict verdict =
      judge_hello(hello(), theirs, {.is_removed = is_removed, .has_twin = has_twin});
  if (verdict.outdates_us)
    node_.health_.note(skald::Finding{Standing::outdated, theirs.name + " has seen a newer one"});
  if (!verdict.clones.empty()) clones_ = verdict.clones;
  has_met_original_ |= verdict.must_end;
  if (is_removed) return Answer::kRemoved;
  if (verdict.kind != gossip::Verdict::Kind::accept) return Answer::kRefused;
  met_[theirs.node] = theirs.process;
  counters_.learn(theirs.node, theirs.process, theirs.counters);
  const node::ClockReading reading{theirs.wall_ms, theirs.stored_ahead_ms, theirs.is_clock_trusted};
  node_.clock_.hear({theirs.node, theirs.name, theirs.clock_ms, theirs.has_time, reading},
                    now_us());
  if (!node_.clock_.is_settled()) node_.after(0, [this] { watch_clock(); });
  return Answer::kAccepted;
}

void MqttNode::Control::on_peer(Machine peer, bool connected) {
  say((connected ? "is connected to node " : "has lost node ") + std::to_string(peer));
  connected ? void(connected_.insert(NodeId{peer})) : void(connected_.erase(NodeId{peer}));
  if (!connected) collect();
  tell_cluster(
      [peer, connected](cluster::Cluster& cluster) { cluster.on_peer(NodeId{peer}, connected); });
  node_.on_peer(NodeId{peer}, connected);
}

std::uint64_t MqttNode::Control::silent_us(NodeId node) const {
  return node_.cluster_.links.silent_us(node_.machine(), static_cast<Machine>(node.value));
}

void MqttNode::Control::send(NodeId to, bool is_urgent, std::function<void(Control&)> deliver) {
  auto arrive = [&other = node_.cluster_.node(to), deliver = std::move(deliver)] {
    deliver(*other.control_);
  };
  MqttLinks& links = node_.cluster_.links;
  const auto machine = static_cast<Machine>(to.value);
  is_urgent ? links.send(node_.machine(), machine, true, 200, std::move(arrive))
            : links.send_soon(node_.machine(), machine, std::move(arrive));
}

// -- the control loop

void MqttNode::Control::tell_cluster(std::function<void(cluster::Cluster&)> input) {
  if (!cluster_) return;
  node_.post(kControl, [this, input = std::move(input)] {
    input(*cluster_);
    carry_out();
  });
}

void MqttNode::Control::collect() {
  for (auto& input : std::exchange(arrived_, {})) tell_cluster(std::move(input));
}

Result<std::string> MqttNode::Control::command(const Command& command) {
  Result<std::string> answer = command(*cluster_);
  carry_out();
  return answer;
}

void MqttNode::Control::write(records::Changes changes) {
  node_.call_store(StoreKind::dist, [changes](stores::Service& dist) {
    dist.record_writer()->write(changes, [](const Status&) {});
  });
}

void MqttNode::Control::carry_out() {
  cluster::Ready ready = cluster_->take_ready();
  const auto send_to_cluster = [this](NodeId to, bool is_urgent, auto input) {
    send(to, is_urgent, [is_urgent, input](Control& other) {
      other.arrived_.push_back(input);
      if (is_urgent) other.collect();
    });
  };
  if (!ready.steering.empty()) node_.time_.steer(node_.monotonic_us(), ready.steering, 1);
  for (const auto& [to, frame] : ready.clock_frames) {
    send_to_cluster(to, true, [from = node_.id_, frame = frame](cluster::Cluster& other) {
      SKALD_ASSERT(other.clocks().hear(from, frame));
    });
  }
  for (const Notice& notice : ready.notices) say(notice.text);
  if (ready.symptoms && node_.monitor_) node_.monitor_->watch().add(std::move(*ready.symptoms));
  if (ready.waits_for) node_.waits_for_ = *ready.waits_for;
  for (const NodeId node : connected_) {
    if (!ready.introduction) break;
    send_to_cluster(node, ready.is_urgent,
                    [says = *ready.introduction](cluster::Cluster& other) { other.hear(says); });
  }
  for (gossip::Outgoing& one : ready.gossip) {
    auto shared = std::make_shared<const gossip::Message>(std::move(one.message));
    send_to_cluster(one.to, !one.is_routine, [from = node_.id_, shared](cluster::Cluster& other) {
      other.hear(from, *shared);
    });
  }
  for (const landscape::KnownNode& gone : ready.gone) {
    gone_.insert(gone.node);
    node_.cluster_.links.part(node_.machine(), static_cast<Machine>(gone.node.value));
  }
  for (const NodeId node : ready.lapsed) counters_.seen.erase(node);
  if (!ready.first_settings.empty())
    write(records::creations(records::Kind::setting, ready.first_settings));
  if (const auto& permit = ready.permit)
    write({{records::key_of(records::Kind::setting, cluster::kPermitSetting), permit->second,
            permit->first}});
  if (ready.scrub) node_.health_.ask(*ready.scrub);
  sheds_clients_ = ready.sheds_clients.value_or(sheds_clients_);
  if (ready.bootstrap) {
    tell_cluster([plan = balancers::range_bootstrap(*ready.bootstrap)](cluster::Cluster& cluster) {
      cluster.decide(plan);
    });
  }
  for (const auto& seen : ready.landscapes) {
    node_.store(seen.first).tell([seen](stores::Service& to) { to.store().see(seen.second); });
  }
  for (const auto& [store, view] : ready.views) {
    for (Balancer& one : balancers_) {
      if (one.store == store && cluster_->controls().is_on(one.name)) balance(one, *view);
    }
  }
  if (ready.registry_changed) learn_usage();
  if (ready.news.empty()) return;
  tell_lifecycle([this, news = std::move(ready.news)](node::Lifecycle& lifecycle) {
    if (news.members) directory_.members = *news.members;
    if (news.removed) directory_.removed = *news.removed;
    if (news.status) lifecycle.on_status(*news.status);
  });
}

void MqttNode::Control::learn_usage() {
  const gossip::Registry& registry = cluster_->gossip().registry();
  const gossip::Nodes heard = cluster_->peers().members_heard();
  node_.budgets_->hear(registry.values(tenant::StorageBudgets::kGossipKey, heard));
  tenant::Usage& usage = node_.totals_->usage();
  for (const tenant::UsageExchange::Update& one : usage_exchange_.learn(registry, heard))
    one.is_whole ? usage.heard(one.node, one.use) : usage.heard_changes(one.node, one.use);
}

void MqttNode::Control::balance(Balancer& balancer, const balancers::View& view) {
  for (const balancers::Command& command :
       balancer.pace.due(balancer.core.plan(view), view, now_us())) {
    say(balancer.name + ": range " + std::to_string(command.range.value) + " " +
        describe(command, view) + ": " + command.reason);
    node_.store(balancer.store).manage(command, [this, &balancer, range = command.range] {
      node_.post(kControl, [&balancer, range] { balancer.pace.answered(range); });
    });
  }
}

}  // namespace skald::sim
