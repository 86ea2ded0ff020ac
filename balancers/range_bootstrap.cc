#include "balancers/range_bootstrap.h"

#include <algorithm>
#include <cstdio>

#include "balancers/guards.h"
#include "kv/timing.h"

namespace skald::balancers {
namespace {

using Action = BootstrapPlan::Action;
using Peer = BootstrapView::Peer;

bool settled(const Introduction& node) { return node.cluster && !node.yields; }

std::string hex(ClusterId cluster) {
  char text[20];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(cluster.value));
  return text;
}

std::string joined(const std::vector<std::string>& words) {
  std::string all;
  for (const std::string& word : words) all += (all.empty() ? "" : ", ") + word;
  return all;
}

const Peer* find(const BootstrapView& view, const std::string& endpoint) {
  const auto at = std::find_if(view.peers.begin(), view.peers.end(),
                               [&](const Peer& peer) { return peer.says.endpoint == endpoint; });
  return at == view.peers.end() ? nullptr : &*at;
}

bool is_recent(const BootstrapView& view, const Peer& peer) {
  return view.now_us - peer.heard_us < timing::kFoundingAnswerUs;
}

/// Returns the peer whose cluster this node should join, or null if no peer has a cluster. Prefers
/// the first seed that has one, and falls back to any peer that we have heard from recently.
const Introduction* cluster_to_join(const BootstrapView& view) {
  for (const std::string& seed : view.self.seeds) {
    const Peer* peer = find(view, seed);
    if (peer != nullptr && settled(peer->says) && is_recent(view, *peer)) return &peer->says;
  }
  for (const Peer& peer : view.peers) {
    if (settled(peer.says) && is_recent(view, peer)) return &peer.says;
  }
  return nullptr;
}

BootstrapPlan wait(std::string for_what) { return {Action::kWait, {}, std::move(for_what), {}}; }

/// Founds a cluster, but only after a delay that gives an existing cluster time to contact this
/// node.
BootstrapPlan found_later(const BootstrapView& view) {
  if (view.now_us - view.started_us >= timing::kWaitForCallUs) return {Action::kFound, {}, {}, {}};
  return wait("no cluster has contacted this node yet; founding one " +
              std::to_string(timing::kWaitForCallUs / 1'000'000) + " s after the start");
}

BootstrapPlan found_with_seeds(const BootstrapView& view) {
  const Introduction& self = view.self;
  auto answers = std::ranges::count(self.seeds, self.endpoint);
  std::vector<std::string> missing;
  BootstrapPlan plan;
  for (const std::string& seed : self.seeds) {
    if (seed == self.endpoint) continue;
    const Peer* peer = find(view, seed);
    if (peer == nullptr || !is_recent(view, *peer)) {
      missing.push_back(seed);
      continue;
    }
    ++answers;
    if (peer->says.seeds != self.seeds) {
      plan.conflicts.push_back("cluster.seed_endpoints differ: " + self.name + " has [" +
                               joined(self.seeds) + "], " + peer->says.name + " has [" +
                               joined(peer->says.seeds) + "]");
    }
  }
  if (!missing.empty() && SKALD_GUARD(Guard::kAllSeedsAnswer)) {
    plan.waits_for = std::to_string(answers) + " of " + std::to_string(self.seeds.size()) +
                     (answers == 1 ? " seeds answers" : " seeds answer") + "; waiting for " +
                     joined(missing);
  } else if (!plan.conflicts.empty()) {
    plan.waits_for = "the seeds have different lists of cluster.seed_endpoints";
  } else if (self.seeds.front() == self.endpoint) {
    plan.action = Action::kFound;
  } else {
    plan.waits_for =
        "all seeds answer; waiting for " + self.seeds.front() + " to found the cluster";
  }
  return plan;
}

/// Without a seed list the nodes cannot agree on a founder, because a domain name does not tell how
/// many nodes there are. So wait for an existing cluster.
BootstrapPlan without_seeds() {
  return wait(
      "waiting for contact with a node of the cluster; for a new cluster, set cluster.bootstrap = "
      "true on one node, or name the first nodes in cluster.seed_endpoints");
}

BootstrapPlan stay(const BootstrapView& view) {
  BootstrapPlan plan{Action::kStay, view.self.cluster, {}, {}};
  for (const Peer& peer : view.peers) {
    if (!settled(peer.says) || peer.says.cluster == view.self.cluster) continue;
    plan.conflicts.push_back(
        "two clusters cannot be merged: " + view.self.name + " is of cluster " +
        hex(view.self.cluster) + ", " + peer.says.name + " (" + peer.says.endpoint +
        ") of cluster " + hex(peer.says.cluster) +
        ". Choices: take it out of cluster.seed_endpoints; or start one "
        "of the two with an empty data directory, to join the other without its data");
  }
  return plan;
}

}  // namespace

BootstrapPlan range_bootstrap(const BootstrapView& view) {
  const Introduction& self = view.self;
  if (settled(self) || (self.cluster && !view.clustered)) return stay(view);
  if (!view.clustered) return {Action::kFound, {}, {}, {}};
  if (const Introduction* there = cluster_to_join(view))
    return {Action::kJoin, there->cluster, {}, {}};
  if (self.is_edge) return wait("this edge node waits for contact with a node of the cluster");
  for (const Peer& peer : view.peers) {
    if (!peer.says.bootstrap || !is_recent(view, peer)) continue;
    if (!self.bootstrap) return wait(peer.says.name + " is to found the cluster");
    BootstrapPlan plan = wait("two nodes have cluster.bootstrap = true");
    plan.conflicts.push_back("cluster.bootstrap = true is for one node: both " + self.name +
                             " and " + peer.says.name + " have it");
    return plan;
  }
  if (self.bootstrap) return found_later(view);
  if (self.seeds.empty()) return without_seeds();
  const bool only_self = self.seeds.size() == 1 && self.seeds.front() == self.endpoint;
  return only_self ? found_later(view) : found_with_seeds(view);
}

}  // namespace skald::balancers
