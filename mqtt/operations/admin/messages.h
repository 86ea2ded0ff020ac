// The messages between the admin actor and the actors that answer operators. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/base/cluster_id.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::admin {

/// Where a request comes from.
struct Origin {
  enum Way : std::uint8_t { socket, http, own_thread };

  Way way = socket;
  std::string by{};      ///< for the audit log
  std::string tenant{};  ///< to which the token is confined, if any
};

/// Admin -> cluster, store: asks for their view of nodes and ranges. Answered by ClusterInfo and
/// RangesInfo.
struct StatusWanted {
  std::uint64_t round = 0;
};
struct ClusterInfo {
  std::uint64_t round = 0;
  ClusterId cluster;
  std::vector<NodeInfo> nodes;  // NodeInfo::epoch is left for the admin actor to fill in
  std::vector<std::string> balancers_off;
  std::vector<SettingInfo> balancer_settings{};
  /// Only the fields from `stored_bytes` on are set.
  std::map<RangeId, RangeInfo> ranges{};
};
struct RangesInfo {
  std::uint64_t round = 0;
  std::vector<RangeInfo> ranges;
  std::vector<LivenessEpoch> epochs;  // the nodes' epochs, as recorded in the dist range
};

/// Admin -> cluster, store, first loop: a command of an operator. Answered by Commanded.
struct OperatorCommand {
  std::uint64_t requester = 0;
  Question command;
};

/// To the admin actor: the result of an operator's command, from the actor or thread that carried
/// it out.
struct Commanded {
  std::uint64_t requester = 0;
  Answer answer;
};

/// Admin -> loop actors, stores: asks for a part of the answer to an operator's question.
/// Answered by PartInfo.
struct PartWanted {
  std::uint64_t question = 0;  // the question's number
  std::size_t actor = 0;       // index of the asked actor in Gatherings
  std::shared_ptr<const Question> what;
  std::string resume;  // where to continue: Part::resume of the previous answer
  /// Set if the command changes a subscription of an offline session. The inbox store then forwards
  /// the request to the first loop actor, which answers instead.
  std::optional<broker::AwaySession> away{};
};
struct PartInfo {
  std::uint64_t question = 0;
  std::size_t actor = 0;
  Part part;
};

}  // namespace skald::admin
