// The part of Dispatch that reports what happens to a message, for operators who trace its topic
// (mqtt/broker/trace/tracer.h).
#include <string>

#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/broker/trace/tracer.h"

namespace skald::dispatch {

using trace::What;

void Dispatch::tell_tracer(const mqtt::PublicationView& publication, What what,
                           std::string_view client, std::string_view reason) const {
  if (workspace_.tracer == nullptr) return;
  workspace_.tracer->tell({.what = what,
                           .message = publication,
                           .reason = reason,
                           .tenant = publication.tenant,
                           .client = client});
}

/// Traces the result of a match: forwarding to other nodes, and the reasons why clients do not get
/// the message. Deliveries are traced where they happen.
void Dispatch::trace_match(const MatchEntry& entry, const mqtt::PublicationView& publication,
                           const session::Session* publisher) {
  const std::string_view from =
      publisher == nullptr ? "" : std::string_view(publisher->client_id());
  const bool barred = inbox_rights_ != nullptr && trace_barred(publication);
  const std::size_t nodes = entry.routes.nodes.size();
  if (nodes > 0) {
    tell_tracer(publication, What::passed_on, from,
                "to " + std::to_string(nodes) + (nodes == 1 ? " other node" : " other nodes"));
  }
  const bool matched = nodes > 0 || !entry.receivers.empty() || entry.other_loops != 0 ||
                       entry.routes.inboxes != nullptr || !entry.groups.empty();
  if (matched) return;
  tell_tracer(publication, What::dropped, from,
              barred ? "no subscriber has permission to receive this topic"
                     : "nobody has subscribed to this topic");
}

/// Traces the persistent sessions that subscribe to the topic but lack permission to read it. The
/// normal match omits them, so this matches again. Returns true if there are any.
bool Dispatch::trace_barred(const mqtt::PublicationView& publication) {
  bool any = false;
  const auto judge = [&](std::string_view client_id, std::string_view user) {
    if (inbox_rights_->may_receive(publication.tenant, user, client_id, publication.topic))
      return true;
    any = true;
    tell_tracer(publication, What::dropped, client_id, session::kNotAuthorized.words);
    return false;
  };
  dist::Matches matches;
  tries_.routes.match(publication.tenant, publication.topic, matches, judge, options_.fleet_above);
  return any;
}

}  // namespace skald::dispatch
