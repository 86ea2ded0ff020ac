// The shared-subscription side of the dispatch core [MQTT-4.8.2].
#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "config/base/random.h"
#include "mqtt/dispatch/dispatch.h"
#include "mqtt/share/redispatch.h"

namespace skald::dispatch {

using session::Session;

namespace {

/// Members that have left stay in the group until the dist range has committed that, and only their
/// own loops know. A message could go to and fro between them until it is given up. So after some
/// tries it *searches*: it visits each loop that has members once, in the order of place_of(), and
/// stays at the first one that has a member left; persistent members come last. The whole search
/// counts as one move.
constexpr std::uint32_t kTriesElsewhere = 2;

/// The same on every node, for a publish that may come again by another one.
std::uint64_t turn_of(const mqtt::PublicationInfo& info, std::uint32_t redispatches) {
  return Random(info.publisher.session ^ info.sequence ^ std::uint64_t{redispatches} << 56).next();
}

/// Of a loop in one search. All nodes agree on it, also when they know different members. The loops
/// of a node follow each other.
using Place = std::pair<std::uint64_t, std::uint64_t>;

Place place_of(std::uint64_t turn, NodeId node, std::uint16_t loop) {
  return {Random(turn ^ node.value).next(), Random(turn ^ loop).next()};
}

/// The index of a transient member at the first place that has one which is not excluded. Within
/// the place it is a random one: members often leave in the order in which they have joined.
template <class F>
std::optional<std::size_t> first_placed(const dist::Group& group, std::uint64_t turn,
                                        F&& standing_of) {
  using Rank = std::tuple<Place, share::Standing, std::uint64_t>;
  std::optional<std::pair<Rank, std::size_t>> first;
  for (std::size_t i = 0; i < group.size(); ++i) {
    const auto* member = std::get_if<dist::SessionMember>(&group[i]);
    const share::Standing standing =
        member == nullptr ? share::Standing::excluded : standing_of(group[i]);
    if (standing == share::Standing::excluded) continue;
    const Rank rank{place_of(turn, member->epoch.node, member->loop), standing,
                    Random(turn ^ member->session).next()};
    if (!first || rank < first->first) first = {rank, i};
  }
  return first ? std::optional(first->second) : std::nullopt;
}

std::uint64_t hash_of(const session::GroupKey& group) {
  return mqtt::persistent_epoch(group.group, group.filter).node.value;
}

}  // namespace

share::Standing Dispatch::standing(const dist::GroupMember& member, codec::QoS qos,
                                   const SharedTarget& target,
                                   const std::vector<std::uint64_t>& refused,
                                   const Tried& tried) const {
  if (const auto* persistent = std::get_if<dist::InboxMember>(&member)) {
    const auto& barred = target.barred;
    if (!barred.empty() &&
        std::find(barred.begin(), barred.end(), persistent->inbox.inbox) != barred.end()) {
      return share::Standing::excluded;
    }
    for (const Tried::Inbox& full : tried.inboxes) {
      if (full.name == persistent->inbox.inbox) return full.standing;
    }
    if (persistent->online()) return share::Standing::ready;
    const bool keeps = std::min(persistent->inbox.qos, qos) != codec::QoS::at_most_once;
    return keeps ? share::Standing::offline : share::Standing::careless;
  }
  const auto& session = std::get<dist::SessionMember>(member);
  if (session.epoch.node == options_.epoch.node && (session.epoch != options_.epoch || stopping_)) {
    return share::Standing::excluded;
  }
  // Those that refused are of this node. Other nodes number their sessions alike.
  if (session.epoch == options_.epoch &&
      std::ranges::find(refused, session.session) != refused.end()) {
    return share::Standing::excluded;
  }
  if (std::ranges::find(refusing_, session.epoch) != refusing_.end()) {
    return share::Standing::excluded;
  }
  if (session.epoch != options_.epoch || session.loop != options_.loop) {
    const bool silent = std::ranges::find(silent_nodes_, session.epoch.node) != silent_nodes_.end();
    return silent ? share::Standing::silent : share::Standing::ready;
  }
  const Session* here = find(session.session);
  if (here == nullptr || here->state() != Session::State::connected) {
    return share::Standing::excluded;
  }
  return here->behind() ? share::Standing::stalled : share::Standing::ready;
}

/// Whether the member's loop comes before this one in the search with that turn.
bool Dispatch::was_searched(const dist::GroupMember& member, std::uint64_t turn) const {
  const auto* session = std::get_if<dist::SessionMember>(&member);
  return session != nullptr && place_of(turn, session->epoch.node, session->loop) <
                                   place_of(turn, options_.epoch.node, options_.loop);
}

bool Dispatch::deliver_shared(const SharedTarget& target, mqtt::PublicationView& publication,
                              std::uint32_t redispatches, const Excluded& excluded) {
  std::vector<std::uint64_t> refused;
  if (excluded.session != 0) refused.push_back(excluded.session);
  const mqtt::PublicationInfo& info = publication.info;
  const Tried& tried = excluded.tried;
  const auto standing_of = [&](const dist::GroupMember& member) {
    if (tried.searched && was_searched(member, *tried.searched)) [[unlikely]] {
      return share::Standing::excluded;
    }
    return standing(member, info.qos, target, refused, tried);
  };
  std::optional<std::uint64_t> turn;
  if (redispatches == 0 && may_come_again(info)) turn = turn_of(info, 0);
  // The group is overloaded. All such messages wait for the same member, which holds their
  // publishers while the others catch up. Spread out, they would take each place that becomes free,
  // until all members count as slow and nothing waits for them any more.
  if (tried.inboxes.size() > kTriesElsewhere) turn = 0;
  for (;;) {
    std::optional<std::size_t> chosen;
    if (redispatches > kTriesElsewhere) [[unlikely]] {
      chosen = first_placed(*target.group, turn_of(info, redispatches), standing_of);
    }
    if (!chosen) {
      chosen =
          chooser_.choose(publication.tenant, target.key->group, *target.group, standing_of, turn);
    }
    if (!chosen) return false;
    const topic::Ref<const dist::GroupMemberEntry>& entry = target.group->members[*chosen];
    const auto* session = std::get_if<dist::SessionMember>(&entry->member);
    if (session == nullptr) {
      deliver_to_member_inbox(entry, target, publication, redispatches, tried);
      return true;
    }
    const bool rated = last_tenant_.fan_out.rated;
    if (rated && !fan_out_->may_hand_out(publication, 1)) [[unlikely]]
      return true;  // lost
    if (deliver_to_member(*session, target, publication, redispatches)) return true;
    refused.push_back(session->session);
  }
}

void Dispatch::no_member_for(const mqtt::PublicationView& publication,
                             const session::GroupKey& group) {
  ++counters_.shared_undeliverable;
  if (workspace_.tracer == nullptr) return;
  tell_tracer(publication, trace::What::dropped, {},
              "no member of the group " + group.group + " can take it");
}

/// With the options of the member's own subscription [MQTT-3.3.4-3] [MQTT-3.3.1-13].
bool Dispatch::hand_to_member(Session& member, const session::GroupKeyRef& group, codec::QoS qos,
                              std::uint32_t redispatches, bool on_its_way) {
  const mqtt::PublicationInfo& info = forms_.publication().info;
  const bool again = may_come_again(info);
  if (again && redispatches == 0 && memory_of(info).has(info, hash_of(*group))) return true;
  session::Delivery delivery{
      .granted = qos, .group = &group, .redispatches = redispatches, .on_its_way = on_its_way};
  const Session::Subscription* special = member.special_share(*group);
  if (special != nullptr) {
    delivery.retain = special->options.retain_as_published && forms_.publication().info.retain;
    if (special->id != 0) delivery.subscription_ids = {&special->id, 1};
  }
  const bool taken = deliver_to(member, delivery);
  if (again && taken) memory_of(info).add(info, forms_.now_ms(), hash_of(*group));
  return taken;
}

bool Dispatch::deliver_to_member(const dist::SessionMember& member, const SharedTarget& target,
                                 mqtt::PublicationView& publication, std::uint32_t redispatches) {
  if (member.epoch != options_.epoch) {
    auto item =
        std::make_unique<wire::DeliveryItem>(wire::DeliveryItem{.publication = publication.share(),
                                                                .member = member.session,
                                                                .member_loop = member.loop,
                                                                .member_qos = member.qos,
                                                                .redispatches = redispatches,
                                                                .group = target.key});
    const std::size_t begin = to_nodes_.bytes.size();
    wire::put_item(to_nodes_.bytes, *item);
    to_nodes_.deliveries.push_back({member.epoch, begin, to_nodes_.bytes.size(), std::move(item)});
    return true;
  }
  if (member.loop == options_.loop) {
    Session& here = *find(member.session);
    // One that is behind was chosen because all are: its publishers wait for it.
    return hand_to_member(here, target.key, member.qos, redispatches, here.behind());
  }
  batch(member.loop, {.publication = publication.share(),
                      .member = member.session,
                      .group = target.key,
                      .redispatches = redispatches,
                      .member_qos = member.qos});
  return true;
}

/// The member has left since it was chosen, or is full: another one gets the message.
void Dispatch::pass_on(const LoopItem& item, mqtt::TimeMs now_ms) {
  session::SharedMessage message{item.publication, item.group, item.redispatches};
  Excluded excluded{.session = item.member};
  if (item.redispatches <= kTriesElsewhere) {
    ++message.redispatches;
  } else if (keep_unplaced_ && keep_unplaced_(message)) {
    return;  // by stale routes, the search could pass over the loop of a new member
  } else {
    excluded.tried.searched = turn_of(item.publication->info(), item.redispatches);
  }
  redispatch(message, excluded, now_ms);
}

/// The first refusal of an inbox is no move: however many members are full, the message comes to
/// one that has room. A later refusal is a move, so that it does not wait for ever for room.
PublishResult Dispatch::redispatch(const mqtt::PublicationRef& publication,
                                   const SharedInbox& refused, share::Standing standing,
                                   mqtt::TimeMs now_ms) {
  session::SharedMessage message{publication, refused.group, refused.redispatches};
  Excluded excluded{.tried = refused.tried};
  std::vector<Tried::Inbox>& full = excluded.tried.inboxes;
  const std::string& name = refused.inbox().inbox;
  const bool is_again = std::erase_if(full, [&](const auto& one) { return one.name == name; }) > 0;
  const bool is_too_many = full.size() == Tried::kInboxesMax;
  if (is_too_many) full.erase(full.begin());
  full.push_back({name, standing});
  if (is_again || is_too_many || message.redispatches == 0) {
    ++message.redispatches;
    excluded.tried.searched.reset();
  }
  if (message.redispatches == share::kMaxRedispatches) {  // one that is away may still keep it
    for (Tried::Inbox& one : full) one.standing = std::max(one.standing, share::Standing::silent);
  }
  return redispatch(message, excluded, now_ms);
}

PublishResult Dispatch::redispatch(const session::SharedMessage& message, const Excluded& excluded,
                                   mqtt::TimeMs now_ms) {
  mqtt::PublicationView publication = mqtt::PublicationView::of(message.publication);
  const bool expired = publication.info.expiry_ms != 0 && publication.info.expiry_ms <= now_ms;
  if (expired || message.redispatches > share::kMaxRedispatches) {
    no_member_for(publication, *message.group);
    return {};
  }
  // Copies: delivering may dispatch again and with that change the cache.
  const MatchEntry& entry = match(publication.tenant, publication.topic);
  std::vector<SharedTarget> targets = entry.groups;
  const dist::Matches kept = entry.routes;
  begin_inboxes();
  for (SharedTarget& target : targets) {
    if (*target.key != *message.group) continue;
    target.key = message.group;  // held until the next member has it: see wire/open_items.h
    forms_.reset(publication, now_ms);
    ++counters_.redispatched;
    if (deliver_shared(target, publication, message.redispatches, excluded)) {
      return {.matched = true, .pending = inserts_.size() != inserts_before_};
    }
  }
  if (!keep_unplaced_ || !keep_unplaced_(message)) no_member_for(publication, *message.group);
  return {};
}

}  // namespace skald::dispatch
