#include "mqtt/broker/assembly/loop_report.h"

#include <utility>

#include "config/problems/kinds.h"

namespace skald::broker {

using session::Session;

static StatList dispatch_stats(LoopState& loop) {
  const auto& dispatch = loop.dispatch.counters();
  const LoopStats::Totals& totals = loop.stats.totals();
  return {
      {"skald_unnamed_received_bytes_total", "bytes received from connections before their CONNACK",
       loop.workspace.counters.bytes_received},
      {"skald_dispatched_total", "publishes matched with subscriptions", dispatch.publications},
      {"skald_dispatched_unmatched_total", "publishes without any matching subscription",
       dispatch.no_subscribers},
      {"skald_matches_made_total", "matches that were not in the match cache",
       dispatch.matches_made},
      {"skald_dispatched_to_loops_total", "publishes handed to other loops of this node",
       dispatch.to_other_loops},
      {"skald_dispatched_to_inboxes_total", "publishes for persistent sessions",
       dispatch.to_inboxes},
      {"skald_shared_undeliverable_total",
       "QoS 0 messages for shared groups that found no connected member",
       dispatch.shared_undeliverable},
      {"skald_stale_routes_total", "matches that led to sessions that had already ended",
       totals.stale_routes},
      {"skald_publishes_refused_disk_full_total",
       "publishes refused for lack of room: on a disk, in memory or in a queue",
       totals.refused_disk_full},
  };
}

static StatList retained_stats(BrokerParts& parts) {
  const RetainedRepeats& repeats = parts.repeats;
  return {
      {"skald_retained_held", "publishes that wait until they are stored as retained messages",
       parts.held.size()},
      {"skald_retained_feeds", "sessions that are still being sent retained messages",
       parts.feeds.size()},
      {"skald_fed_lately",
       "topics that new subscriptions received live, remembered so that their retained messages "
       "are not sent again",
       parts.feeds.order().size()},
      {"skald_retained_cache_bytes",
       "large retained messages that were read from disk lately, or are being read",
       parts.feeds.cache().bytes()},
      {"skald_retained_repeats_total",
       "retained messages sent again, because a subscriber's last one on the topic was not kept",
       repeats.repeated()},
      {"skald_retained_repeats_waiting",
       "last messages of subscribers that wait to be compared with the retained ones",
       repeats.size()},
      {"skald_retained_repeats_skipped_total",
       "times that a subscriber may have kept a stale retained value, because too many waited",
       repeats.skipped()},
  };
}

static StatList stats_of(BrokerParts& parts) {
  StatList all = {
      {"skald_match_cache_bytes", "memory of the match caches",
       parts.loop.dispatch.match_cache_bytes()},
      {"skald_clients_attaching", "clients between CONNECT and CONNACK", parts.attachments.size()},
      {"skald_acks_waiting", "SUBACKs and UNSUBACKs that wait for routes to change",
       parts.subscriptions.size()},
      {"skald_inbox_operations_waiting",
       "operations on persistent sessions that are not answered yet", parts.inbox.size()},
      {"skald_inbox_waiting_bytes", "bytes of pending operations on persistent sessions",
       parts.inbox.waiting_bytes() + parts.inserts.fleet_bytes()},
      {"skald_handed_out_lately",
       "QoS 2 publishes and wills remembered so that subscribers get them once if a node fails",
       parts.loop.dispatch.handed_out()},
      {"skald_receivers_behind", "clients that publishers are waiting for",
       parts.loop.dispatch.back_pressure().receivers_behind() + parts.inbox.throttle().watched() +
           parts.appends.behind().size()},
      {"skald_publishers_held",
       "publishers that are paused, or have undelivered bytes on other loops",
       parts.loop.dispatch.back_pressure().publishers_held()},
      {"skald_slow_receivers_total",
       "times that a client was too slow for its publishers to wait any longer",
       parts.loop.dispatch.back_pressure().slow_receivers_total() +
           parts.inbox.throttle().slow_total()},
      {"skald_clients_stalled", "clients that have acknowledged nothing for a minute",
       parts.stalled.size()},
      {"skald_sys_values", "$SYS values cached by the event loops", parts.sys.size()},
      {"skald_traffic_sample_bytes",
       "memory of the samples behind `skald ctl busiest` and `topics`", parts.traffic.bytes()},
      {"skald_story_bytes", "memory of the ended and refused connections that are remembered",
       parts.stories->bytes()},
      {"skald_stories_forgotten_total", "clients whose past was dropped for admin.story_bytes",
       parts.stories->forgotten()},
      {"skald_delivery_channel_bytes",
       "bytes of publications that other nodes have not acknowledged yet",
       parts.nodes.waiting_bytes()},
      {"skald_delivery_channel_dropped_total",
       "publications dropped because too many bytes waited for another node",
       parts.nodes.dropped()},
      {"skald_lease_held_frames",
       "messages of other nodes that wait because this node has just lost its serve lease",
       parts.lease.frames()},
      {"skald_lease_held_clients",
       "clients whose packets wait for the serve lease or for admission",
       parts.connections.unleased()},
      {"skald_lease_held_wills", "due wills that wait because this node has no serve lease",
       parts.lease.wills()},
      {"skald_leader_change_entries", "sessions and publishers watched after a change of leader",
       parts.sessions.leader_changes().size()},
      {"skald_stream_readers", "subscriptions of connected clients to streams",
       parts.readers.size()},
      {"skald_stream_fetches", "open reads of streams; most wait at the end of a partition",
       parts.fetches.size()},
      {"skald_stream_buffer_bytes", "bytes that are read from streams, and not yet sent",
       parts.fetches.buffer_bytes()},
  };
  for (const Stat& stat : dispatch_stats(parts.loop)) all.push_back(stat);
  for (const Stat& stat : retained_stats(parts)) all.push_back(stat);
  return all;
}

static void note_awaited_receivers(BrokerParts& parts) {
  constexpr problem::Kind kSlow = problem::Kind::receiver_slow;
  problem::Symptoms& symptoms = parts.loop.workspace.symptoms;
  for (const Session* one : parts.loop.dispatch.back_pressure().awaited())
    symptoms.add(kSlow, one->tenant(), one->client_id(),
                 "the client takes its messages too slowly");
  for (const inbox::Name* one : parts.inbox.throttle().awaited())
    symptoms.add(kSlow, one->tenant, one->client_id, "the queue of its session is over half full");
  for (const QueueAppends::Pipeline* one : parts.appends.behind())
    symptoms.add(kSlow, one->tenant, queue::name_in(one->id), "the queue's workers do not keep up");
}

LoopReport report_of(BrokerParts& parts, bool as_changes) {
  LoopReport report;
  report.loop = parts.loop.index;
  report.unnamed = parts.loop.workspace.counters;
  report.stats = stats_of(parts);
  report.delivery_memory = parts.loop.workspace.delivery_memory.use();
  report.transit_memory = parts.loop.transit_memory.use();
  report.connections = parts.connections.size();
  report.shares_connections = parts.tenant_limits.shares_connections();
  report.most_affected = std::exchange(parts.loop.workspace.most_affected, {});
  note_awaited_receivers(parts);
  report.symptoms = parts.loop.workspace.symptoms.take();
  report.certificates = std::exchange(parts.traffic.certificates(), {});
  parts.filters.look(report.symptoms);
  parts.loop.stats.take_from(parts.loop.dispatch.drops());
  parts.loop.stats.report(report, as_changes);
  report.sys_tenants = parts.sys.take_new_tenants();
  return report;
}

}  // namespace skald::broker
