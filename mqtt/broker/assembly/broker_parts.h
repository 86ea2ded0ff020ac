// The parts of one loop's broker, in the order of their construction. Each handles one concern, and
// knows only parts declared before it. Only the classes of this folder know them all.
//
// Owned by the broker.
#pragma once

#include <cstdint>
#include <memory>

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/connections/departures.h"
#include "mqtt/broker/connections/drain.h"
#include "mqtt/broker/connections/end_reports.h"
#include "mqtt/broker/connections/evacuation.h"
#include "mqtt/broker/connections/message_sources.h"
#include "mqtt/broker/connections/overdue_answers.h"
#include "mqtt/broker/connections/stalled_clients.h"
#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/definitions/file_edits.h"
#include "mqtt/broker/definitions/filter_watch.h"
#include "mqtt/broker/direct/fleet_commands.h"
#include "mqtt/broker/direct/receipt_calls.h"
#include "mqtt/broker/loop/idle_mode.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/lease_barrier.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/monitoring/stories.h"
#include "mqtt/broker/monitoring/traffic.h"
#include "mqtt/broker/publishing/backfills.h"
#include "mqtt/broker/publishing/client_publishes.h"
#include "mqtt/broker/publishing/held_publishes.h"
#include "mqtt/broker/publishing/inbox_inserts.h"
#include "mqtt/broker/publishing/node_deliveries.h"
#include "mqtt/broker/publishing/operator_publishes.h"
#include "mqtt/broker/publishing/presence_events.h"
#include "mqtt/broker/publishing/publish_admission.h"
#include "mqtt/broker/publishing/queue_intents.h"
#include "mqtt/broker/publishing/remote_holds.h"
#include "mqtt/broker/publishing/stored_limits.h"
#include "mqtt/broker/publishing/wills.h"
#include "mqtt/broker/queues/consumers.h"
#include "mqtt/broker/queues/declared_queues.h"
#include "mqtt/broker/queues/sink_calls.h"
#include "mqtt/broker/retained/retained_feeds.h"
#include "mqtt/broker/retained/retained_repeats.h"
#include "mqtt/broker/sessions/attachments.h"
#include "mqtt/broker/sessions/persistent_sessions.h"
#include "mqtt/broker/streams/declared_streams.h"
#include "mqtt/broker/streams/journal_calls.h"
#include "mqtt/broker/streams/stream_readers.h"
#include "mqtt/broker/subscriptions/subscriptions.h"
#include "mqtt/broker/subscriptions/sys_feed.h"

namespace skald::broker {

struct BrokerParts {
  BrokerParts(const Node& node, std::uint16_t index, mqtt::TimeMs now_ms)
      : loop(node, index, now_ms, Connection::kCalls) {}
  ~BrokerParts() { loop.dispatch.back_pressure().detach_pauses(); }

  LoopState loop;
  LeaseBarrier lease{loop.node.shared, loop.node.options.cluster.time_scale};
  Connections connections{loop};
  Drain drain{loop.node.loops};
  Evacuation evacuation{loop, connections, lease, drain};
  StalledClients stalled{loop, connections};
  OverdueAnswers overdue{loop, connections};
  const std::shared_ptr<Stories> stories =
      loop.node.stories
          ? loop.node.stories
          : std::make_shared<Stories>(loop.node.options.admin.story_bytes / loop.node.loops);
  EndReports end_reports{loop, connections, lease, drain, *stories};
  Traffic traffic{loop.node.seed + loop.index, loop.now_ms};
  TenantLimits tenant_limits{loop};
  StoredLimits stored_limits{loop};
  SysFeed sys{loop};
  InboxCalls inbox{loop};
  RetainedFeeds feeds{loop, inbox};
  RetainedRepeats repeats{loop, feeds.order()};
  Departures departures{loop, inbox};
  Attachments attachments{loop, inbox, departures};
  DirectMessages direct{loop, inbox};
  ReceiptCalls receipts{loop, inbox, tenant_limits};
  FleetCommands fleet_commands{loop, receipts};
  QueueCalls queues{loop, inbox};
  Consumers consumers{loop, queues, departures};
  SinkCalls sink_calls{loop, queues, consumers, feeds};
  PersistentSessions sessions{loop, inbox, feeds, repeats, direct, consumers};
  OpenPublishes open{loop, departures, sessions};
  NodeDeliveries nodes{loop, open};
  RemoteHolds remote_holds{loop};
  InboxInserts inserts{loop, {tenant_limits, stored_limits, inbox, open}};
  QueueAppends appends{loop, queues, open, stored_limits};
  DeclaredQueues declared{loop, queues};
  DeclaredStreams streams{loop, inbox, queues};
  BridgeSessions bridges{loop, inbox, queues, tenant_limits};
  FileEdits edits{loop, declared, streams, bridges};
  FilterWatch filters{loop, traffic};
  StreamFetches fetches{loop};
  Histories histories{loop, fetches};
  JournalCalls journal{loop, inbox, queues, histories};
  Backfills backfills{loop, queues, appends, histories};
  StreamReaders readers{loop, inbox, fetches, histories};
  MessageSources sources{loop, {&direct, &consumers, &readers, &feeds}};
  Publishes publishes{loop, open, nodes, {&nodes, &inserts, &appends}};
  HeldPublishes held{loop, {stored_limits, inbox, open, appends, publishes}};
  PublishAdmission admission{loop, {tenant_limits, inbox, inserts, appends, held}};
  Ingress ingress{loop, {admission, open, held, publishes}};
  ClientPublishes client_publishes{
      loop, {connections, traffic, tenant_limits, direct, open, nodes, publishes, held, ingress}};
  Wills wills{loop, tenant_limits, evacuation, ingress};
  StandIns stand_ins{loop, lease, nodes, ingress};
  OperatorPublishes operator_publishes{loop, traffic, tenant_limits, stand_ins};
  DueMessages due{loop, queues, stand_ins};
  QueueIntents intents{loop, queues, appends, due};
  PresenceEvents presence{loop, lease, ingress};
  Subscriptions subscriptions{
      loop, {tenant_limits, inbox, departures, feeds, sys, queues, consumers, readers}};
  IdleMode idle_mode;
};

}  // namespace skald::broker
