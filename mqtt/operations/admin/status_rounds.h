// Answers `status`. In each round it asks the cluster actor and each store, and reports any that do
// not reply within 2 s. Requests that arrive together share a round.
//
// Owned by the Dispatcher.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "mqtt/operations/admin/host.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/ready.h"

namespace skald::admin {

class StatusRounds {
 public:
  /// All three must outlive this object.
  StatusRounds(const Node& node, const Host& host, Ready& ready)
      : node_(node), host_(host), ready_(ready) {}

  void ask(Reply reply);
  void take(ClusterInfo info);
  void take(RangesInfo info);
  void tick();

 private:
  void begin();
  void complete();
  void add_own_node(const host::DiskHealth& disk);
  void add_epochs();
  void add_denials();
  std::vector<std::string> waits(std::uint64_t connections) const;

  const Node& node_;
  const Host& host_;
  Ready& ready_;
  const std::uint64_t started_us_ = node_.monotonic_us();
  std::uint64_t round_ = 0;
  std::uint64_t round_us_ = 0;  // when it began
  std::size_t awaited_ = 0;     // answers that it still lacks
  std::vector<Reply> asking_;   // those that get its answer
  // Those that arrived during the round. They wait for the next one, because this one may not show
  // the effect of a command that they have just run.
  std::vector<Reply> waiting_;
  ClusterStatus status_;
  std::map<RangeId, RangeInfo> range_states_;  // ClusterInfo::ranges
  std::vector<LivenessEpoch> epochs_;
};

}  // namespace skald::admin
