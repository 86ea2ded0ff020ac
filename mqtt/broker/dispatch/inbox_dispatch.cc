// The part of the dispatch core that handles persistent sessions.
#include <algorithm>

#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/connectors/bridge/bridge_list.h"

namespace skald::dispatch {

using codec::QoS;

/// Adds the deliveries for the matching inboxes to inserts_ and unlogged_. If there are any, counts
/// the publication once.
void Dispatch::deliver_to_inboxes(const std::shared_ptr<const dist::InboxMatches>& matches,
                                  mqtt::PublicationView& publication) {
  if (list_deliveries(matches, publication) > 0) ++counters_.to_inboxes;
}

void Dispatch::deliver_slice(const mqtt::PublicationRef& publication,
                             std::vector<const dist::InboxRoute*> routes) {
  mqtt::PublicationView view = mqtt::PublicationView::of(publication);
  std::erase_if(routes, [&](const dist::InboxRoute* one) {
    if (sinks_ && bridge::is_removed(*sinks_, view.tenant, one->key())) return true;
    return inbox_rights_ != nullptr &&
           !inbox_rights_->may_receive(view.tenant, one->tail(), one->key(), view.topic);
  });
  if (!routes.empty())
    list_deliveries(dist::InboxMatches::of(view.tenant, std::move(routes)), view);
}

/// Returns the number of deliveries added to inserts_ and unlogged_.
std::size_t Dispatch::list_deliveries(const std::shared_ptr<const dist::InboxMatches>& matches,
                                      mqtt::PublicationView& publication) {
  if (matches->is_fleet()) {
    inserts_.push_back(InboxDelivery(publication.share(), matches, nullptr, true));
    return 1;
  }
  std::size_t listed = 0;
  const dist::InboxMatches::NoLocal* own = nullptr;
  // For No Local, look for the publisher's own inbox among the matches. This needs a publisher id
  // that is derived from a client id; such ids have epoch number 0 (mqtt::persistent_epoch).
  if (publication.info.publisher.epoch.number.value == 0) {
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
    ++listed;
  }
  return listed;
}

PublishResult Dispatch::put_into(const std::shared_ptr<const dist::InboxMatches>& inbox,
                                 mqtt::PublicationView& publication) {
  ++counters_.publications;
  deliver_to_inboxes(inbox, publication);
  return {.matched = true, .pending = !inserts_.empty()};
}

}  // namespace skald::dispatch
