#include "mqtt/operations/admin/status_rounds.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "config/base/release.h"
#include "mqtt/access/auth/explain.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/problems.h"
#include "mqtt/operations/admin/operations/recovery.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/operations/admin/room_answers.h"

namespace skald::admin {

void StatusRounds::ask(Reply reply) {
  waiting_.push_back(std::move(reply));
  if (asking_.empty()) begin();
}

void StatusRounds::begin() {
  asking_ = std::exchange(waiting_, {});
  ++round_;
  round_us_ = node_.monotonic_us();
  status_ = {};
  epochs_.clear();
  if (!node_.state().has_stores()) return complete();  // there is nobody to ask yet
  if (node_.has_cluster()) ready_.statuses.push_back({{Executor::cluster}, {round_}});
  for (const StoreKind kind : kStoreKinds)
    ready_.statuses.push_back({Executor::of(kind), {round_}});
  awaited_ = std::size(kStoreKinds) + node_.has_cluster();
}

void StatusRounds::take(ClusterInfo info) {
  if (info.round != round_) return;
  status_.cluster = info.cluster;
  status_.nodes = std::move(info.nodes);
  status_.balancers_off = std::move(info.balancers_off);
  status_.balancer_settings = std::move(info.balancer_settings);
  range_states_ = std::move(info.ranges);
  if (--awaited_ == 0) complete();
}

void StatusRounds::take(RangesInfo info) {
  if (info.round != round_) return;
  std::ranges::move(info.ranges, std::back_inserter(status_.ranges));
  std::ranges::move(info.epochs, std::back_inserter(epochs_));
  if (--awaited_ == 0) complete();
}

void StatusRounds::tick() {
  constexpr std::uint64_t kTimeoutUs = 2'000'000;
  if (awaited_ > 0 && node_.monotonic_us() - round_us_ > kTimeoutUs) complete();
}

void StatusRounds::complete() {
  const ProcessStatus process = host_.status();
  status_.self = node_.id();
  status_.version = kRelease.version;
  status_.level = node_.level();
  status_.supported_level = kRelease.level;
  status_.uptime_s = (node_.monotonic_us() - started_us_) / 1'000'000;
  status_.reload_error = process.reload_error;
  add_denials();
  if (node_.state().has_loops()) status_.role_warnings = auth::role_warnings(*node_.users());
  status_.expired = process.expiries.expired;
  status_.expiring = process.expiries.expiring;
  if (status_.nodes.empty()) add_own_node(process.disk);
  add_epochs();
  for (RangeInfo& range : status_.ranges) {
    const auto told = range_states_.find(range.id);
    if (told == range_states_.end()) continue;  // as on a node without a cluster
    const RangeInfo& state = told->second;
    range.stored_bytes = state.stored_bytes;
    range.operations_per_s = state.operations_per_s;
    range.incoming = state.incoming;
    range.outgoing = state.outgoing;
    range.compared = state.compared;
    range.differs = state.differs;
  }
  drop_lost_leaders(status_);
  sort_rows(status_.ranges, &RangeInfo::store);
  status_.may_fail = static_cast<std::uint64_t>(std::max<std::int64_t>(0, process.margin));
  add_problems(host_.problems(), status_);
  status_.waits = waits(process.connections);
  status_.room = list_bottlenecks(node_);
  status_.bridge_troubles = process.bridge_troubles;
  awaited_ = 0;
  ++round_;  // so that late answers are ignored
  for (const Reply& reply : asking_) reply(status_);
  asking_.clear();
  if (!waiting_.empty()) begin();
}

void StatusRounds::add_denials() {
  const auto history = node_.history();
  if (!history) return;
  const NodeStats& now = history->back();
  NodeStats before;
  for (const NodeStats& one : *history) {
    if (one.uptime_s + kDenialsShownS <= now.uptime_s) before = one;
  }
  status_.denied_publishes = now.denied_publishes - before.denied_publishes;
  status_.denied_subscriptions = now.denied_subscriptions - before.denied_subscriptions;
}

void StatusRounds::add_own_node(const host::DiskHealth& disk) {
  const config::NodeOptions& options = node_.options().node;
  status_.nodes.push_back({status_.self, options.name, {}, true, 0, {}});
  NodeInfo& own = status_.nodes.back();
  own.zone = options.zone;
  own.scrubs = !options.data_dir.empty();
  own.scrubbed_ms = disk.verified_ms;
  own.scrub_percent = disk.percent;
  own.damage = disk.damage;
}

/// Records in status_ when each node began to serve (its liveness epoch). Also adds any voters and
/// learners that are missing from the list of nodes.
void StatusRounds::add_epochs() {
  auto& nodes = status_.nodes;
  const auto find = [&nodes](NodeId node) -> NodeInfo& {
    NodeInfo fresh;
    fresh.id = node;
    const auto found = std::ranges::find(nodes, node, &NodeInfo::id);
    return found != nodes.end() ? *found : nodes.emplace_back(fresh);
  };
  for (const RangeInfo& range : status_.ranges) {
    for (const NodeId node : range.voters) find(node);
    for (const NodeId node : range.learners) find(node);
  }
  for (const LivenessEpoch& epoch : epochs_) {
    EpochNumber& number = find(epoch.node).epoch;
    number = std::max(number, epoch.number);
  }
  if (node_.state().has_loops()) find(status_.self).epoch = node_.epoch().number;
  const records::TableRef notes = node_.records();
  status_.rewrites = records::noted(*notes, records::rewrite_key());
  for (NodeInfo& one : status_.nodes) {
    one.rewritten = records::noted(*notes, records::rewritten_key(one.id));
    one.epoch.value = node_.wall_time().of(one.epoch.value);
    one.scrubbed_ms = node_.wall_time().of(one.scrubbed_ms);
  }
  sort_rows(nodes, [](const NodeInfo& node) {
    return std::pair(node.name.empty(), std::pair(node.name, node.id));
  });
}

/// The reasons why this node does not serve clients, worded for operators.
std::vector<std::string> StatusRounds::waits(std::uint64_t connections) const {
  std::vector<std::string> what;
  if (awaited_ > 0) {
    what.emplace_back("a store does not answer");
  }
  if (!node_.state().has_loops()) {
    const std::string why = node_.waits_for();
    what.push_back(why.empty() ? "starting" : why);
  } else if (!node_.has_lease()) {
    what.emplace_back("this node does not reach the leaders of the dist and retain ranges");
  }
  if (node_.state().is_drained()) {
    const std::string why = node_.state().why_drained();
    what.push_back(why + "; connections that are left: " + std::to_string(connections));
  }
  const auto leaderless = std::ranges::count(status_.ranges, NodeId{}, &RangeInfo::leader);
  if (leaderless > 0) {
    what.push_back(
        "ranges without a leader: " + std::to_string(leaderless) +
        (ranges_without_quorum(status_).empty()
             ? " (`ranges` names them)"
             : " (`ranges` names them; if most of their nodes are lost for good, see `recover`)"));
  }
  if (node_.state().cannot_commit) what.emplace_back("the disk refuses writes");
  return what;
}

}  // namespace skald::admin
