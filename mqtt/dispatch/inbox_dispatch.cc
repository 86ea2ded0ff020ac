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

bool Dispatch::reaches_inboxes(std::string_view tenant, std::string_view topic) {
  const MatchEntry& entry = match(tenant, topic);
  return entry.routes.inboxes != nullptr || !entry.groups.empty();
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
    (logged ? inserts_ : unlogged_)
        .push_back(InboxDelivery(publication.share(), matches, own, logged));
    ++counters_.to_inboxes;
  }
}

PublishResult Dispatch::put_into(const std::shared_ptr<const dist::InboxMatches>& inbox,
                                 mqtt::PublicationView& publication) {
  ++counters_.publications;
  deliver_to_inboxes(inbox, publication);
  return {.matched = true, .pending = !inserts_.empty()};
}

}  // namespace skald::dispatch
