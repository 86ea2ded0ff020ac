// The part of the dispatch core that is about persistent sessions.
#include <algorithm>

#include "mqtt/dispatch/dispatch.h"

namespace skald::dispatch {

using codec::QoS;

namespace {

/// Of a topic with more inboxes, the rest are judged at delivery only: a match must not take long.
constexpr std::size_t kJudgedMax = 10'000;

}  // namespace

/// Whether the session of an inbox has the right to the topic that is matched.
bool Dispatch::may_receive(std::string_view tenant, std::string_view topic,
                           std::string_view client_id, std::string_view user) {
  return ++judged_ > kJudgedMax || inbox_rights_->may_receive(tenant, user, client_id, topic);
}

/// A message that one member may not read goes to another.
void Dispatch::bar_members(SharedTarget& target, std::string_view tenant, std::string_view topic) {
  for (std::size_t i = 0; i < target.group->size(); ++i) {
    const auto* member = std::get_if<dist::InboxMember>(&(*target.group)[i]);
    if (member == nullptr || !member->inbox.user) continue;
    const dist::InboxReceiver& inbox = member->inbox;
    if (!inbox_rights_->may_take(tenant, *inbox.user, inbox.inbox, topic)) {
      target.barred.push_back(inbox.inbox);
    }
  }
}

/// The delivery of this kind that the publication has, made now if it is the first.
InboxDelivery& Dispatch::delivery_of(mqtt::PublicationView& publication, bool logged) {
  std::vector<InboxDelivery>& deliveries = logged ? inserts_ : unlogged_;
  const std::size_t before = logged ? inserts_before_ : unlogged_before_;
  if (deliveries.size() == before) {
    deliveries.push_back(InboxDelivery(publication.share(), logged));
  }
  return deliveries.back();
}

bool Dispatch::reaches_inboxes(std::string_view tenant, std::string_view topic) {
  const MatchEntry& entry = match(tenant, topic);
  const auto is_inbox = [](const auto& member) {
    return std::holds_alternative<dist::InboxMember>(member->member);
  };
  return entry.routes.inboxes != nullptr ||
         std::any_of(entry.groups.begin(), entry.groups.end(), [&](const SharedTarget& target) {
           const auto& members = target.group->members;
           return std::any_of(members.begin(), members.end(), is_inbox);
         });
}

void Dispatch::begin_inboxes() {
  inserts_before_ = inserts_.size();
  unlogged_before_ = unlogged_.size();
}

/// The inboxes of the publication's own subscriptions.
void Dispatch::deliver_to_inboxes(const std::shared_ptr<const dist::InboxMatches>& matches,
                                  mqtt::PublicationView& publication) {
  const dist::InboxMatches::NoLocal* own = nullptr;
  if (publication.info.publisher.epoch.number.value == 0) {  // of a persistent session
    const auto found = std::find_if(matches->no_local.begin(), matches->no_local.end(),
                                    [&](const dist::InboxMatches::NoLocal& one) {
                                      return one.publisher == publication.info.publisher.epoch;
                                    });
    if (found != matches->no_local.end()) own = &*found;
    if (own != nullptr && !own->instead) {
      tell_tracer(publication, trace::What::dropped, matches->inboxes[own->inbox].inbox, kNoLocal);
    }
  }
  const bool to_log = publication.info.qos != QoS::at_most_once;
  for (const bool logged : {true, false}) {
    const bool any = logged ? to_log && matches->reaches(QoS::at_least_once, own)
                            : matches->reaches(QoS::at_most_once, own) ||
                                  (!to_log && matches->reaches(QoS::at_least_once, own));
    if (!any) continue;
    InboxDelivery& delivery = delivery_of(publication, logged);
    delivery.matches_ = matches;
    delivery.own_ = own;
    ++counters_.to_inboxes;
  }
}

PublishResult Dispatch::put_into(const std::shared_ptr<const dist::InboxMatches>& inbox,
                                 mqtt::PublicationView& publication) {
  ++counters_.publications;
  begin_inboxes();
  deliver_to_inboxes(inbox, publication);
  return {.matched = true, .pending = inserts_.size() != inserts_before_};
}

/// The persistent member of a group that was chosen. Its inbox answers later.
void Dispatch::deliver_to_member_inbox(const topic::Ref<const dist::GroupMemberEntry>& member,
                                       const SharedTarget& target,
                                       mqtt::PublicationView& publication,
                                       std::uint32_t redispatches, const Tried& tried) {
  const dist::InboxReceiver& inbox = std::get<dist::InboxMember>(member->member).inbox;
  const bool logged = std::min(inbox.qos, publication.info.qos) != QoS::at_most_once;
  delivery_of(publication, logged).shared_.push_back({member, target.key, redispatches, tried});
  ++counters_.to_inboxes;
}

}  // namespace skald::dispatch
