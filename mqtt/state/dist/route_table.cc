#include "mqtt/state/dist/route_table.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "config/base/assert.h"
#include "mqtt/state/dist/keys.h"
#include "mqtt/state/queue/names.h"

namespace skald::dist {
namespace {

using Members = std::vector<SessionMember>;

auto identity_of(const SessionMember& member) { return std::pair(member.epoch, member.session); }

Members::const_iterator lower_bound(const Members& members, const SessionMember& member) {
  return std::ranges::lower_bound(members, identity_of(member), {}, identity_of);
}

/// Finds the member with the same liveness epoch and session. Returns end() if there is none.
Members::const_iterator find_member(const Members& members, const SessionMember& member) {
  const auto at = lower_bound(members, member);
  return at != members.end() && identity_of(*at) == identity_of(member) ? at : members.end();
}

/// Returns the key of the route's group in RouteSet::groups(). Requires: the route leads to a queue
/// or a group member.
std::string group_of(const Route& route) {
  if (const auto* queue = std::get_if<QueueReceiver>(&route.receiver)) return queue->queue;
  return queue::id_of(std::get<GroupReceiver>(route.receiver).group, route.filter);
}

InboxSubscription subscription_of(const InboxReceiver& inbox) {
  return {.incarnation = inbox.incarnation,
          .id = inbox.subscription_id,
          .qos = inbox.qos,
          .retain_as_published = inbox.retain_as_published,
          .no_local = inbox.no_local,
          .tail_size = static_cast<std::uint16_t>(inbox.user ? inbox.user->size() : 0)};
}

InboxReceiver receiver_of(const InboxRoute& route) {
  const InboxSubscription& subscription = route.value;
  return {.inbox = std::string(route.key()),
          .incarnation = subscription.incarnation,
          .qos = subscription.qos,
          .retain_as_published = subscription.retain_as_published,
          .no_local = subscription.no_local,
          .subscription_id = subscription.id,
          .user = std::string(route.tail())};
}

tenant::Amount cost_of(const Route& route) {
  std::size_t name = 0;
  if (const auto* inbox = std::get_if<InboxReceiver>(&route.receiver)) name = inbox->inbox.size();
  if (const auto* group = std::get_if<GroupReceiver>(&route.receiver)) name = group->group.size();
  if (const auto* queue = std::get_if<QueueReceiver>(&route.receiver))
    name = 2 * queue->queue.size();
  return tenant::cost_of_path(route.filter) + tenant::kResidentByte * name;
}

bool is_one_node(const RouteSet& set) {
  return set.nodes().size() == 1 && set.inboxes.empty() && set.groups().empty();
}

}  // namespace

std::optional<LivenessEpoch> liveness_epoch_of(const Receiver& receiver) {
  if (const auto* node = std::get_if<NodeReceiver>(&receiver)) return node->epoch;
  const auto* group = std::get_if<GroupReceiver>(&receiver);
  return group == nullptr ? std::nullopt : std::optional(group->member.epoch);
}

std::optional<Route> RouteTable::find(const Route& route) const {
  std::optional<Receiver> found = find_receiver(route, route_key(route));
  if (!found) return std::nullopt;
  return Route{route.tenant, route.filter, std::move(*found)};
}

std::optional<Receiver> RouteTable::find_receiver(const Route& route, std::string_view key) const {
  if (is_home(route)) {
    const auto keys = keys_by_epoch_.find(std::get<NodeReceiver>(route.receiver).epoch);
    if (keys == keys_by_epoch_.end() || !keys->second.contains(key)) return std::nullopt;
    return route.receiver;
  }
  const topic::Ref<RouteSet>* set = find_set(route.tenant, route.filter);
  if (set == nullptr) return std::nullopt;
  if (const auto* node = std::get_if<NodeReceiver>(&route.receiver)) {
    const auto& nodes = (*set)->nodes();
    if (!std::ranges::binary_search(nodes, node->epoch, {}, &NodeReceiver::epoch))
      return std::nullopt;
    return route.receiver;
  }
  if (const auto* inbox = std::get_if<InboxReceiver>(&route.receiver)) {
    const InboxRoute* present = (*set)->inboxes.find_entry(hashed(inbox->inbox));
    if (present == nullptr) return std::nullopt;
    return receiver_of(*present);
  }
  const Group* group = (*set)->groups().find(hashed(group_of(route)));
  if (group == nullptr) return std::nullopt;
  if (std::holds_alternative<QueueReceiver>(route.receiver)) {
    if (!group->queue) return std::nullopt;
    return *group->queue;
  }
  const auto& receiver = std::get<GroupReceiver>(route.receiver);
  const auto member = find_member(group->members, receiver.member);
  if (member == group->members.end()) return std::nullopt;
  return GroupReceiver{receiver.group, *member};
}

std::size_t RouteTable::group_size(std::string_view tenant, std::string_view filter,
                                   std::string_view group) const {
  const topic::Ref<RouteSet>* set = find_set(tenant, filter);
  const Group* found =
      set == nullptr ? nullptr : (*set)->groups().find(hashed(queue::id_of(group, filter)));
  return found == nullptr ? 0 : found->members.size();
}

/// Returns the RouteSet of the route's filter for modification. The set is created if it is
/// missing, and copied if a snapshot shares it.
RouteSet& RouteTable::own(const Route& route) {
  is_changed_ = true;
  topic::Ref<RouteSet>& set = tries_.change(route.tenant, route.filter);
  if (!set) {
    set = topic::Ref<RouteSet>::adopt(new RouteSet());
  } else if (!set->unique()) {
    set = topic::Ref<RouteSet>::adopt(new RouteSet(*set));
  }
  return *set;
}

bool RouteTable::is_home(const Route& route) const {
  const auto* node = std::get_if<NodeReceiver>(&route.receiver);
  return node != nullptr && node->epoch.node == home_;
}

/// Moves the route's key from one epoch to another in the index by epochs.
void RouteTable::index(std::string_view key, std::optional<LivenessEpoch> before,
                       std::optional<LivenessEpoch> now) {
  if (before == now) return;
  if (now) keys_by_epoch_[*now].emplace(key);
  if (!before) return;
  const auto at = keys_by_epoch_.find(*before);
  SKALD_ASSERT(at != keys_by_epoch_.end());
  SKALD_ASSERT(at->second.erase(key) == 1);
  if (at->second.empty()) keys_by_epoch_.erase(at);
}

void RouteTable::count(const Route& route) {
  ++size_;
  *ledger_.of(route.tenant) += cost_of(route);
}

void RouteTable::put(const Route& route, std::string_view key) {
  if (is_home(route)) {
    const LivenessEpoch epoch = std::get<NodeReceiver>(route.receiver).epoch;
    if (keys_by_epoch_[epoch].emplace(key).second) count(route);
    return;
  }
  RouteSet& set = own(route);
  bool added = false;
  std::optional<LivenessEpoch> before;
  if (const auto* node = std::get_if<NodeReceiver>(&route.receiver)) {
    auto& nodes = set.others().nodes;
    const auto at = std::ranges::lower_bound(nodes, node->epoch, {}, &NodeReceiver::epoch);
    added = at == nodes.end() || at->epoch != node->epoch;
    nodes.insert(added ? at : nodes.erase(at), *node);
    if (!added) before = node->epoch;
  } else if (const auto* inbox = std::get_if<InboxReceiver>(&route.receiver)) {
    added = set.inboxes.assign(hashed(inbox->inbox), hash_, subscription_of(*inbox),
                               inbox->user ? *inbox->user : std::string_view());
  } else if (const auto* queue = std::get_if<QueueReceiver>(&route.receiver)) {
    Group& group = set.others().groups.at_or_insert(hashed(queue->queue), hash_);
    added = !group.queue;
    group.queue = *queue;
    group.is_alias = queue->topics() != route.filter;
  } else {
    const SessionMember& member = std::get<GroupReceiver>(route.receiver).member;
    Members& members = set.others().groups.at_or_insert(hashed(group_of(route)), hash_).members;
    added = find_member(members, member) == members.end();
    if (!added) before = member.epoch;
    const auto at = lower_bound(members, member);
    members.insert(added ? at : members.erase(at), member);
  }
  if (added) count(route);
  index(key, before, liveness_epoch_of(route.receiver));
}

void RouteTable::remove(const Route& route, std::string_view key) {
  --size_;
  *ledger_.of(route.tenant) -= cost_of(route);
  index(key, liveness_epoch_of(route.receiver), std::nullopt);
  if (is_home(route)) return;
  // Do not copy a set that a snapshot shares, only to empty it.
  if (is_one_node(**find_set(route.tenant, route.filter))) {
    is_changed_ = true;
    tries_.erase(route.tenant, route.filter);
    return;
  }
  RouteSet& set = own(route);
  if (const auto* node = std::get_if<NodeReceiver>(&route.receiver)) {
    const auto is_it = [node](const NodeReceiver& one) { return one.epoch == node->epoch; };
    SKALD_ASSERT(std::erase_if(set.others().nodes, is_it) == 1);
  } else if (const auto* inbox = std::get_if<InboxReceiver>(&route.receiver)) {
    SKALD_ASSERT(set.inboxes.erase(hashed(inbox->inbox)));
  } else {
    const std::string id = group_of(route);
    Group* group = set.others().groups.find_mutable(hashed(id));
    SKALD_ASSERT(group != nullptr);
    if (const auto* receiver = std::get_if<GroupReceiver>(&route.receiver)) {
      const auto at = find_member(group->members, receiver->member);
      SKALD_ASSERT(at != group->members.end());
      group->members.erase(at);
    } else {
      group->queue.reset();
    }
    if (group->empty()) set.others().groups.erase(hashed(id));
  }
  if (set.empty()) tries_.erase(route.tenant, route.filter);
}

std::vector<std::string> RouteTable::keys_of(LivenessEpoch epoch, std::size_t limit) const {
  std::vector<std::string> keys;
  for (auto index = first_of(epoch.node); index != keys_by_epoch_.end(); ++index) {
    if (epoch < index->first) break;
    for (const PackedString& key : index->second) {
      if (keys.size() == limit) return keys;
      keys.emplace_back(key.view());
    }
  }
  return keys;
}

bool RouteTable::has_routes(LivenessEpoch epoch) const {
  const auto first = first_of(epoch.node);
  return first != keys_by_epoch_.end() && !(epoch < first->first);
}

std::vector<Route> RouteTable::routes() const {
  std::vector<Route> routes;
  tries_.for_each_tenant([&routes](std::string_view tenant, const auto& trie) {
    trie.for_each([&routes, tenant](const std::string& filter, const topic::Ref<RouteSet>& set) {
      const auto add = [&](Receiver receiver) {
        routes.push_back({std::string(tenant), filter, std::move(receiver)});
      };
      for (const NodeReceiver& node : set->nodes()) add(NodeReceiver{node.epoch});
      for (const auto* entry : set->inboxes.sorted_entries()) {
        add(receiver_of(*entry));
      }
      for (const auto* entry : set->groups().sorted_entries()) {
        for (const auto& member : entry->value.members) {
          add(GroupReceiver{std::string(topic::parse_filter(entry->key()).group), member});
        }
        if (entry->value.queue) add(*entry->value.queue);
      }
    });
  });
  for (auto of_epoch = first_of(home_); of_epoch != keys_by_epoch_.end(); ++of_epoch) {
    if (of_epoch->first.node != home_) break;
    for (const PackedString& key : of_epoch->second) {
      Result<Route> route = decode_route_key(key.view());
      SKALD_ASSERT(route.ok());
      if (is_home(*route)) routes.push_back(std::move(*route));
    }
  }
  return routes;
}

void RouteTable::clear() {
  is_changed_ = true;
  tries_.clear();
  keys_by_epoch_.clear();
  size_ = 0;
  ledger_ = {};
}

}  // namespace skald::dist
