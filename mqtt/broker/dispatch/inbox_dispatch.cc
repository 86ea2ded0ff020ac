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

bool Dispatch::may_receive(const dist::InboxRoute& route,
                           const mqtt::PublicationView& publication) const {
  if (sinks_ && bridge::is_removed(*sinks_, publication.tenant, route.key())) return false;
  return inbox_rights_ == nullptr || inbox_rights_->may_receive(publication.tenant, route.tail(),
                                                                route.key(), publication.topic);
}

bool Dispatch::would_store(const dist::InboxMatches& matches, std::string_view client_id,
                           const mqtt::PublicationView& publication) const {
  const bool is_own =
      publication.info.publisher.epoch == mqtt::persistent_epoch(publication.tenant, client_id);
  const topic::HashedKey key = tries_.routes.tries().hashed(client_id);
  return std::ranges::any_of(matches.filters(), [&](const dist::InboxRoutes& routes) {
    const dist::InboxRoute* route = routes.find_entry(key);
    return route != nullptr && route->value.qos != QoS::at_most_once &&
           !(is_own && route->value.no_local) && may_receive(*route, publication);
  });
}

void Dispatch::deliver_slice(const mqtt::PublicationRef& publication,
                             std::vector<const dist::InboxRoute*> routes) {
  mqtt::PublicationView view = mqtt::PublicationView::of(publication);
  std::erase_if(routes, [&](const dist::InboxRoute* one) { return !may_receive(*one, view); });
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
  const dist::InboxMatches::NoLocal* own = matches->own_of(publication.info.publisher.epoch);
  if (own != nullptr && !own->instead)
    tell_tracer(publication, trace::What::dropped, matches->inboxes[own->inbox].inbox, kNoLocal);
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
