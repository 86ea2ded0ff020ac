// The part of Dispatch that handles shared subscriptions [MQTT-4.8.2]. A message normally goes into
// the group's queue. In a `$share` group, a QoS 0 message instead goes straight to one connected
// member, with no retry. That shortcut is not used if an operator has declared the group's queue,
// or if it could choose a member that may not read the message instead of one that may.

#include <algorithm>
#include <map>

#include "config/base/random.h"
#include "config/queues.h"
#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/broker/dispatch/stored_receivers.h"
#include "mqtt/state/queue/names.h"

namespace skald::dispatch {

namespace {

/// The routes of a deleted stream may outlast the creation of the next one, so the newest counts.
const dist::QueueReceiver* newest_stream(const dist::RouteSet* routes) {
  const dist::QueueReceiver* newest = nullptr;
  if (routes == nullptr) return newest;
  routes->groups().for_each([&newest](const topic::MapEntry<dist::Group>& entry) {
    const auto& one = entry.value.queue;
    if (entry.value.is_alias && (newest == nullptr || one->incarnation > newest->incarnation))
      newest = &*one;
  });
  return newest;
}

/// If two nodes have declared the same name concurrently with different filters, returns the
/// earlier queue.
const dist::QueueReceiver* first_queue(const dist::RouteSet* routes) {
  if (routes == nullptr) return nullptr;
  const dist::QueueReceiver* first = nullptr;
  routes->groups().for_each([&first](const topic::MapEntry<dist::Group>& entry) {
    const dist::Group& group = entry.value;
    if (group.is_alias && (first == nullptr || group.queue->incarnation < first->incarnation))
      first = &*group.queue;
  });
  return first;
}

}  // namespace

const dist::QueueReceiver* Dispatch::stream(std::string_view tenant, std::string_view name) {
  refresh();
  if (!stream::is_valid_name(name)) return nullptr;
  return newest_stream(tries_.routes.find(tenant, stream::alias_of(name)));
}

std::vector<const dist::QueueReceiver*> Dispatch::streams(std::string_view tenant) {
  refresh();
  std::vector<const dist::QueueReceiver*> all;
  for (const dist::RouteSet* routes : tries_.routes.find_all(tenant, stream::alias_of("+"))) {
    if (const dist::QueueReceiver* one = newest_stream(routes)) all.push_back(one);
  }
  return all;
}

const dist::QueueReceiver* Dispatch::declared(std::string_view tenant, std::string_view name) {
  refresh();
  return first_queue(tries_.routes.find(tenant, queue::alias_of(name)));
}

std::vector<const dist::QueueReceiver*> Dispatch::declared(std::string_view tenant) {
  refresh();
  std::vector<const dist::QueueReceiver*> all;
  for (const dist::RouteSet* routes : tries_.routes.find_all(tenant, queue::alias_of("+"))) {
    const dist::QueueReceiver* one = first_queue(routes);
    if (one != nullptr && !is_of_removed_sink(tenant, one->queue)) all.push_back(one);
  }
  return all;
}

std::vector<std::string_view> Dispatch::dead_letter_sources(std::string_view tenant,
                                                            std::string_view name) {
  refresh();
  std::multimap<std::string_view, topic::Filter> by_target;
  for (const dist::RouteSet* routes : tries_.routes.find_all(tenant, queue::alias_of("+"))) {
    routes->groups().for_each([&by_target](const topic::MapEntry<dist::Group>& entry) {
      const auto& queue = entry.value.queue;
      if (entry.value.is_alias)
        by_target.emplace(queue->dead_letters, topic::parse_filter(queue->queue))->second.filter =
            queue->topics();
    });
  }
  std::vector<std::string_view> filters;
  for (std::vector targets{name}; !targets.empty();) {
    const std::string_view target = targets.back();
    targets.pop_back();
    while (const auto source = by_target.extract(target)) {
      targets.push_back(source.mapped().group);
      if (!source.mapped().filter.starts_with(config::kDeadLetters))
        filters.push_back(source.mapped().filter);
    }
  }
  return filters;
}

/// A delayed publish has one receiver: the queue in which it waits.
void Dispatch::fill_delayed(MatchEntry& entry, std::string_view tenant) {
  static const dist::Group group{
      .members = {}, .queue = dist::QueueReceiver{std::string(queue::kDelayedId), 1, true}};
  entry.receivers.clear();
  entry.other_loops = 0;
  entry.routes = {};
  entry.groups.push_back({queue::kDelayedId, &group, group_hash(tenant, queue::kDelayedId)});
}

/// `inboxes` are the persistent sessions that get the message by their own subscriptions, or null.
void Dispatch::deliver_shared(const SharedTarget& target, const dist::InboxMatches* inboxes,
                              mqtt::PublicationView& publication,
                              const session::Session* publisher) {
  const mqtt::PublicationInfo& info = publication.info;
  const dist::Group& group = *target.group;
  if (goes_through_queue(target, info.qos)) {
    if (group.queue) queues_.push_back(&*group.queue);
    return;
  }
  if (group.members.empty()) return no_member_for(publication, "no member is connected");
  if (last_tenant_.fan_out.rated && !fan_out_->may_hand_out(publication, 1)) return;
  // A will may be published again by another node. Derive the member from the message, so that both
  // copies go to the same member and the second is detected as a duplicate.
  std::optional<std::uint64_t> turn;
  if (may_come_again(info)) turn = Random(info.publisher.session ^ info.sequence).next();
  const auto ready = [&](std::size_t i) { return is_ready(group.members[i], target.hash); };
  const dist::SessionMember& chosen =
      group.members[chooser_.choose(target.hash, group.members.size(), ready, turn)];
  // If the member gets the topic through its inbox, too, the group's copy takes the same way.
  // Otherwise it would overtake earlier messages. Only hand_to_member() recognises a duplicate.
  if (inboxes != nullptr && chosen.inbox != 0 && !may_come_again(info)) {
    if (auto own = inboxes->of_member(publication.tenant, queue::name_in(target.id), chosen))
      return void(list_deliveries(own, publication));
  }
  const wire::Member member{chosen.session, target.hash, chosen.loop};
  if (chosen.epoch.node != options_.epoch.node) {
    const dist::NodeReceiver node{chosen.epoch};
    to_nodes_.add({&node, 1}, publication, publisher == nullptr ? 0 : publisher->number, member);
  } else if (chosen.epoch != options_.epoch) {
    no_member_for(publication, "the chosen member has left");
  } else if (chosen.loop != options_.loop) {
    batch(chosen.loop, {publication.share(), member});
  } else {
    hand_to_member(member);
  }
}

/// True if the member can take a message now, as far as this loop knows.
bool Dispatch::is_ready(const dist::SessionMember& member, std::uint64_t group) const {
  if (member.epoch.node != options_.epoch.node) {
    return std::ranges::find(silent_nodes_, member.epoch.node) == silent_nodes_.end();
  }
  if (member.epoch != options_.epoch) return false;
  if (member.loop != options_.loop) return true;
  const auto here = members_.find({member.session, group});
  if (here == members_.end()) return false;
  const session::Session& session = *here->second.session;
  return !session.behind() && session.may_receive(forms_.publication().topic);
}

/// Delivers with the options of the member's own subscription [MQTT-3.3.4-3] [MQTT-3.3.1-13].
void Dispatch::hand_to_member(const wire::Member& member) {
  const mqtt::PublicationInfo& info = forms_.publication().info;
  const auto found = members_.find({member.session, member.group});
  if (found == members_.end())
    return no_member_for(forms_.publication(), "the chosen member has left");
  if (may_come_again(info) && memory_of(info).add(info, forms_.now_ms(), member.group)) return;
  const auto& [session, subscription, group] = found->second;
  deliver_to(*session, {.retain = subscription.options.retain_as_published && info.retain,
                        .subscription_ids = {&subscription.id, subscription.id == 0 ? 0U : 1U},
                        .group = &group});
}

void Dispatch::no_member_for(const mqtt::PublicationView& publication, std::string_view why) {
  ++counters_.shared_undeliverable;
  drops_.add(publication.tenant, mqtt::Drop::no_member);
  if (workspace_.tracer == nullptr) return;
  tell_tracer(publication, trace::What::dropped, {}, "QoS 0 for a group: " + std::string(why));
}

}  // namespace skald::dispatch
