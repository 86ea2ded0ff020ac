#include "tests/sim/nodes/changes.h"

#include <algorithm>
#include <string>

#include "balancers/cluster/cluster.h"

namespace skald::sim {
namespace {

constexpr std::size_t kMembersMax = 6;

void restart(Operator& by, MqttNode& node, Random& random) {
  const bool drains = random.one_in(2);
  if (drains) {
    by.drain(node, random.between(0, 50));
    by.pass(random.below(3 * kSecond));
  }
  by.stop(node);
  by.pass(random.below(2 * kSecond));
  by.start(node);
  if (!drains) return;
  by.await("drain", [&] { return node.serves() ? "" : "the drained node does not serve"; });
  by.drain(node, std::nullopt);
}

/// Replaces a lost node. A node that dies silently seems alive for another second. With the
/// replacement, a cluster of four may then appear to have five nodes, and its ranges grow to five
/// voters. To undo that, the dead node is also removed explicitly.
void replace(Operator& by, MqttNode& lost, bool same_address) {
  const bool may_keep_a_seat = !same_address && by.members().size() == 4;
  by.replace(lost, same_address);
  if (may_keep_a_seat) by.remove(lost);
}

void roll_back(Operator& by, MqttNode& node) {
  by.stop(node);
  const auto put_back = node.copy_disk();
  const std::uint64_t count = node.directory().counters.count;
  by.start(node);
  const auto has_seen_newer = [&](const MqttNode* other) {
    const auto& seen = other->directory().counters.seen;
    return other == &node || (seen.contains(node.id()) && seen.at(node.id()).count > count);
  };
  by.await("outdated", [&] {
    return std::ranges::all_of(by.members(), has_seen_newer) ? "" : "a start was not counted";
  });
  by.kill(node);
  put_back();
  by.start(node);
  by.await("outdated", [&] {
    if (node.serves()) by.fail({"outdated", "a node serves on an old copy of its directory"});
    return node.directory().is_outdated() ? "" : "a node runs on an old copy of its directory";
  });
  // It waits for a person if the cluster needs it, or if it has been rebuilt before.
  for (int i = 0; i < 20 && !node.is_retired; ++i) by.pass(kSecond);
  if (!node.is_retired) replace(by, node, true);
}

void remove(Operator& by, MqttNode& node, bool is_down) {
  if (is_down) by.kill(node);
  by.remove(node);
  by.await("removal", [&] { return node.serves() ? "a removed node goes on serving" : ""; });
  node.is_retired = true;
  by.await_balance();
  // Wait until the other nodes have stored the removal. Before that, the removed node could restart
  // and serve until its ranges have moved.
  const auto knows = [&node](MqttNode* other) {
    return std::ranges::count(other->directory().removed, node.id(), &landscape::KnownNode::node) >
           0;
  };
  by.await("removal",
           [&] { return std::ranges::all_of(by.members(), knows) ? "" : "it does not spread"; });
  by.start(node);
  by.pass(3 * kSecond);
  if (node.serves()) by.fail({"removal", "a removed node serves again"});
  by.kill(node);
}

void install(Operator& by, MqttNode& node, std::uint32_t level) {
  if (node.supported_level == level) return;
  by.install(node, level);
  for (const MqttNode* member : by.members()) by.await_ready(*member);
}

/// Switches random nodes between the current and the next release. `older` keeps its release, so
/// raising the format level must fail.
void mix_releases(Operator& by, const MqttNode& older, Random& random) {
  for (int i = 0; i < 4; ++i) {
    MqttNode& node = by.any_member();
    if (&node != &older) install(by, node, by.level() + (random.one_in(3) ? 0 : 1));
    if (node.serves() && node.raise_level(by.level() + 1)) {
      by.fail({"levels", "the level is raised although a node has the older release"});
    }
  }
}

/// Raises the format level. While the ranges adopt it, `node` splits a range and may crash.
void raise_level(Operator& by, MqttNode& node, Random& random) {
  by.raise_level(by.level() + 1);
  by.pass(random.below(100 * kMillisecond));
  node.split_inbox(random.next(), RangeId{2000});
  by.pass(random.below(100 * kMillisecond));
  if (random.one_in(2)) by.crash(node);
  by.await_level(by.level());
}

void grow(Operator& by, Random& random) {
  for (const std::size_t nodes = random.between(6, 9); by.members().size() < nodes;) by.add();
  for (const MqttNode* member : by.members()) by.await_ready(*member);
  by.pass(random.below(15 * kSecond));
  by.crash(by.any_member());
  if (random.one_in(2)) by.await_even();
}

/// Like `skald ctl remove`, ends each node as soon as another knows that no range names it.
void shrink(Operator& by, Random& random) {
  for (const std::size_t nodes = random.between(3, 5); by.members().size() > nodes;) {
    MqttNode& node = by.any_member();
    by.remove(node);
    node.is_retired = true;
    const auto ask = [&node](cluster::Cluster& cluster) {
      return std::string(cluster.landscapes().may_have_replicas(node.id()) ? "it has replicas"
                                                                           : "");
    };
    by.await("removal", [&] {
      MqttNode& asked = by.any_member();
      return asked.serves() ? *asked.command(ask) : "no node serves";
    });
    by.kill(node);
  }
}

void lose_edges(Operator& by, Random& random) {
  std::vector<MqttNode*> edges(random.between(1, 4));
  for (MqttNode*& edge : edges) edge = &by.add(config::NodeRole::edge);
  for (const MqttNode* edge : edges) by.await_ready(*edge);
  by.pass(random.below(3 * kSecond));
  for (MqttNode* edge : edges) {
    by.kill(*edge);
    edge->is_retired = true;
  }
}

/// Beside a second damaged node, the first keeps its log: two lost logs of three need an operator.
void rot(Operator& by, MqttNode& node, bool has_second, Random& random) {
  by.await_balance();
  by.pass(random.below(2 * kSecond));
  const bool is_down = random.one_in(2);
  node.rot(static_cast<Rot>(random.below(kRots - (has_second ? 1 : 0))),
           kStoreKinds[random.below(std::size(kStoreKinds))]);
  if (is_down) by.crash(node);
  if (has_second) by.any_member().rot(Rot::kUnreadBit);
  by.pass(random.below(4 * kSecond));
  by.await_healing();
}

}  // namespace

const char* name_of(Change change) {
  static constexpr const char* kNames[] = {"join",          "restart",     "move",   "empty-disk",
                                           "other-machine", "old-disk",    "remove", "mix-releases",
                                           "upgrade",       "raise-level", "grow",   "shrink",
                                           "edges",         "voters",      "rot",    "rot-twice"};
  return kNames[static_cast<std::size_t>(change)];
}

void make(Change change, Operator& by, Random& random) {
  const std::size_t members = by.members().size();
  const bool is_drawn = static_cast<std::size_t>(change) < kChanges;
  if (is_drawn && members < (change == Change::kRemove ? 4 : 3)) change = Change::kJoin;
  if (members >= kMembersMax && change == Change::kJoin) change = Change::kRemove;
  MqttNode& node = by.any_member();
  switch (change) {
    case Change::kJoin:
      by.add();
      break;
    case Change::kRestart:
      restart(by, node, random);
      break;
    case Change::kMove:
      by.stop(node);
      node.address = "other-" + node.address;
      by.start(node);
      break;
    case Change::kEmptyDisk:
      replace(by, node, true);
      break;
    case Change::kOtherMachine:
      replace(by, node, false);
      break;
    case Change::kOldDisk:
      roll_back(by, node);
      break;
    case Change::kRemove:
      remove(by, node, random.one_in(2));
      break;
    case Change::kMixReleases:
      mix_releases(by, node, random);
      break;
    case Change::kUpgrade:
      for (MqttNode* member : by.members()) install(by, *member, by.level() + 1);
      break;
    case Change::kRaiseLevel:
      raise_level(by, node, random);
      break;
    case Change::kGrow:
      grow(by, random);
      break;
    case Change::kShrink:
      shrink(by, random);
      break;
    case Change::kEdges:
      lose_edges(by, random);
      break;
    case Change::kRot:
    case Change::kRotTwice:
      rot(by, node, change == Change::kRotTwice, random);
      break;
    case Change::kVoters:
      by.set_voters(random.one_in(2) ? 1 : 5);
      by.pass(random.below(5 * kSecond));
      by.set_voters(3);
      by.await_balance();
      break;
  }
  for (const MqttNode* member : by.members()) by.await_ready(*member);
}

}  // namespace skald::sim
