#include "tools/skald/remove.h"

#include <algorithm>
#include <cstdio>
#include <string>

#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/admin/operations/views.h"
#include "tools/skald/progress_bar.h"

namespace skald::tools {
namespace {

struct Remainder {
  std::size_t replicas = 0;
  std::uint64_t bytes = 0;
  std::string obstacle{};
};

Remainder remainder_of(const admin::ClusterStatus& status, NodeId node) {
  Remainder left;
  for (const admin::RangeInfo& range : status.ranges) {
    if (std::ranges::count(range.voters, node) + std::ranges::count(range.learners, node) == 0 &&
        !range.changing)
      continue;
    ++left.replicas;
    left.bytes += range.stored_bytes;
    if (!range.leader) left.obstacle = "; a range has no leader";
    if (std::ranges::count(status.balancers_off, range.store + ".replica_cnt") > 0)
      left.obstacle = "; " + range.store + ".replica_cnt is switched off";
  }
  for (const admin::BottleneckInfo& one : status.room) {
    if (left.replicas > 0 && (one.free_bytes == 0 || !one.full_tenants.empty()))
      left.obstacle = "; a node is short of room (see `usage`)";
  }
  return left;
}

}  // namespace

int remove_and_wait(const Invocation& call, NodeId node) {
  const bool has_begun = std::ranges::find(call.status.nodes, node, &admin::NodeInfo::id)->leaves;
  if (!has_begun || node == call.status.self) {
    if (const int code = call.show(admin::RemoveNode{node}); code != 0) return code;
  }
  const std::string name = admin::name_of(call.status, node);
  ProgressBar bar;
  std::size_t replicas = 1;
  for (;; call.timer.sleep(200)) {
    const auto status = fetch(call.ask, admin::ShowStatus{});
    if (!status)
      return call.fail(status.error().message + "\nKeep " + name +
                       " running, and repeat the command.");
    // A store that does not answer lists no ranges.
    const auto answers = [&](const char* store) {
      return std::ranges::count(status->ranges, store, &admin::RangeInfo::store) > 0;
    };
    if (!answers("dist") || !answers("inbox") || !answers("retain")) continue;
    const Remainder left = remainder_of(*status, node);
    replicas = std::max(replicas, left.replicas);
    bar.show(left.replicas, replicas,
             "replicas left: " + std::to_string(left.replicas) + ", " + size_text(left.bytes) +
                 left.obstacle);
    if (left.replicas == 0) break;
  }
  bar.end();
  if (!call.json) std::printf("%s may be switched off\n", name.c_str());
  return 0;
}

}  // namespace skald::tools
