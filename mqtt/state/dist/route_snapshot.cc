#include "mqtt/state/dist/route_snapshot.h"

#include <algorithm>

#include "mqtt/protocol/publication.h"

namespace skald::dist {

const RouteSet::Others RouteSet::kNone;

std::shared_ptr<const InboxMatches> InboxMatches::of(std::string_view tenant,
                                                     std::vector<const InboxRoute*> routes) {
  auto slice = std::make_shared<InboxMatches>();
  slice->merge(tenant, std::move(routes), true);
  return slice;
}

std::size_t InboxMatches::size_bytes() const {
  return sizeof(InboxMatches) + inboxes.capacity() * sizeof(Inbox) +
         no_local.capacity() * sizeof(NoLocal) + ids_.capacity() * sizeof(std::uint32_t) +
         filters_.capacity() * sizeof(InboxRoutes);
}

std::shared_ptr<const InboxMatches> InboxMatches::named(std::string inbox,
                                                        std::uint32_t subscription_id) {
  auto one = std::make_shared<InboxMatches>();
  one->name_ = std::move(inbox);
  if (subscription_id != 0) one->ids_.push_back(subscription_id);
  one->inboxes.push_back({.inbox = one->name_,
                          .qos = codec::QoS::exactly_once,
                          .ids = static_cast<std::uint32_t>(one->ids_.size())});
  return one;
}

std::shared_ptr<const InboxMatches> InboxMatches::of_member(std::string_view tenant,
                                                            std::string_view group,
                                                            const SessionMember& member) const {
  const auto own = std::ranges::find_if(inboxes, [&](const Inbox& one) {
    return mqtt::persistent_epoch(tenant, one.inbox).node.value == member.inbox;
  });
  if (own == inboxes.end()) return nullptr;
  auto one = std::make_shared<InboxMatches>();
  one->name_ = own->inbox;
  if (member.subscription_id != 0) one->ids_.push_back(member.subscription_id);
  one->inboxes.push_back({.inbox = one->name_,
                          .incarnation = own->incarnation,
                          .retain_as_published = member.retain_as_published,
                          .ids = static_cast<std::uint32_t>(one->ids_.size())});
  one->of_qos0_ = 1;
  one->shared_group = group;
  return one;
}

bool InboxMatches::reaches(codec::QoS qos, const NoLocal* own) const {
  const auto is_0 = [](const Inbox& inbox) { return inbox.qos == codec::QoS::at_most_once; };
  std::size_t all = inboxes.size();
  std::size_t of_qos0 = of_qos0_;
  if (own != nullptr) {
    of_qos0 -= is_0(inboxes[own->inbox]) ? 1 : 0;
    of_qos0 += own->instead && is_0(*own->instead) ? 1 : 0;
    all -= own->instead ? 0 : 1;
  }
  return qos == codec::QoS::at_most_once ? of_qos0 > 0 : all > of_qos0;
}

/// Merges the matching subscriptions of one inbox. If `without_no_local` is set, No Local
/// subscriptions are skipped, and the result is nullopt if no others remain.
std::optional<InboxMatches::Inbox> InboxMatches::merge_one(std::span<const Found> found,
                                                           bool without_no_local) {
  Inbox merged{.inbox = found.front()->key(), .first_id = static_cast<std::uint32_t>(ids_.size())};
  bool any = false;
  for (const InboxRoute* route : found) {
    const InboxSubscription* subscription = &route->value;
    if (without_no_local && subscription->no_local) continue;
    any = true;
    merged.incarnation = std::max(merged.incarnation, subscription->incarnation);
    merged.qos = std::max(merged.qos, subscription->qos);
    merged.retain_as_published |= subscription->retain_as_published;
    if (subscription->id == 0) continue;
    ids_.push_back(subscription->id);
    ++merged.ids;
  }
  return any ? std::optional(merged) : std::nullopt;
}

void InboxMatches::merge(std::string_view tenant, std::vector<Found> found, bool overlapping) {
  if (overlapping) {
    std::sort(found.begin(), found.end(), [](const Found& a, const Found& b) {
      return std::pair(a->key(), a->value.id) < std::pair(b->key(), b->value.id);
    });
  }
  inboxes.reserve(found.size());
  for (std::size_t at = 0; at < found.size();) {
    std::size_t end = at + 1;
    while (end < found.size() && found[end]->key() == found[at]->key()) ++end;
    const std::span one = std::span<const Found>(found).subspan(at, end - at);
    const auto position = static_cast<std::uint32_t>(inboxes.size());
    inboxes.push_back(*merge_one(one, false));
    of_qos0_ += inboxes.back().qos == codec::QoS::at_most_once ? 1 : 0;
    const bool no_local_here =
        std::any_of(one.begin(), one.end(), [](const Found& each) { return each->value.no_local; });
    if (no_local_here) {
      no_local.push_back({.publisher = mqtt::persistent_epoch(tenant, one.front()->key()),
                          .inbox = position,
                          .instead = merge_one(one, true)});
    }
    at = end;
  }
}

void Matches::clear() {
  nodes.clear();
  inboxes.reset();
  groups.clear();
  keep_.clear();
}

void Collector::add(const topic::Ref<RouteSet>& set) {
  out_.nodes.insert(out_.nodes.end(), set->nodes().begin(), set->nodes().end());
  node_sets_ += set->nodes().empty() ? 0 : 1;
  if (!set->inboxes.empty()) inbox_sets_.push_back(set->inboxes);
  if (set->groups().empty()) return;
  out_.keep_.push_back(topic::Ref<const RouteSet>::share(set.get()));
  set->groups().for_each([this](const topic::MapEntry<Group>& entry) {
    if (!entry.value.is_alias) out_.groups.push_back({entry.key(), &entry.value});
  });
}

void Collector::finish(std::string_view tenant, std::size_t fleet_above) {
  if (node_sets_ > 1) {
    std::sort(out_.nodes.begin(), out_.nodes.end());
    // The first route of each node stays, so it has `qos0` only if all have.
    const auto same = [](const auto& one, const auto& other) { return one.epoch == other.epoch; };
    out_.nodes.erase(std::unique(out_.nodes.begin(), out_.nodes.end(), same), out_.nodes.end());
  }
  std::vector<const InboxRoute*> found;
  for (const InboxRoutes& set : inbox_sets_) {
    InboxRoutes::Walk walk(set);
    for (const auto* one = walk.next(); one && found.size() <= fleet_above; one = walk.next())
      found.push_back(one);
  }
  const bool is_fleet = found.size() > fleet_above;
  std::erase_if(found, [&](const InboxRoute* one) {
    return !is_fleet && !may_receive_(one->key(), one->tail());
  });
  if (found.empty()) return;
  auto inboxes = std::make_shared<InboxMatches>();
  if (!is_fleet) inboxes->merge(tenant, std::move(found), inbox_sets_.size() > 1);
  inboxes->filters_ = std::move(inbox_sets_);
  out_.inboxes = std::move(inboxes);
}

void RouteSnapshot::match(std::string_view tenant, std::string_view topic, Matches& out,
                          MayReceive may_receive, std::size_t fleet_above) const {
  if (tries_.size() == 0) return out.clear();
  Collector collector(out, may_receive);
  tries_.match(tenant, topic, [&](const topic::Ref<RouteSet>& set) { collector.add(set); });
  collector.finish(tenant, fleet_above);
}

std::vector<const RouteSet*> RouteSnapshot::find_all(std::string_view tenant,
                                                     std::string_view pattern) const {
  std::vector<const RouteSet*> all;
  if (const auto* trie = tries_.find(tenant))
    trie->match_names(pattern, [&all](const topic::Ref<RouteSet>& set) { all.push_back(&*set); });
  return all;
}

const InboxRoute* RouteSnapshot::find_inbox(std::string_view tenant, std::string_view filter,
                                            std::string_view client_id) const {
  const RouteSet* const set = find(tenant, filter);
  return set == nullptr ? nullptr : set->inboxes.find_entry(tries_.hashed(client_id));
}

const RouteSet* RouteSnapshot::find(std::string_view tenant, std::string_view filter) const {
  const topic::FilterTrie<topic::Ref<RouteSet>>* trie = tries_.find(tenant);
  const topic::Ref<RouteSet>* set = trie == nullptr ? nullptr : trie->find(filter);
  return set == nullptr ? nullptr : set->get();
}

}  // namespace skald::dist
