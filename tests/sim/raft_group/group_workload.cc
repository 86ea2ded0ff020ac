// Simulates the clients and operators of a Raft group, and checks the guarantees that they rely on.
#include <algorithm>

#include "kv/raft/text.h"
#include "tests/sim/raft_group/group_world.h"

namespace skald::sim {
namespace {

constexpr raft::Index kBacklogMax = 200;
constexpr Micros kCalmInterval = kSecond;

}  // namespace

void GroupWorld::schedule_workload() {
  const Micros interval =
      calm_ ? std::max(options_.propose_interval, kCalmInterval) : options_.propose_interval;
  scheduler_.after(random_work_.below(2 * interval + 1), [this] {
    work();
    schedule_workload();
  });
}

void GroupWorld::work() {
  const std::uint64_t draw = random_work_.below(1000);
  if (draw < 700) {
    propose();
  } else if (draw < 980) {
    read();
  } else if (draw < 995) {
    if (!calm_ && options_.has(Fault::kMembership)) change_config();
  } else if (!calm_ && options_.has(Fault::kTransfer)) {
    transfer();
  }
}

/// The leader with the highest term, if several think that they lead.
GroupNode* GroupWorld::leader() {
  GroupNode* best = nullptr;
  for (auto& [machine, node] : nodes_) {
    if (!node.up() || node.paused() || !node.raft().leads()) continue;
    if (best == nullptr || node.raft().term() > best->raft().term()) best = &node;
  }
  return best;
}

/// The leader with the lowest term, which may be deposed without knowing it.
GroupNode* GroupWorld::oldest_leader() {
  GroupNode* oldest = nullptr;
  for (auto& [machine, node] : nodes_) {
    if (!node.up() || node.paused() || !node.raft().leads()) continue;
    if (oldest == nullptr || node.raft().term() < oldest->raft().term()) oldest = &node;
  }
  return oldest;
}

GroupNode* GroupWorld::any_up() {
  GroupNode& node = nodes_.at(static_cast<Machine>(random_work_.between(1, options_.machines)));
  return node.up() && !node.paused() ? &node : nullptr;
}

GroupWorld::Client& GroupWorld::client(GroupNode& node) {
  Client& client = clients_[node.machine()];
  if (client.restarts != node.counters().restarts) {
    client = Client{};
    client.restarts = node.counters().restarts;
  }
  return client;
}

void GroupWorld::propose() {
  GroupNode* const node = random_work_.one_in(5) ? any_up() : leader();
  if (node == nullptr) return;
  // Back-pressure: stop proposing while the backlog of unapplied entries is too long.
  if (node->raft().last_index() > node->state().index + kBacklogMax) return;
  const std::uint64_t burst = random_work_.one_in(10) ? random_work_.between(2, 20) : 1;
  for (std::uint64_t i = 0; i < burst; ++i) {
    std::string command = std::to_string(next_command_++);
    command.resize(std::max(command.size(), random_work_.below(options_.payload_max + 1)), '.');
    const raft::Proposal proposal = node->raft().propose(raft::make_payload(command));
    if (!proposal.ok()) break;
    client(*node).proposals[proposal.index] = proposal.term;
  }
  node->drain();
}

/// Called for each applied entry. If this node proposed the entry, it now counts as acknowledged to
/// the client, and must never be lost.
void GroupWorld::on_applied(GroupNode& node, const raft::Entry& entry) {
  checks_.on_applied(node, entry);
  Client& asked = client(node);
  const auto found = asked.proposals.find(entry.index);
  if (found != asked.proposals.end()) {
    if (found->second == entry.term) {
      ++stats_[Count::kAcked];
      acked_term_ = entry.term;
      floor_ = std::max(floor_, entry.index);
    }
    asked.proposals.erase(found);
  }
  serve_reads(node);
}

void GroupWorld::read() {
  const std::uint64_t whom = random_work_.below(3);
  GroupNode* const node = whom == 0 ? any_up() : whom == 1 ? leader() : oldest_leader();
  if (node == nullptr) return;
  const std::uint64_t context = next_command_++;
  if (node->raft().read(context) != raft::Refusal::kNone) return;
  client(*node).reads.push_back({context, floor_, 0});
  node->drain();
}

/// Checks real-time order: a read sees everything that was confirmed to any client before the read
/// began.
void GroupWorld::on_read(GroupNode& node, const raft::ReadResult& result) {
  std::vector<PendingRead>& reads = client(node).reads;
  const auto found = std::find_if(reads.begin(), reads.end(), [&result](const PendingRead& read) {
    return read.context == result.context;
  });
  if (found == reads.end()) {
    checks_.report("reads answered once", "read " + std::to_string(result.context));
    return;
  }
  if (!result.ok) {
    reads.erase(found);
    return;
  }
  if (result.index < found->floor) {
    checks_.report("linearizable reads", "replica " + std::to_string(node.id().value) +
                                             " reads at " + std::to_string(result.index) +
                                             ", clients knew of " + std::to_string(found->floor));
  }
  found->index = std::max<raft::Index>(result.index, 1);
  serve_reads(node);
}

void GroupWorld::serve_reads(GroupNode& node) {
  Client& asked = client(node);
  const raft::Index applied = node.state().index;
  const auto served = std::erase_if(asked.reads, [applied](const PendingRead& read) {
    return read.index > 0 && read.index <= applied;
  });
  if (served == 0) return;
  stats_[Count::kReads] += served;
  floor_ = std::max(floor_, applied);
}

/// Returns the id of the member of `config` that runs on `machine`, or a new id if there is none.
ReplicaId GroupWorld::id_for(Machine machine, const raft::Config& config) {
  for (ReplicaId member : config.members()) {
    if (GroupNode::machine_of(member) == machine) return member;
  }
  return ReplicaId{++generations_[machine] * 100 + machine};
}

void GroupWorld::change_config() {
  GroupNode* const node = leader();
  if (node == nullptr) return;
  const raft::Config current = node->raft().config();
  raft::ConfigChange change;
  for (Machine machine = 1; machine <= options_.machines; ++machine) {
    const std::uint64_t draw = random_work_.below(10);
    if (draw >= 8) continue;
    (draw >= 6 ? change.learners : change.voters).push_back(id_for(machine, current));
  }
  if (change.voters.empty()) return;
  const raft::Proposal proposal = node->raft().propose_config(change);
  if (proposal.ok()) ++stats_[Fault::kMembership];
  node->drain();
}

void GroupWorld::transfer() {
  GroupNode* const node = leader();
  if (node == nullptr) return;
  const std::vector<ReplicaId> members = node->raft().config().members();
  const ReplicaId target = members[random_work_.below(members.size())];
  if (node->raft().transfer(target) == raft::Refusal::kNone) {
    ++stats_[Fault::kTransfer];
  }
  node->drain();
}

/// Returns true if the replica is a member, or could still become one. Once a committed
/// configuration has removed a replica, it is gone for good, even if lagging replicas still list
/// it.
bool GroupWorld::may_matter(ReplicaId id) {
  if (!id) return false;
  if (checks_.committed_config().is_member(id)) return true;
  if (checks_.was_member(id)) return false;
  for (auto& [machine, node] : nodes_) {
    if (!node.exists() || node.id() == id) continue;
    // An uncommitted configuration in this node's log could still make `id` a member, but only if
    // this node can win an election. It cannot win if its last entry has an older term than the
    // last committed entry.
    const raft::MemoryLog& log = node.durable().log;
    const raft::Term last_term =
        node.up() ? node.raft().log().last_term() : *log.term(log.last_index());
    if (last_term < checks_.committed_term()) continue;
    if (!node.up() || node.raft().config().is_member(id)) return true;
  }
  return false;
}

/// Creates a replica when the first message for it arrives. A destroyed replica is never recreated.
void GroupWorld::on_stranger(GroupNode& node, const raft::Message& message) {
  const std::uint64_t generation = message.to.value / 100;
  if (message.to <= node.id() || generation <= destroyed_[node.machine()]) return;
  if (message.term < checks_.committed_term()) return;  // from a deposed leader
  if (may_matter(node.id())) return;
  if (node.exists()) {
    destroyed_[node.machine()] = node.id().value / 100;
    node.destroy();
  }
  node.create(message.to, raft::Config{});
}

/// Occasionally destroys the node's replica if it has been removed for good. That is the case if it
/// was in an earlier committed configuration, but is not in the latest one.
void GroupWorld::destroy_if_removed(GroupNode& node) {
  if (!random_work_.one_in(50) || !node.up()) return;
  if (!checks_.was_member(node.id()) || may_matter(node.id())) return;
  destroyed_[node.machine()] = node.id().value / 100;
  node.destroy();
}

}  // namespace skald::sim
