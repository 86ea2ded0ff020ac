#include "tools/skald/scrub.h"

#include <algorithm>
#include <map>

#include "config/base/hex.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/views.h"
#include "tools/skald/progress_bar.h"

namespace skald::tools {
namespace {

struct NodeScrubbed {
  std::string node;
  std::string result;  ///< "sound", "damaged" or "silent"; empty until it is known
  std::string damage{};
  SKALD_RECORD(node, result, damage)
};

struct Scrubbed {
  std::vector<NodeScrubbed> nodes;
  std::uint64_t ranges = 0;    ///< those with several copies
  std::uint64_t compared = 0;  ///< those of which all copies were compared
  std::vector<std::string> differing;
  SKALD_RECORD(nodes, ranges, compared, differing)
};

/// Returns the percent that the node has still to do. A damaged one soon goes, so a result stays.
std::uint64_t follow_scrub(const admin::ClusterStatus& status, NodeId id, std::uint64_t since_ms,
                           NodeScrubbed& own) {
  if (own.result == "sound" || own.result == "damaged") return 0;
  const auto node = std::ranges::find(status.nodes, id, &admin::NodeInfo::id);
  const bool answers = node != status.nodes.end() && node->scrubs;
  own.damage = answers ? node->damage : "";
  own.result = !answers                        ? "silent"
               : !own.damage.empty()           ? "damaged"
               : node->scrubbed_ms >= since_ms ? "sound"
                                               : "";
  if (own.result.empty() && !node->epoch && status.cluster) own.result = "silent";
  return own.result.empty() ? 100 - std::min<std::uint64_t>(node->scrub_percent, 95) : 0;
}

int report_scrub(const Invocation& call, const admin::ClusterStatus& status, Scrubbed all) {
  for (const admin::RangeInfo& range : status.ranges) {
    const std::size_t copies = range.voters.size() + range.learners.size();
    all.ranges += copies > 1;
    all.compared += copies > 1 && range.compared >= copies;
    if (range.differs) all.differing.push_back(range.store + " " + hex_id(range.id.value));
  }
  std::string text;
  for (const NodeScrubbed& one : all.nodes)
    text += one.node + ": " + one.result +
            (one.damage.empty() ? "" : ": " + config::escaped(one.damage)) + "\n";
  if (all.ranges > 0 &&
      std::ranges::count(all.nodes, "sound", &NodeScrubbed::result) == std::ssize(all.nodes))
    text += "ranges whose copies were all compared: " + std::to_string(all.compared) + " of " +
            std::to_string(all.ranges) + "\n";
  for (const std::string& range : all.differing) text += range + ": the copies differ\n";
  print(call.json ? admin::json_of(all) : text);
  const auto count = [&all](const char* result) {
    return std::ranges::count(all.nodes, result, &NodeScrubbed::result);
  };
  if (count("sound") == std::ssize(all.nodes) && all.differing.empty()) return 0;
  if (count("damaged") == 0) return call.fail("`skald ctl problems` tells what to do");
  return call.fail(
      all.nodes.size() == 1
          ? "stop the node, and run `skald salvage DIR FILE`"
          : "a damaged node rebuilds itself; `skald ctl problems` tells if it has to wait");
}

}  // namespace

int scrub_and_wait(const Invocation& call) {
  const auto begun = fetch(call.ask, admin::Scrub{});
  if (!begun) return call.fail(begun.error().message);
  Scrubbed all;
  std::vector<NodeId> ids;
  for (const admin::NodeInfo& node : call.status.nodes) {
    const bool is_replaced = std::ranges::any_of(call.status.nodes, [&node](const auto& other) {
      return other.scrubs && other.address == node.address;
    });
    if (!node.scrubs && (node.leaves || is_replaced)) continue;
    ids.push_back(node.id);
    all.nodes.push_back({admin::name_of(call.status, node.id), {}});
  }
  ProgressBar bar;
  admin::ClusterStatus status = call.status;
  for (std::uint64_t left = 1; left > 0;) {
    call.timer.sleep(500);
    auto now = fetch(call.ask, admin::ShowStatus{});
    // The asked node itself may be the one that is rebuilt.
    if (!now && std::ranges::count(all.nodes, "damaged", &NodeScrubbed::result) == 0)
      return call.fail(now.error().message);
    now && now->self == status.self ? void(status = std::move(*now)) : status.nodes.clear();
    left = 0;
    for (std::size_t i = 0; i < ids.size(); ++i)
      left += follow_scrub(status, ids[i], begun->since_ms, all.nodes[i]);
    bar.show(left, 100 * ids.size(), std::to_string((100 * ids.size() - left) / ids.size()) + " %");
  }
  bar.end();
  // The report refers to the list of problems, which follows within two looks of the monitor.
  if (std::ranges::count(all.nodes, "damaged", &NodeScrubbed::result) > 0) call.timer.sleep(2000);
  return report_scrub(call, status, std::move(all));
}

}  // namespace skald::tools
