// Simulates one Raft group with its machines, network and disks. It runs a workload, injects
// faults, and checks invariants.
//
// The seed determines the whole run. In the first phase faults are injected, and only safety is
// checked. Then all faults end, and the group must recover: one leader, no joint configuration, all
// replicas caught up, new proposals committed and reads answered.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/raft_group/group_checks.h"
#include "tests/sim/raft_group/group_node.h"
#include "tests/sim/raft_group/group_options.h"

namespace skald::sim {

class GroupWorld final : private GroupObserver {
 public:
  GroupWorld(const GroupOptions& options, bool loud);
  Outcome run();
  /// Kills the leader of a healthy group, and returns the time until a proposal is acknowledged
  /// again.
  Micros failover();

 private:
  struct PendingRead {
    std::uint64_t context;
    raft::Index floor;  ///< the newest index that any client knew when the read began
    raft::Index index;  ///< the read index that Raft returned; 0 while there is no answer
  };
  struct Client {
    std::uint64_t restarts = 0;  ///< the node's restart count at the time of these requests
    std::map<raft::Index, raft::Term> proposals;
    std::vector<PendingRead> reads;
  };

  // GroupObserver
  void on_ready(GroupNode& node, const raft::Ready& ready) override;
  void on_applied(GroupNode& node, const raft::Entry& entry) override;
  void on_read(GroupNode& node, const raft::ReadResult& read) override;
  void on_delivered(GroupNode& node, const raft::Message& message) override;
  void on_tick(GroupNode& node) override;
  void on_stranger(GroupNode& node, const raft::Message& message) override;
  void on_arrival(Machine to, const raft::Message& message, const GroupState& snapshot) override;

  // group_workload.cc
  void schedule_workload();
  void work();
  void propose();
  void read();
  void change_config();
  void transfer();
  ReplicaId id_for(Machine machine, const raft::Config& config);
  GroupNode* leader();
  GroupNode* oldest_leader();
  GroupNode* any_up();
  Client& client(GroupNode& node);
  void serve_reads(GroupNode& node);
  void destroy_if_removed(GroupNode& node);
  bool may_matter(ReplicaId id);

  // group_nemesis.cc
  void schedule_fault();
  void inject(Fault fault, Random strike);
  void crash_some(Random& strike);
  void crash_and_restart(Machine machine, Micros delay);
  Machine any_machine(Random& random) const {
    return static_cast<Machine>(random.between(1, options_.machines));
  }

  bool run_until(Micros end);
  void calm();
  bool at_rest();
  std::string unrest();
  Outcome outcome();

  const GroupOptions options_;
  Scheduler scheduler_;
  Trace trace_;
  Random random_;
  Random random_faults_;
  Random random_work_;
  Network network_;
  std::map<Machine, GroupNode> nodes_;
  GroupChecks checks_;
  bool calm_ = false;

  std::map<Machine, Client> clients_;
  /// The generation of the newest replica id issued for each machine. A replica id is its
  /// generation times 100, plus the machine's number.
  std::map<Machine, std::uint64_t> generations_;
  /// The generation of the last replica destroyed on each machine.
  std::map<Machine, std::uint64_t> destroyed_;
  raft::Index floor_ = 0;      ///< the highest log index confirmed to any client
  raft::Term acked_term_ = 0;  ///< term of the last acked proposal
  std::uint64_t next_command_ = 1;
  std::uint64_t acked_when_calm_ = 0;
  std::uint64_t reads_when_calm_ = 0;
  std::uint64_t next_strike_ = 0;
  Stats stats_;
};

}  // namespace skald::sim
