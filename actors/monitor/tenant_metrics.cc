#include "actors/monitor/tenant_metrics.h"

#include <algorithm>

#include "config/base/store_kind.h"

namespace skald::actors {

namespace {

StatList tenant_stats(const admin::TenantSummary& t) {
  const session::Counters& traffic = t.stats.traffic;
  return {
      {"skald_clients_connected", "connected clients", t.stats.clients},
      {"skald_client_connects_total", "clients that connected successfully", t.stats.clients_total},
      {"skald_received_bytes_total", "bytes received from clients", traffic.bytes_received},
      {"skald_sent_bytes_total", "bytes sent to clients", traffic.bytes_sent},
      {"skald_packets_received_total", "MQTT packets received from clients",
       traffic.packets_received},
      {"skald_packets_sent_total", "MQTT packets sent to clients", traffic.packets_sent},
      {"skald_publishes_received_total", "PUBLISH packets received from clients",
       traffic.publishes_received},
      {"skald_publishes_received_payload_bytes_total", "payload bytes of PUBLISH packets received",
       traffic.payload_bytes_received},
      {"skald_publishes_refused_total",
       "PUBLISH packets refused for their topic, payload format or QoS", traffic.publishes_refused},
      {"skald_publishes_sent_total", "PUBLISH packets sent to clients", traffic.deliveries},
      {"skald_publishes_sent_payload_bytes_total", "payload bytes of PUBLISH packets sent",
       traffic.payload_bytes_sent},
      {"skald_deliveries_queued_total",
       "messages that had to wait because a client had too many in flight",
       traffic.deliveries_queued},
      {"skald_retained_feeds_stepped_back_total",
       "times that live messages passed the retained messages of a new subscription",
       traffic.feeds_stepped_back},
      {"skald_refused_by_rights_total",
       "publishes and subscriptions refused for lack of permission", t.stats.refused_by_rights},
      {"skald_refused_by_limits_total",
       "connections, subscriptions and publishes above a limit of the tenant",
       t.stats.refused_by_limits},
      {"skald_retained_refused_total", "retained messages refused by the limits on them",
       t.stats.retained_refused},
      {"skald_subscriptions", "subscriptions of all sessions", t.subscriptions()},
      {"skald_shared_subscriptions", "shared subscriptions of all sessions",
       t.shared_subscriptions()},
      {"skald_retained_messages", "retained messages", t.retained.messages},
      {"skald_retained_bytes", "bytes of retained messages, with topics and properties",
       t.retained.bytes},
      {"skald_sessions", "sessions, connected or not",
       t.inboxes.sessions + t.stats.in_memory_sessions},
      {"skald_sessions_online", "sessions with a connected client",
       t.inboxes.online + t.stats.in_memory_sessions},
      {"skald_sessions_expired_total", "sessions that expired before their client returned",
       t.inboxes.expired},
      {"skald_queued_messages", "messages in the queues of persistent sessions",
       t.inboxes.messages},
      {"skald_queued_bytes", "bytes in the queues of persistent sessions", t.inboxes.bytes},
      {"skald_queues", "declared queues and shared groups with a replica on this node",
       t.queues.queues},
      {"skald_queues_messages", "messages in the queues and groups with a replica on this node",
       t.queues.messages},
      {"skald_queues_bytes", "bytes in the queues and groups with a replica on this node",
       t.queues.bytes},
      {"skald_stream_overtaken_total",
       "times that a reader of a stream has missed messages, because they were erased",
       t.stats.overtaken},
      {"skald_wills_published_total", "wills published", t.inboxes.wills},
      {"skald_presence_waiting_bytes",
       "bytes of presence events that have not reached all subscribers yet",
       t.inboxes.presence_bytes},
      {"skald_presence_dropped_total",
       "connections without presence events, because too many waited", t.inboxes.presence_dropped},
  };
}

StatList own_client_stats(const admin::TenantSummary& t) {
  return {
      {"skald_internal_clients_connected", "internal clients, such as those of bridges and sinks",
       t.stats.own_clients},
      {"skald_internal_publishes_received_total",
       "the part of skald_publishes_received_total that is from internal clients",
       t.stats.own_traffic.publishes_received},
      {"skald_internal_publishes_sent_total",
       "the part of skald_publishes_sent_total that is to internal clients",
       t.stats.own_traffic.deliveries},
  };
}

StatList queue_stats(const admin::QueueInfo& queue) {
  return {
      {"skald_queue_waiting",
       "messages that wait in a declared queue or shared group that this node leads",
       queue.waiting},
      {"skald_queue_claimed", "messages of the queue that consumers hold", queue.claimed},
      {"skald_queue_bytes", "bytes of the queue's waiting and claimed messages", queue.bytes},
      {"skald_queue_limit_bytes", "size at which the queue is full; 0 for a group without a limit",
       queue.max_bytes},
      {"skald_queue_oldest_age_seconds", "age of the queue's oldest message, waiting or claimed",
       queue.oldest_age_s},
      {"skald_queue_consumers", "connected consumers of the queue", queue.consumers},
  };
}

StatList stream_stats(const admin::StreamInfo& stream) {
  return {
      {"skald_stream_messages", "messages in the partitions of a stream that this node leads",
       stream.messages},
      {"skald_stream_bytes", "bytes in those partitions", stream.bytes},
      {"skald_stream_limit_bytes", "max_bytes of the whole stream", stream.max_bytes},
      {"skald_stream_oldest_age_seconds", "age of the oldest message in those partitions",
       stream.oldest_age_s},
      {"skald_stream_appended_total", "messages that those partitions have taken", stream.appended},
      {"skald_stream_refused_total", "publishes that they have refused for lack of room",
       stream.refused},
      {"skald_stream_dropped_total", "messages of QoS 0 that they have dropped for lack of room",
       stream.dropped},
  };
}

/// Adds one sample for each field of `record`. The extra `label` holds the field's name.
void add_record(auto record, Labels labels, const char* label, const char* name, const char* help,
                Families& out) {
  labels.push_back({label, ""});
  for (const admin::FieldRef& field : record.fields()) {
    labels.back().value = field.name;
    out.add(labels, {{name, help, field.number()}});
  }
}

void add_tenant(const std::string& name, const admin::TenantSummary& tenant, Families& out) {
  const Labels labels{{"tenant", name}};
  out.add(labels, tenant_stats(tenant));
  out.add(labels, own_client_stats(tenant));
  for (const auto& [reason, label, ground] : mqtt::kDropReasons) {
    out.add({{"tenant", name}, {"reason", label}},
            {{"skald_messages_dropped_total",
              "messages that did not reach a receiver; each is counted on one node",
              tenant.stats.traffic.dropped[reason]}});
  }
  add_record(admin::counts_of(tenant.queues.counters), labels, "kind", "skald_queues_handled_total",
             "sum of skald_queue_handled_total over all queues and groups with a replica on this "
             "node, including deleted ones",
             out);
  add_record(admin::drops_of(tenant.queues.counters), labels, "reason",
             "skald_queues_dropped_total", "skald_queue_dropped_total, likewise", out);
}

void add_queue(const admin::QueueInfo& queue, Families& out) {
  const Labels labels{{"tenant", queue.tenant}, {"queue", queue.name}};
  out.add(labels, queue_stats(queue));
  add_record(queue.counts, labels, "kind", "skald_queue_handled_total",
             "messages since the queue was made: appended, settled, returned, refused, repeated, "
             "dead_letters",
             out);
  add_record(queue.dropped, labels, "reason", "skald_queue_dropped_total",
             "messages that the queue has dropped", out);
}

}  // namespace

void add_round_metrics(const admin::NodeSummary& summary,
                       const std::vector<admin::StoreReport>& stores,
                       const broker::EventCounts& events, Families& out) {
  out.add({}, summary.of_loops);
  for (std::size_t i = 0; i < stores.size(); ++i)
    out.add({{"store", store_name(kStoreKinds[i])}}, stores[i].stats);
  for (std::size_t kind = 0; kind < broker::kEventKinds; ++kind) {
    out.add({{"kind", std::string(event_name(static_cast<broker::EventKind>(kind)))}},
            {{"skald_events_total", "events by kind", summary.events[kind] + events[kind]}});
  }
}

void add_tenant_metrics(const admin::NodeSummary& summary, Families& out) {
  const admin::QueuesReport& queues = summary.queues;
  std::size_t listed = 0;
  for (auto at = summary.tenants.begin(); at != summary.tenants.end() && listed < kMetricTenants;
       ++at, ++listed)
    add_tenant(at->first, at->second, out);
  for (const admin::QueueInfo& queue : queues.listed) add_queue(queue, out);
  const StatList rest = {
      {"skald_tenants_not_listed", "tenants that are left out of these metrics",
       summary.tenants.size() - listed},
      {"skald_queues_not_listed",
       "queues and groups led by this node that have no metrics of their own", queues.not_listed},
      {"skald_queues_remembered",
       "publishers and former members that queues remember, to recognise repeated requests",
       queues.remembered},
      {"skald_queues_forgotten_total",
       "publishers and former members that queues forgot early for lack of room; a QoS 2 publish "
       "could then be queued twice",
       queues.forgotten},
  };
  out.add({}, rest);
  for (const admin::StreamInfo& stream : *queues.streams)
    out.add({{"tenant", stream.tenant}, {"stream", stream.name}}, stream_stats(stream));
}

}  // namespace skald::actors
