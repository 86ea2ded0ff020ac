// Messages that carry operators' questions and commands to and from the admin actor.
#pragma once

#include <caf/actor_addr.hpp>
#include <cstdint>
#include <functional>
#include <string>

#include "mqtt/access/records/command.h"
#include "mqtt/operations/admin/messages.h"

namespace skald::actors {

using admin::ClusterInfo;
using admin::Commanded;
using admin::OperatorCommand;
using admin::PartInfo;
using admin::PartWanted;
using admin::RangesInfo;
using admin::StatusWanted;

/// Admin, cluster or first loop -> dist store: commit an operator's changes to the records. Once
/// they are in effect on all nodes, the store sends the answer `done` to `admin`. On failure it
/// sends a refusal.
struct RecordsWanted {
  records::Changes changes;
  caf::actor_addr admin;
  Commanded done;
  std::function<void(const Status&)> then{};  // in place of both, for a thread that is no actor
};

/// Console gateway, set-up or scheduled backups -> admin: an encoded question. The admin actor
/// passes the encoded answer to `answer`, which may be called on any thread.
struct ConsoleAsked {
  std::string question;
  std::function<void(std::string)> answer;
  admin::Origin origin{};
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
