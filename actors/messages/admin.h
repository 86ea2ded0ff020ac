// Messages that carry operators' questions and commands to and from the admin actor.
#pragma once

#include <caf/actor_addr.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "balancers/cluster/ready.h"
#include "config/base/cluster_id.h"
#include "mqtt/admin/operations/cluster_status.h"
#include "mqtt/admin/operations/gathering.h"
#include "mqtt/admin/operations/question.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/records/command.h"

namespace skald::actors {

/// Admin -> cluster, store: asks for their view of nodes and ranges. Answered by ClusterInfo and
/// RangesInfo.
struct StatusWanted {
  std::uint64_t round = 0;
};
struct ClusterInfo {
  std::uint64_t round = 0;
  ClusterId cluster;
  std::vector<admin::NodeInfo> nodes;  // NodeInfo::epoch is left for the admin actor to fill in
  std::vector<std::string> balancers_off;
  std::vector<admin::SettingInfo> balancer_settings{};
  std::map<RangeId, cluster::RangeState> ranges{};
};
struct RangesInfo {
  std::uint64_t round = 0;
  std::vector<admin::RangeInfo> ranges;
  std::vector<LivenessEpoch> epochs;  // the nodes' epochs, as recorded in the dist range
};

/// Admin -> cluster, store, first loop: a command of an operator. Answered by Commanded.
struct OperatorCommand {
  std::uint64_t requester = 0;
  admin::Question command;
};

/// To the admin actor: the result of an operator's command, from the actor or thread that carried
/// it out.
struct Commanded {
  std::uint64_t requester = 0;
  admin::Answer answer;
};

/// Admin, cluster or first loop -> dist store: commit an operator's changes to the records. Once
/// they are in effect on all nodes, the store sends the answer `done` to `admin`. On failure it
/// sends a refusal.
struct RecordsWanted {
  records::Changes changes;
  caf::actor_addr admin;
  Commanded done;
  std::function<void(const Status&)> then{};  // in place of both, for a thread that is no actor
};

/// Admin -> loop actors, stores, itself: asks for a part of the answer to an operator's question.
/// Answered by PartInfo.
struct PartWanted {
  std::uint64_t question = 0;  // the question's number
  std::size_t actor = 0;       // index of the asked actor in admin::Gatherings
  std::shared_ptr<const admin::Question> what;
  std::string resume;  // where to continue: Part::resume of the previous answer
  /// Set if the command changes a subscription of an offline session. The inbox store then forwards
  /// the request to the first loop actor, which answers instead.
  std::optional<broker::AwaySession> away{};
};
struct PartInfo {
  std::uint64_t question = 0;
  std::size_t actor = 0;
  admin::Part part;
};

/// Console gateway or scheduled backups -> admin: an encoded question. The admin actor passes the
/// encoded answer to `answer`, which may be called on any thread.
struct ConsoleAsked {
  std::string question;
  std::function<void(std::string)> answer;
  const char* by = "";  // for the audit log
};

/// Monitor -> admin: a question that came by HTTP. Answered by ApiAnswered.
struct ApiAsked {
  std::uint64_t number = 0;
  admin::Question question;
  std::string by;      // the token's name and the peer's address, for the log
  std::string tenant;  // the tenant to which the token is confined, if any
};
struct ApiAnswered {
  std::uint64_t number = 0;
  admin::Answer answer;
};

/// Console gateway -> admin: the result of opening the console's port.
struct ConsoleOpened {
  admin::Answer answer;
};

}  // namespace skald::actors
