#include "tests/sim/nodes/operator.h"

#include <algorithm>
#include <map>
#include <utility>

#include "balancers/cluster/cluster.h"
#include "kv/host/store_id.h"

namespace skald::sim {
namespace {

std::string title(const MqttNode& node) { return "node " + std::to_string(node.id().value); }

std::string only_has_voters(const range::Descriptor& range) {
  std::string text = " lacks voters; it has those of nodes";
  for (const auto voter : balancers::membership_of(range).voters) {
    text += " " + std::to_string(voter.value);
  }
  return text;
}

/// True if the range's voters are spread over the zones as evenly as possible. A zone that still
/// has a spare node may have at most one voter fewer than any other zone.
bool is_spread(const range::Descriptor& range, const std::vector<MqttNode*>& members) {
  const auto voters = balancers::membership_of(range).voters;
  std::map<std::string, std::size_t> seats;
  std::size_t most = 0;
  for (const MqttNode* node : members) {
    most = std::max(most, seats[node->zone()] += voters.count(store_of(node->id())));
  }
  return std::ranges::all_of(members, [&](const MqttNode* node) {
    return node->is_edge() || voters.contains(store_of(node->id())) ||
           seats[node->zone()] + 1 >= most;
  });
}

/// Checks that the node knows a leader for every range. Balancers skip a range without a known
/// leader, and no new node can start while there is such a range.
Result<std::string> check_leaders(cluster::Cluster& cluster) {
  for (const StoreKind store : kStoreKinds) {
    const balancers::View view = cluster.landscapes().view(store);
    for (const auto& [id, range] : view.ranges()) {
      if (!view.leader_of(id))
        return Error{" knows no leader of range " + std::to_string(id.value)};
    }
  }
  return std::string();
}

}  // namespace

void Operator::log(const std::string& what, const MqttNode& node) {
  stage_.history.log(what + " n=" + std::to_string(node.id().value));
}

void Operator::start(MqttNode& node) {
  kept_down_.erase(node.id());
  if (node.is_up()) return;
  node.on_drop = [this](std::string_view tenant, const std::string& client,
                        std::string_view payload, mqtt::Drop why) {
    stage_.history.log("drop id=" + client + tenant_field(tenant) + " m=" + std::string(payload) +
                       " why=" + mqtt::label_of(why));
  };
  // Log the end of a node's liveness epoch as a kill, because the effect on its clients is the
  // same.
  node.on_epoch_over = [this, &node] { log("kill", node); };
  node.on_stopping = [this, &node] { log("stop", node); };
  node.on_begin_anew = [this, &node] { await_service(node); };
  node.on_rebuild = [this, &node](MqttNode& blank) { rebuild(node, blank); };
  ++starts_;
  node.start();
  await_service(node);
}

/// Starts a node that is down. If it died while founding a cluster, replaces it with a blank node,
/// because a real node would empty its directory and get a new id.
void Operator::restart(MqttNode& node) {
  if (node.is_up() || kept_down_.contains(node.id())) return;
  node.directory().is_founding ? void(replace(node, true)) : start(node);
}

/// Checks P13 by the disks themselves.
void Operator::rebuild(MqttNode& damaged, MqttNode& blank) {
  if (damaged.disk_health().rollback.standing == Standing::ahead)
    fail({"P17", title(damaged) + " gives up data that its leader lacks"});
  const bool deletes = !damaged.disk_health().is_apart();
  if (deletes && !damaged.directory().is_rotten)
    fail({"P13", title(damaged) + " deletes a sound directory"});
  std::set<RangeId> sound;
  for (const MqttNode* other : members()) {
    if (!other->directory().is_rotten && !other->disk_health().is_apart())
      sound.merge(other->logged_ranges());
  }
  if (deletes && !std::ranges::includes(sound, damaged.logged_ranges()))
    fail({"P13", title(damaged) + " deletes a range that no sound node has"});
  kill(damaged);
  std::swap(damaged.is_retired, blank.is_retired);
  start(blank);
}

void Operator::await_healing() {
  Micros scrub_at = 0;
  const auto why_not = [&]() -> std::string {
    for (const MqttNode* node : members()) {
      if (!node->directory().is_rotten) continue;
      if (!node->disk_health().is_damaged() && scheduler_.now() >= scrub_at) {
        any_member().scrub();
        scrub_at = scheduler_.now() + 15 * kSecond;
      }
      return title(*node) + " stays damaged";
    }
    return std::ranges::all_of(members(), &MqttNode::is_ready) ? "" : "a node is not ready";
  };
  await("P13", why_not, 120 * kSecond);
  const auto compare = [](cluster::Cluster& cluster) {
    const bool differs =
        std::ranges::any_of(cluster.ranges(), [](const auto& one) { return one.second.differs; });
    return std::string(differs ? "the copies of a range differ" : "");
  };
  await("P13", [&] { return *any_member().command(compare); }, 0);
}

void Operator::await_service(MqttNode& node) {
  if (node.serves()) {
    log("up", node);
  } else if (node.is_up()) {
    scheduler_.after(10 * kMillisecond, [this, &node] { await_service(node); });
  }
}

void Operator::crash(MqttNode& node) {
  if (!node.is_up()) return;
  log("kill", node);
  node.crash();
  scheduler_.after(random_.below(kSecond), [this, &node] { restart(node); });
}

void Operator::kill(MqttNode& node) {
  kept_down_.insert(node.id());
  crash(node);
}

void Operator::stop(MqttNode& node) {
  kept_down_.insert(node.id());
  if (!node.state().has_loops()) return crash(node);  // the node has no clients to close
  node.stop();
  // Report a violation if the stop takes too long. A real node aborts unless it has closed its
  // clients within 10 s of handing over its leaderships.
  await(
      "liveness", [&] { return node.is_up() ? title(node) + " does not stop" : ""; }, 20 * kSecond);
}

MqttNode& Operator::add(config::NodeRole role) {
  MqttNode& node = cluster_.add([role](config::Options& file) { file.node.role = role; });
  node.supported_level = level_;
  start(node);
  return node;
}

MqttNode& Operator::replace(MqttNode& lost, bool same_address) {
  kill(lost);
  lost.is_retired = true;
  MqttNode& node = cluster_.add();
  node.supported_level = level_;
  if (same_address) node.address = lost.address;
  start(node);
  return node;
}

void Operator::ask(const MqttNode& about, const MqttNode::Command& command) {
  await("operator", [&]() -> std::string {
    MqttNode& asked = any_member();
    if (&asked == &about || !asked.serves() || !asked.may_act()) return "no node serves";
    const Result<std::string> answer = asked.command(command);
    return answer ? "" : title(about) + ": " + answer.error().message;
  });
}

void Operator::remove(const MqttNode& node) {
  ask(node, [&](cluster::Cluster& cluster) -> Result<std::string> {
    const bool is_gone =
        !node.is_up() && std::ranges::none_of(cluster.nodes(), [&](const auto& one) {
          return one.known.node == node.id();
        });
    // A real node confirms a removal only after storing it. So keep asking until some node has
    // stored it.
    const bool is_stored = std::ranges::any_of(members(), [&](MqttNode* one) {
      return std::ranges::count(one->directory().removed, node.id(), &landscape::KnownNode::node) >
             0;
    });
    if (is_gone || is_stored) return std::string();
    const Result<std::string> answer = cluster.remove(node.id());
    return answer ? Error{"its removal is not stored"} : answer.error();
  });
}

void Operator::drain(const MqttNode& node, std::optional<std::uint64_t> rate) {
  ask(node, [&](cluster::Cluster& cluster) { return cluster.drain(node.id(), rate); });
}

void Operator::set_voters(std::uint32_t count) {
  inbox_voters_ = count;
  ask(any_member(), [count](cluster::Cluster& cluster) {
    return cluster.controls().tune("inbox.replica_cnt", "voter_count", std::to_string(count));
  });
}

void Operator::install(MqttNode& node, std::uint32_t level) {
  stop(node);
  node.supported_level = level;
  start(node);
}

void Operator::raise_level(std::uint32_t level) {
  level_ = level;
  await("levels", [&]() -> std::string {
    MqttNode& asked = any_member();
    if (!asked.serves() || !asked.may_act()) return "no node serves";
    const Status raised = asked.raise_level(level);
    return raised ? "" : raised.error().message;
  });
}

void Operator::await_level(std::uint32_t level) {
  await("levels", [&]() -> std::string {
    for (const MqttNode* node : members()) {
      if (!node->is_ready()) return title(*node) + " is not ready";
      for (const auto& [store, range] : node->replicas()) {
        if (range.level == level) continue;
        return title(*node) + " has a replica of level " + std::to_string(range.level);
      }
    }
    return {};
  });
}

void Operator::pass(Micros time) {
  for (const Micros end = scheduler_.now() + time; scheduler_.step(end);) {
  }
}

void Operator::await(const std::string& checker, const std::function<std::string()>& why_not,
                     Micros timeout) {
  for (const Micros end = scheduler_.now() + timeout; violation_.none();) {
    std::string why = why_not();
    if (why.empty()) return;
    if (scheduler_.now() >= end) return fail({checker, std::move(why)});
    pass(100 * kMillisecond);
  }
}

void Operator::fail(Violation violation) {
  if (violation_.none()) violation_ = std::move(violation);
}

void Operator::await_ready(const MqttNode& node) {
  await("readiness", [&] { return node.is_ready() ? "" : title(node) + " is not ready"; });
}

void Operator::await_balance(Micros timeout) {
  await("balance", [this] { return imbalance(); }, timeout);
}

void Operator::await_even(Micros timeout) {
  const auto why_not = [this]() -> std::string {
    if (std::string why = imbalance(); !why.empty()) return why;
    std::set<RangeId> ranges;
    std::map<std::string, std::set<std::size_t>> counts;
    std::size_t nodes = 0;
    for (const MqttNode* node : members()) {
      if (node->is_edge()) continue;
      ++nodes;
      counts[node->zone()].insert(node->ranges(StoreKind::inbox).size());
      for (const auto& [store, range] : node->replicas()) {
        if (store != StoreKind::inbox) continue;
        ranges.insert(range.id);
        if (range.replicas.size() > (inbox_voters_ == 0 ? 3 : inbox_voters_))
          return "a range has too many replicas";
      }
    }
    for (const auto& [zone, held] : counts) {
      if (*held.rbegin() > *held.begin() + 1) return "the nodes hold unequal numbers of replicas";
    }
    return ranges.size() < 2 * nodes ? "there are too few ranges" : "";
  };
  await("P10", why_not, timeout);
}

std::vector<MqttNode*> Operator::members() const { return cluster_.in_use(); }

/// Says why the cluster is not balanced; empty if it is. Inspects the replicas directly instead of
/// relying on gossip.
std::string Operator::imbalance() const {
  std::set<range::StoreId> stores;
  for (MqttNode* node : members()) {
    if (node->disk_health().is_apart())
      return title(*node) + " " + node->disk_health().rollback.describe();
    if (!node->is_ready()) return title(*node) + " is not ready";
    if (node->directory().cluster != members().front()->directory().cluster) {
      return title(*node) + " is of another cluster";
    }
    if (const auto led = node->command(check_leaders); !led)
      return title(*node) + led.error().message;
    if (!node->is_edge()) stores.insert(store_of(node->id()));
  }
  for (const MqttNode* node : members()) {
    for (const auto& [store, range] : node->replicas()) {
      const std::string name =
          title(*node) + ": " + store_name(store) + " range " + std::to_string(range.id.value);
      const bool is_inbox = store == StoreKind::inbox;
      const std::size_t wanted = balancers::voters_wanted(
          {is_inbox ? inbox_voters_ : cluster_.voter_count(), 0, is_inbox ? 3U : 5U},
          stores.size());
      if (node->is_edge() &&
          (is_inbox || balancers::voters_among(range, {store_of(node->id())}) > 0))
        return name + " counts on an edge node";
      if (balancers::membership_of(range).is_changing) return name + " is changing";
      if (balancers::voters_among(range, stores) < wanted) return name + only_has_voters(range);
      if (!is_spread(range, members())) return name + " is not spread over the zones";
      for (const range::Replica& replica : range.replicas) {
        const auto there = cluster_.node(node_of(replica.store)).replicas();
        if (stores.contains(replica.store) &&
            std::ranges::count(there, std::pair(store, range)) > 0)
          continue;
        if (replica.role == range::Replica::Role::kLearner && !stores.contains(replica.store))
          continue;
        return name + " names node " + std::to_string(replica.store.value) + ", which differs";
      }
    }
  }
  return {};
}

}  // namespace skald::sim
