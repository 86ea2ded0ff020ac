#include "mqtt/state/dist/state_machine.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "config/base/assert.h"
#include "config/base/coding.h"
#include "config/base/release.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/queue/names.h"

namespace skald::dist {
namespace {

bool is_valid_name(std::string_view name) { return !name.empty() && name.size() <= kMaxNameBytes; }

bool is_valid(const InboxReceiver& inbox) {
  return is_valid_name(inbox.inbox) && (!inbox.user || inbox.user->size() <= kMaxNameBytes);
}

bool is_valid(const LivenessEpoch& epoch) { return epoch.node && epoch.number; }

bool is_valid(const GroupReceiver& group) {
  if (!is_valid_name(group.group)) return false;
  if (group.group.find_first_of("/+#") != std::string::npos) return false;
  return is_valid(group.member.epoch);
}

bool is_valid(const QueueReceiver& queue) {
  return queue::is_valid_id(queue.queue) || stream::is_valid_id(queue.queue);
}

bool is_valid(const NodeReceiver& node) { return is_valid(node.epoch); }

/// A stream's route is added when all its partitions have answered, which can take any time.
std::uint64_t tombstone_end(const range::ApplyContext& context, const Route& route) {
  if (!allows(context.level, Feature::tombstone_expiry)) return 0;
  const auto* queue = std::get_if<QueueReceiver>(&route.receiver);
  if (queue != nullptr && queue->is_stream()) return UINT64_MAX;
  return context.stamp_us / 1000 + mqtt::Tombstones::kKeepMs;
}

bool is_valid(const Route& route) {
  return route.tenant.size() <= kMaxTenantBytes &&
         topic::check_plain_filter(route.filter) == topic::Refusal::none &&
         std::visit([](const auto& receiver) { return is_valid(receiver); }, route.receiver);
}

/// Returns the receiver's incarnation. Node routes return 0: they need none, because they end with
/// their node's liveness epoch.
std::uint64_t incarnation_of(const Receiver& receiver) {
  if (const auto* inbox = std::get_if<InboxReceiver>(&receiver)) return inbox->incarnation;
  if (const auto* queue = std::get_if<QueueReceiver>(&receiver)) return queue->incarnation;
  const auto* group = std::get_if<GroupReceiver>(&receiver);
  return group == nullptr ? 0 : group->member.incarnation;
}

}  // namespace

StateMachine::Applied StateMachine::apply(const range::ApplyContext& context,
                                          const Command& command) {
  SKALD_ASSERT(!rebuilding_);
  if (const auto* change = std::get_if<ChangeRoutes>(&command)) {
    return change_routes(context, *change);
  }
  return end_epoch(std::get<EndEpoch>(command));
}

StateMachine::Applied StateMachine::change_routes(const range::ApplyContext& context,
                                                  const ChangeRoutes& command) {
  Applied applied;
  applied.reply.results.reserve(command.changes.size());
  applied.writes.reserve(command.changes.size());
  for (const RouteChange& change : command.changes) {
    applied.reply.results.push_back(change_route(context, change, applied.writes));
  }
  if (allows(context.level, Feature::tombstone_expiry)) tombstones_.expire(context.stamp_us / 1000);
  tombstones_.take_writes(applied.writes);
  return applied;
}

RouteResult StateMachine::change_route(const range::ApplyContext& context,
                                       const RouteChange& change,
                                       std::vector<range::Write>& writes) {
  const Route& route = change.route;
  if (!is_valid(route)) return RouteResult::invalid;
  const std::optional<LivenessEpoch> epoch = liveness_epoch_of(route.receiver);
  if (epoch && *epoch != context.channel.epoch) return RouteResult::foreign_epoch;
  std::string key = route_key(route);
  if (!boundary_.contains(key)) return RouteResult::wrong_range;

  const std::optional<Receiver> present = table_.find_receiver(route, key);
  const std::uint64_t number = incarnation_of(route.receiver);
  if (present && incarnation_of(*present) > number) return RouteResult::newer_present;
  if (change.kind == RouteChange::Kind::remove) {
    if (change.leaves_tombstone)
      tombstones_.add(tombstone_prefix() + key, number, boundary_, tombstone_end(context, route));
    if (!present) return RouteResult::unchanged;
    table_.remove(route, key);
    writes.push_back({range::Write::Kind::erase, std::move(key), {}});
    return RouteResult::done;
  }
  if (!tombstones_.empty() && tombstones_.outdates(tombstone_prefix() + key, number)) {
    return RouteResult::newer_present;
  }
  // The table keeps only the keys of its own node's routes, and all replicas must decide alike.
  const bool may_differ = std::holds_alternative<NodeReceiver>(route.receiver);
  if (present && *present == route.receiver && !may_differ) return RouteResult::unchanged;
  const auto* group = std::get_if<GroupReceiver>(&route.receiver);
  if (!present && group != nullptr &&
      table_.group_size(route.tenant, route.filter, group->group) >= kMaxGroupMembers) {
    return RouteResult::full;
  }
  table_.put(route, key);
  writes.push_back(
      {range::Write::Kind::put, std::move(key), route_value(route, context.level), !present});
  return RouteResult::done;
}

StateMachine::Applied StateMachine::end_epoch(const EndEpoch& command) {
  Applied applied;
  const std::uint32_t limit = std::clamp(command.limit, 1U, kMaxSweep);
  for (std::string& key : table_.keys_of(command.epoch, limit)) {
    const Result<Route> named = decode_route_key(key);
    SKALD_ASSERT(named.ok());
    table_.remove(*named, key);
    applied.writes.push_back({range::Write::Kind::erase, std::move(key), {}});
  }
  applied.reply.more = table_.has_routes(command.epoch);
  return applied;
}

void StateMachine::boundary_changed(const range::Boundary& boundary) {
  boundary_ = boundary;
  if (boundary == range::Boundary{}) return;  // the range has all keys, so all routes stay
  tombstones_.boundary_changed(boundary);
  for (const Route& route : table_.routes()) {
    const std::string key = route_key(route);
    if (!boundary_.contains(key)) table_.remove(route, key);
  }
}

// A new dist leader has no work to resume. EpochEnds (mqtt/node/stores/epoch_ends.h) repeats an
// unfinished EndEpoch.
StateMachine::Effects StateMachine::leader_started(std::uint64_t, std::uint64_t) { return {}; }

void StateMachine::leader_stopped() {}

std::optional<std::string> StateMachine::split_key(std::string_view hint) const {
  const auto is_inside = [this](std::string_view key) {
    return key > boundary_.start && boundary_.contains(key);
  };
  const std::optional<std::string> group = group_prefix(hint);
  std::string key(group ? *group : hint);
  if (group && !is_inside(key)) key = prefix_end(*group);
  if (!is_inside(key)) return std::nullopt;
  return key;
}

void StateMachine::rebuild_start() {
  table_.clear();
  tombstones_.clear();
  rebuilding_ = true;
}

Status StateMachine::rebuild_chunk(std::span<const range::Record> records) {
  SKALD_ASSERT(rebuilding_);
  for (const range::Record& record : records) {
    if (record.key.starts_with(tombstone_prefix())) {
      SKALD_RETURN_IF_ERROR(tombstones_.load(record));
      continue;
    }
    SKALD_RETURN_IF_ERROR(decode_route(record.key, record.value, rebuilt_));
    SKALD_RETURN_IF_ERROR(check_storable(rebuilt_));
    if (!is_valid(rebuilt_) || !boundary_.contains(record.key)) {
      return Error{"dist: a stored route is not valid, or not of this range"};
    }
    table_.put(rebuilt_, record.key);
  }
  return {};
}

void StateMachine::rebuild_finish() {
  SKALD_ASSERT(rebuilding_);
  rebuilding_ = false;
}

}  // namespace skald::dist
