#include "mqtt/broker/dispatch/dispatch.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "config/base/assert.h"
#include "config/base/random.h"
#include "config/filters.h"
#include "config/problems/kinds.h"
#include "mqtt/connectors/bridge/bridge_list.h"
#include "mqtt/connectors/sink/sink_list.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/queue/names.h"

namespace skald::dispatch {

using codec::QoS;
using session::Session;

Dispatch::Dispatch(const Options& options, session::Workspace& workspace, NodeReceivers& receivers)
    : options_(options),
      workspace_(workspace),
      receivers_(receivers),
      cache_(options.match_cache_entries, options.match_cache_bytes),
      back_pressure_(options.back_pressure),
      chooser_(options.seed),
      batches_(options.loops) {
  SKALD_ASSERT(options.loops >= 1 && options.loops <= kMaxLoops);
}

void Dispatch::limit_fan_out(FanOutLimits* limits) {
  fan_out_ = limits;
  cache_.clear();  // cached matches reflect the old limits
  forget_last();
}

void Dispatch::authorize_inboxes(InboxRights* rights) {
  inbox_rights_ = rights;
  cache_.clear();  // cached matches reflect the old rights
  forget_last();
}

void Dispatch::set_sinks(std::string list) {
  if (sinks_ == list) return;
  sinks_ = std::move(list);
  cache_.clear();  // cached matches reflect the old sinks
  forget_last();
}

bool Dispatch::is_of_removed_sink(std::string_view tenant, std::string_view queue) const {
  return queue::kind_of(queue) == queue::Kind::sink && sinks_ &&
         !sink::lists(*sinks_, tenant, topic::parse_filter(queue).group);
}

/// One route of each queue or stream that has changed its filter, by id.
using MovedQueues = std::map<std::string_view, const dist::Group*>;

/// While its filter changes, a queue has two routes, of which only one may count. The routes to its
/// members stay under its first filter, and never count.
static bool is_superseded(const dist::RouteSnapshot& routes, std::string_view tenant,
                          const dist::Matches::SharedGroup& one, const MovedQueues& moved) {
  if (const auto found = moved.find(one.id); found != moved.end())
    return found->second != one.group;
  if (one.group->queue) return false;
  bool is_declared = false;
  if (const dist::RouteSet* named = routes.find(tenant, queue::alias_of(queue::name_in(one.id))))
    named->groups().for_each([&](const auto& entry) { is_declared |= entry.key() == one.id; });
  return is_declared;
}

bool Dispatch::is_of_rule(std::string_view tenant, std::string_view queue) const {
  return queue::kind_of(queue) == queue::Kind::sink && sinks_ &&
         sinks_->find(sink::rule_entry(tenant, topic::parse_filter(queue).group)) != sinks_->npos;
}

void Dispatch::add(Session& session, std::uint64_t number) {
  session.number = number != 0 ? number : session.publisher().session;
  SKALD_ASSERT(sessions_.emplace(session.number, &session).second);
}

void Dispatch::remove(Session& session) {
  Session* const no_session = nullptr;
  back_pressure_.forget(session);
  sessions_.erase(session.number);
  // Set the entries to null instead of erasing them, because a caller may be iterating the list.
  if (session.dirty) std::replace(dirty_.begin(), dirty_.end(), &session, no_session);
  if (session.pressed) std::replace(pressed_.begin(), pressed_.end(), &session, no_session);
  session.dirty = false;
  session.pressed = false;
}

Session* Dispatch::find(std::uint64_t number) const {
  const auto found = sessions_.find(number);
  return found == sessions_.end() ? nullptr : found->second;
}

std::pair<RouteNeed, bool> Dispatch::subscribe(Session& session, std::string_view filter,
                                               const Session::Subscription& subscription,
                                               bool replace) {
  const LocalSubscription added{
      .session = &session, .options = subscription.options, .id = subscription.id};
  RouteNeed before = RouteNeed::none, now = before;
  receivers_.change([&](ReceiverTries& tries) {
    const Receivers* present = tries.local.find(session.tenant(), filter);
    LoopSubscribers* here = present == nullptr ? nullptr : present->find(options_.loop);
    if (here == nullptr) {
      auto subscribers = LoopSubscribersRef::adopt(here = new LoopSubscribers(options_.loop));
      tries.local.change(session.tenant(), filter).add(std::move(subscribers));
    }
    before = here->need();
    here->with_acks += added.options.qos != QoS::at_most_once;
    auto& sessions = here->sessions;
    const auto at = std::find_if(sessions.begin(), sessions.end(), [&](const auto& one) {
      return replace && one.session == &session;
    });
    if (at != sessions.end()) {
      here->with_acks -= std::exchange(*at, added).options.qos != QoS::at_most_once;
    } else {
      sessions.push_back(added);
    }
    now = here->need();
    return before == RouteNeed::none;
  });
  changed_here(session.tenant(), before == RouteNeed::none);
  return {now, now != before};
}

std::pair<RouteNeed, bool> Dispatch::unsubscribe(Session& session, std::string_view filter) {
  bool last = false;
  RouteNeed before = RouteNeed::none, now = before;
  receivers_.change([&](ReceiverTries& tries) {
    const Receivers* present = tries.local.find(session.tenant(), filter);
    LoopSubscribers* here = present == nullptr ? nullptr : present->find(options_.loop);
    if (here == nullptr) return false;
    auto& sessions = here->sessions;
    const auto at = std::find_if(sessions.begin(), sessions.end(),
                                 [&](const auto& one) { return one.session == &session; });
    before = here->need();
    if (at != sessions.end()) {
      here->with_acks -= at->options.qos != QoS::at_most_once;
      sessions.erase(at);
    }
    now = here->need();
    last = sessions.empty();
    if (!last) return false;
    Receivers& receivers = tries.local.change(session.tenant(), filter);
    receivers.remove(options_.loop);
    if (receivers.empty()) tries.local.erase(session.tenant(), filter);
    return true;
  });
  changed_here(session.tenant(), last);
  return {now, now != before};
}

const dist::InboxRoute* Dispatch::inbox_route(std::string_view tenant, std::string_view filter,
                                              std::string_view client_id) {
  refresh();
  return tries_.routes.find_inbox(tenant, filter, client_id);
}

/// Invalidates the tenant's cached matches.
void Dispatch::changed_here(std::string_view tenant, bool in_tries) {
  forget_last();
  if (in_tries) {
    may_be_stale_ = true;
  } else {
    ++loop_versions_[absl::string_view(tenant.data(), tenant.size())];
  }
}

void Dispatch::tick(mqtt::TimeMs now_ms) {
  if (cache_.clear_if_unused(now_ms)) forget_last();
  tries_ = ReceiverTries();
  tries_version_ = 0;
  may_be_stale_ = true;
}

void Dispatch::refresh() {
  may_be_stale_ = false;
  const std::uint64_t before = tries_version_;
  receivers_.refresh(tries_, tries_version_);
  if (tries_version_ != before) forget_last();
}

void Dispatch::turn_to(std::string_view tenant) {
  last_entry_ = nullptr;
  const auto here = loop_versions_.find(absl::string_view(tenant.data(), tenant.size()));
  last_tenant_ = {.tenant = std::string(tenant),
                  .topics = &cache_.tenant(tenant),
                  .versions = {.node = tries_.local.version(tenant),
                               .loop = here != loop_versions_.end() ? here->second : 0,
                               .routes = tries_.routes.version(tenant),
                               .route_table = tries_.route_table},
                  .fan_out = fan_out_ != nullptr ? fan_out_->fan_out_of(tenant) : FanOut{}};
}

MatchEntry& Dispatch::match(std::string_view tenant, std::string_view topic) {
  if (may_be_stale_) refresh();
  if (last_tenant_.topics == nullptr || tenant != last_tenant_.tenant) turn_to(tenant);
  if (last_entry_ != nullptr && topic == last_topic_) return *last_entry_;
  if (cache_.pays()) {
    last_entry_ = &match_cached(tenant, topic);
  } else {
    if (cache_.size() > 0) {
      cache_.clear();
      turn_to(tenant);
    }
    fill(uncached_, tenant, topic);
    last_entry_ = &uncached_;
  }
  last_topic_.assign(topic);
  return *last_entry_;
}

MatchEntry& Dispatch::match_cached(std::string_view tenant, std::string_view topic) {
  MatchEntry* entry = cache_.at(*last_tenant_.topics, topic);
  if (entry == nullptr) {
    turn_to(tenant);
    entry = cache_.at(*last_tenant_.topics, topic);
  }
  if (entry->filled && entry->versions == last_tenant_.versions) return *entry;
  if (cache_.full()) {
    cache_.clear();
    turn_to(tenant);
    entry = cache_.at(*last_tenant_.topics, topic);
  }
  entry->versions = last_tenant_.versions;
  fill(*entry, tenant, topic);
  cache_.weigh(*entry);
  return *entry;
}

void Dispatch::fill(MatchEntry& entry, std::string_view tenant, std::string_view topic) {
  ++counters_.matches_made;
  entry.filled = true;
  entry.groups.clear();
  entry.groups_left_out = 0;
  if (topic.starts_with(topic::kDelayed)) [[unlikely]]
    return fill_delayed(entry, tenant);
  find_receivers(entry, tenant, topic);
  merge_local(entry);
  MovedQueues moved;
  for (const auto& [id, group] : entry.routes.groups) {
    if (group->queue && !group->queue->filter.empty()) moved.emplace(id, group);
  }
  for (const dist::Matches::SharedGroup& group : entry.routes.groups) {
    if (is_of_removed_sink(tenant, group.id) || is_superseded(tries_.routes, tenant, group, moved))
      continue;
    const auto& members = group.group->members;
    entry.groups.push_back(
        {group.id, group.group, group_hash(tenant, group.id),
         members.size() > 1 && std::ranges::any_of(members, &dist::SessionMember::is_partial)});
  }
  limit_groups(entry);
}

/// Collects the matching subscriptions of this loop in found_.
void Dispatch::find_receivers(MatchEntry& entry, std::string_view tenant, std::string_view topic) {
  found_.clear();
  entry.other_loops = 0;
  const auto judge = [&](std::string_view client_id, std::string_view user) {
    if (sinks_ && bridge::is_removed(*sinks_, tenant, client_id)) return false;
    return inbox_rights_ == nullptr || inbox_rights_->may_receive(tenant, user, client_id, topic);
  };
  tries_.routes.match(tenant, topic, entry.routes, judge, options_.fleet_above);
  const auto add = [&](const Receivers& receivers) {
    receivers.for_each_loop([&](const LoopSubscribersRef& loop) {
      if (loop->loop == options_.loop) {
        found_.insert(found_.end(), loop->sessions.begin(), loop->sessions.end());
      } else {
        entry.other_loops |= LoopMask{1} << loop->loop;
      }
    });
  };
  if (!config::names_presence(topic)) return tries_.local.match(tenant, topic, add);
  // A presence event goes only to filters that explicitly name presence topics. Other nodes forward
  // nothing for a broad filter like `$SYS/#`, so it would get only an arbitrary subset of the
  // events.
  const auto* trie = std::as_const(tries_.local).find(tenant);
  if (trie == nullptr) return;
  trie->match_named(topic, [&add](const std::string& filter, const Receivers& receivers) {
    if (config::names_presence(filter)) add(receivers);
  });
}

/// Enforces the tenant's limit on shared groups per publication. Keeps the first groups by name, so
/// that every loop picks the same ones. Queues declared by operators come first, so that no client
/// can push them out with groups of its own.
void Dispatch::limit_groups(MatchEntry& entry) const {
  if (last_tenant_.fan_out.max_groups == 0) return;
  // Sinks and streams must get every acknowledged message.
  const auto is_exempt = [](const SharedTarget& one) {
    return queue::kind_of(one.id) != queue::Kind::group;
  };
  const std::size_t most =
      last_tenant_.fan_out.max_groups + std::ranges::count_if(entry.groups, is_exempt);
  if (entry.groups.size() <= most) return;
  std::ranges::sort(entry.groups, {}, [&is_exempt](const SharedTarget& one) {
    return std::tuple(!is_exempt(one), !(one.group->queue && one.group->queue->declared), one.id);
  });
  entry.groups_left_out = static_cast<std::uint32_t>(entry.groups.size() - most);
  entry.groups.resize(most);
}

/// Merges each session's overlapping subscriptions in found_ into one receiver.
void Dispatch::merge_local(MatchEntry& entry) {
  if (found_.size() > 1) {
    // Sort by session, then by subscription identifier. The match order is arbitrary.
    std::sort(found_.begin(), found_.end(),
              [](const LocalSubscription& a, const LocalSubscription& b) {
                const std::uint64_t first = a.session->number;
                const std::uint64_t second = b.session->number;
                return first != second ? first < second : a.id < b.id;
              });
  }
  entry.receivers.clear();
  entry.ids.clear();
  for (const LocalSubscription& subscription : found_) {
    if (entry.receivers.empty() || entry.receivers.back().session != subscription.session) {
      entry.receivers.push_back({.session = subscription.session,
                                 .first_id = static_cast<std::uint32_t>(entry.ids.size())});
    }
    LocalReceiver& receiver = entry.receivers.back();
    receiver.qos = std::max(receiver.qos, subscription.options.qos);
    receiver.retain_as_published |= subscription.options.retain_as_published;
    receiver.no_local |= subscription.options.no_local;
    if (subscription.id != 0) {
      entry.ids.push_back(subscription.id);
      ++receiver.ids;
    }
  }
}

void Dispatch::note_no_receiver(const mqtt::PublicationView& publication, mqtt::TimeMs now_ms) {
  const std::string_view topic = publication.topic;
  if (publication.info.retain || topic.starts_with('$') ||
      !received_.is_usually_received(group_hash(publication.tenant, topic), now_ms))
    return;
  workspace_.symptoms.add(problem::Kind::subscribers_gone, publication.tenant,
                          topic.substr(0, topic.find('/', 1)),
                          [&] { return "nobody gets " + problem::shown(topic) + " any more"; });
}

PublishResult Dispatch::publish(const MatchEntry& entry, mqtt::PublicationView& publication,
                                Session* publisher, mqtt::TimeMs now_ms) {
  ++counters_.publications;
  if (workspace_.tracer != nullptr) [[unlikely]]
    trace_match(entry, publication, publisher);
  const bool inboxes_or_groups = entry.has_inboxes_or_groups();
  const bool elsewhere = !entry.routes.nodes.empty();
  if (entry.receivers.empty() && entry.other_loops == 0 && !inboxes_or_groups && !elsewhere) {
    ++counters_.no_subscribers;
    if (publication.info.qos != QoS::at_most_once) note_no_receiver(publication, now_ms);
    return {};
  }
  if (publication.info.qos != QoS::at_most_once && now_ms >= entry.next_note_ms) [[unlikely]] {
    if (&entry != &uncached_) entry.next_note_ms = now_ms + ReceivedTopics::kStepMs;
    received_.received(group_hash(publication.tenant, publication.topic), now_ms);
  }
  forms_.reset(publication, now_ms);
  deliver_local(entry, publication, publisher);
  for (LoopMask left = entry.other_loops; left != 0; left &= left - 1) {
    batch(static_cast<std::uint16_t>(std::countr_zero(left)), {.publication = publication.share()});
  }
  if (elsewhere)
    to_nodes_.add(entry.routes.nodes, publication, publisher == nullptr ? 0 : publisher->number);
  const bool awaits_nodes = elsewhere && publication.info.qos != QoS::at_most_once;
  if (!inboxes_or_groups) return {.matched = true, .awaits_nodes = awaits_nodes};
  const std::size_t unlogged = unlogged_.size();
  if (entry.routes.inboxes) deliver_to_inboxes(entry.routes.inboxes, publication);
  for (const SharedTarget& target : entry.groups)
    deliver_shared(target, entry.routes.inboxes.get(), publication, publisher);
  if (entry.groups_left_out != 0) [[unlikely]] {
    fan_out_->left_out(publication.tenant, entry.groups_left_out);
    tell_tracer(publication, trace::What::dropped, {}, "for groups beyond MaxGroupFanout");
  }
  return {.matched = true,
          .pending = !inserts_.empty() || !queues_.empty(),
          .awaits_nodes = awaits_nodes,
          .only_stored = entry.receivers.empty() && entry.other_loops == 0 && !elsewhere &&
                         unlogged_.size() == unlogged};
}

void Dispatch::deliver_local(const MatchEntry& entry, mqtt::PublicationView& publication,
                             const Session* publisher) {
  const std::size_t receivers = entry.receivers.size();
  if (receivers == 0) return;
  if (may_come_again(publication.info) && was_handed_out(publication.info)) return;
  if (last_tenant_.fan_out.rated) [[unlikely]] {
    if (!fan_out_->may_hand_out(publication, receivers)) return;
  }
  const bool is_watched = watcher_ != nullptr && watcher_->watches(publication);
  for (const LocalReceiver& receiver : entry.receivers) {
    if (publication.info.retain_number != 0 && takes_retained_) [[unlikely]] {
      if (!takes_retained_(*receiver.session, publication)) continue;
    }
    const bool is_given =
        receiver.no_local && receiver.session == publisher
            ? deliver_to_no_local(publication, *receiver.session)
            : deliver_to(
                  *receiver.session,
                  {.granted = receiver.qos,
                   .retain = receiver.retain_as_published && publication.info.retain,
                   .subscription_ids = {entry.ids.data() + receiver.first_id, receiver.ids}});
    if (is_watched && is_given) [[unlikely]]
      watcher_->given(*receiver.session, publication);
  }
}

bool Dispatch::was_handed_out(const mqtt::PublicationInfo& info) {
  if (!mqtt::is_presence(info.publisher)) return memory_of(info).add(info, forms_.now_ms());
  std::uint64_t& last = presence_out_[info.publisher.session % mqtt::kPresencePublishers];
  return std::exchange(last, std::max(last, info.sequence)) >= info.sequence;
}

bool Dispatch::comes_again(const mqtt::PublicationInfo& info, const Session& to,
                           mqtt::TimeMs now_ms) {
  // Deduplicate only wills, not QoS 2 publishes. wills_out_ needs one entry per message and
  // receiver here, so publishes to many sessions would overflow it.
  return may_come_again(info) && inbox::may_be_will(info) &&
         wills_out_.add(info, now_ms, Random(to.number).next());
}

/// Delivers to the publisher's own subscriptions that are not No Local [MQTT-3.8.3-3]. This is
/// rare, so it matches again without the cache.
bool Dispatch::deliver_to_no_local(mqtt::PublicationView& publication, Session& publisher) {
  MatchEntry own;
  find_receivers(own, publication.tenant, publication.topic);
  std::erase_if(found_, [&publisher](const LocalSubscription& subscription) {
    return subscription.session != &publisher || subscription.options.no_local;
  });
  merge_local(own);
  if (own.receivers.empty()) {
    tell_tracer(publication, trace::What::dropped, publisher.client_id(), kNoLocal);
    return false;
  }
  const LocalReceiver& receiver = own.receivers.front();
  return deliver_to(publisher, {.granted = receiver.qos,
                                .retain = receiver.retain_as_published && publication.info.retain,
                                .subscription_ids = own.ids});
}

bool Dispatch::deliver_to(Session& session, const session::Delivery& delivery) {
  const bool is_given = session.deliver(forms_, delivery) != Session::Outcome::dropped;
  mark_dirty(session);
  if (session.output().size() <= options_.flush_from_bytes && !session.behind()) return is_given;
  if (!std::exchange(session.pressed, true)) {
    session.pressed_by[0] = session.pressed_by[1] = false;
    pressed_.push_back(&session);
  }
  session
      .pressed_by[std::min(forms_.publication().info.qos, delivery.granted) == QoS::at_most_once] =
      true;
  return is_given;
}

std::vector<Session*> Dispatch::take_pressed() {
  std::erase(pressed_, nullptr);
  for (Session* session : pressed_) session->pressed = false;
  return std::exchange(pressed_, {});
}

void Dispatch::batch(std::uint16_t loop, LoopItem item) {
  SKALD_ASSERT(loop < options_.loops && loop != options_.loop);
  ++counters_.to_other_loops;
  LoopBatch& to = batches_[loop];
  to.credit.bytes += item.publication->size_bytes();
  to.items.push_back(std::move(item));
  batched_ |= LoopMask{1} << loop;
}

std::vector<std::pair<std::uint16_t, LoopBatch>> Dispatch::take_batches(Session* publisher) {
  std::vector<std::pair<std::uint16_t, LoopBatch>> taken;
  for (LoopMask left = std::exchange(batched_, 0); left != 0; left &= left - 1) {
    const auto loop = static_cast<std::uint16_t>(std::countr_zero(left));
    LoopBatch batch = std::exchange(batches_[loop], {});
    batch.credit.loop = options_.loop;
    if (publisher != nullptr && publisher->state() == Session::State::connected) {
      batch.credit.publisher = publisher->number;
      back_pressure_.lend(*publisher, batch.credit.bytes);
    }
    taken.emplace_back(loop, std::move(batch));
  }
  return taken;
}

void Dispatch::receive(const LoopItem& item, mqtt::TimeMs now_ms) {
  mqtt::PublicationView publication = mqtt::PublicationView::of(item.publication);
  forms_.reset(publication, now_ms);
  if (item.member.session != 0) return hand_to_member(item.member);
  deliver_local(match_to_deliver(publication), publication, nullptr);
}

void Dispatch::receive(wire::DeliveryItemView& item, const RemotePublisher& publisher,
                       mqtt::TimeMs now_ms) {
  mqtt::PublicationView& publication = item.publication;
  if (item.member.session != 0) {
    const std::uint16_t loop = item.member.loop;
    if (loop != options_.loop && loop < options_.loops)
      return batch(loop, {publication.share(), item.member, publisher});
    forms_.reset(publication, now_ms);
    return hand_to_member(item.member);
  }
  const MatchEntry& entry = match_to_deliver(publication);
  // Copy this first, because delivering may invalidate the cache entry.
  const LoopMask other_loops = entry.other_loops;
  forms_.reset(publication, now_ms);
  deliver_local(entry, publication, nullptr);
  for (LoopMask left = other_loops; left != 0; left &= left - 1) {
    batch(static_cast<std::uint16_t>(std::countr_zero(left)),
          {.publication = publication.share(), .remote = publisher});
  }
}

}  // namespace skald::dispatch
