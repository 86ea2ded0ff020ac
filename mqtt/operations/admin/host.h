// What operations need of the control loop and of the process, beyond admin::Node.
//
// Only the control loop calls it, and no call blocks.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "kv/host/disk_health.h"
#include "mqtt/node/expiry.h"
#include "mqtt/operations/admin/operations/question.h"
#include "mqtt/operations/problems/watch.h"
#include "mqtt/protocol/client/stream.h"
#include "mqtt/state/journal/buffer.h"

namespace skald::admin {

/// The part of `status` that the process knows.
struct ProcessStatus {
  host::DiskHealth disk{};
  std::uint64_t connections = 0;
  std::int64_t margin = 0;  ///< further nodes that may fail
  std::string reload_error{};
  node::ExpiryWarnings expiries{};
  std::vector<std::string> bridge_troubles{};
};

class Host {
 public:
  virtual problem::Watch& problems() const = 0;
  virtual journal::Buffer& journal() = 0;
  virtual client::Streams& streams() = 0;
  virtual ProcessStatus status() const = 0;
  /// The core nodes of the cluster, also those that are down.
  virtual std::set<NodeId> members() const = 0;
  /// The revision of the records whose definitions this node obeys.
  virtual std::uint64_t revision_in_force() const = 0;
  /// The part of an answer that is about threads, sockets, files or the log.
  virtual Answer part_of_process(const Question& question) = 0;
  /// See host::DiskHealth::ask_now().
  virtual std::uint64_t begin_scrub() = 0;
  /// For a node without a cluster: answer_to_level() of cluster::judge_level().
  virtual Answer judge_level(std::uint64_t wanted) const = 0;

 protected:
  ~Host() = default;
};

}  // namespace skald::admin
