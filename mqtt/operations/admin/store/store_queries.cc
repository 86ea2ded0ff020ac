#include "mqtt/operations/admin/store/store_queries.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <map>
#include <utility>

#include "config/base/hex.h"
#include "kv/timing.h"
#include "mqtt/node/stores/dist_service.h"
#include "mqtt/node/stores/inbox_peers.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/node/stores/retain_service.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/message_row.h"
#include "mqtt/operations/admin/store/queue_queries.h"
#include "mqtt/operations/admin/store/receipt_queries.h"
#include "mqtt/operations/admin/store/store_commands.h"
#include "mqtt/operations/admin/store/stream_queries.h"
#include "mqtt/operations/admin/trial/trial_part.h"
#include "mqtt/state/inbox/keys.h"

namespace skald::admin {

namespace {

constexpr std::size_t kAtOnce = 200;
constexpr std::size_t kWeighedAtOnce = 1000;  // most of them need no row
constexpr std::size_t kIdDigits = 16;
constexpr std::uint64_t kLongWaitMs = 1000;
constexpr std::uint32_t kFetchBytes = 1 << 20;

ClientInfo describe_stored(const inbox::Session& session, WallTime wall) {
  ClientInfo info;
  const inbox::Name name = inbox::name_of(session.key());
  info.name = {name.tenant, name.client_id};
  info.user = session.user();
  info.persistent = true;
  info.since_ms = session.online() ? 0 : wall.of(session.left_ms);
  info.last_reason = inbox::word_for(session.reason);
  info.expires_s = session.inbox->idle.is_overdue ? inbox::kNeverExpires : session.expiry_s;
  info.subscriptions = session.inbox->subscriptions.size();
  info.queued = session.inbox->traffic().messages.size();
  info.queued_bytes = session.inbox->traffic().counted_bytes;
  return info;
}

bool fits(const ListClients& question, const ClientInfo& info) {
  return (question.tenant.empty() || info.name.tenant == question.tenant) &&
         question.fits_id(info.name.id) && info.user.starts_with(question.user) &&
         info.name > question.after;
}

/// Scans up to `left` sessions of the ranges that this node leads, after `resume`, and visits the
/// persistent ones. Returns where to resume (a range id and a session's key), or empty at the end.
std::string each_session(host::Store& store, const std::string& resume, std::size_t left,
                         absl::FunctionRef<void(const inbox::Session&)> visit) {
  if (store.host() == nullptr) return {};
  for (const auto& [id, range] : store.host()->ranges()) {
    const std::string number = hex_id(id.value);
    const bool goes_on = resume.starts_with(number);
    if (!goes_on && number < resume) continue;
    if (!range->initialised() || range->needs_rebuild() || !range->leads_up_to_date()) continue;
    std::string_view last = goes_on ? std::string_view(resume).substr(kIdDigits) : "";
    stores::inbox_of(*range).visit_sessions(last, [&](const inbox::Session& session) {
      if (session.inbox != nullptr) visit(session);
      last = session.key();
      return --left > 0;
    });
    if (left == 0) return number + std::string(last);
  }
  return {};
}

Part part(host::Store& store, const ListClients& question, const std::string& resume,
          WallTime wall) {
  Clients found;
  // A search by address finds nothing here, because offline clients have no address.
  if (!question.address.empty()) return {std::move(found), {}};
  std::string next = each_session(store, resume, kAtOnce, [&](const inbox::Session& session) {
    if (question.state == (session.online() ? "away" : "connected")) return;
    ClientInfo one = describe_stored(session, wall);
    // Normally the `connected` flag comes from the row that the client's event loop reports. That
    // row has no queue size, so it may miss the page when the list is sorted by queue size. In
    // that case, set the flag here too.
    one.connected = session.online() && !question.sort.empty();
    if (one.connected) one.node = session.epoch->epoch.node;
    if (fits(question, one)) found.clients.push_back(std::move(one));
  });
  return {std::move(found), std::move(next)};
}

/// Scans the queues, the streams, and then the sessions. A position in the last two begins with its
/// mark.
Part part(host::Store& store, const ShowUsage& question, const std::string& resume) {
  constexpr char kAtStreams = '$', kAtSessions = '/';
  if (resume.starts_with(kAtStreams)) {
    Part streams = holding_streams(store, question, resume.substr(1));
    streams.resume.insert(0, 1, streams.resume.empty() ? kAtSessions : kAtStreams);
    return streams;
  }
  if (!resume.starts_with(kAtSessions)) {
    Part queues = holding_queues(store, question, resume);
    if (queues.resume.empty()) queues.resume.push_back(kAtStreams);
    return queues;
  }
  const std::uint64_t most = rows_of(question.limit);
  std::multimap<std::uint64_t, const inbox::Session*> largest;
  const auto weigh = [&](const inbox::Session& session) {
    const inbox::Traffic& traffic = session.inbox->traffic();
    if (traffic.messages.empty() ||
        (largest.size() == most && traffic.counted_bytes <= largest.begin()->first) ||
        !question.includes(inbox::name_of(session.key()).tenant))
      return;
    largest.emplace(traffic.counted_bytes, &session);
    if (largest.size() > most) largest.erase(largest.begin());
  };
  const std::string next = each_session(store, resume.substr(1), kWeighedAtOnce, weigh);
  RoomUsage found;
  for (const auto& [bytes, session] : largest) {
    const inbox::Name name = inbox::name_of(session->key());
    found.holders.push_back({"session", name.tenant, name.client_id,
                             session->inbox->traffic().messages.size(), bytes, session->online()});
  }
  return {std::move(found), next.empty() ? next : kAtSessions + next};
}

const inbox::Session* find_stored(host::Store& store, const ClientName& name) {
  const inbox::Name known{name.tenant, name.id};
  range::Range* range = store.placement().led_here(inbox::inbox_prefix(known));
  const inbox::Session* session =
      range == nullptr ? nullptr : stores::inbox_of(*range).session(known);
  return session == nullptr || session->inbox == nullptr ? nullptr : session;
}

Part part(host::Store& store, const ShowClient& question, const std::string&, WallTime wall) {
  ClientDetail found;
  const inbox::Session* session = find_stored(store, question.name);
  if (session == nullptr) return {std::move(found), {}};
  found.client.push_back(describe_stored(*session, wall));
  session->inbox->subscriptions.for_each([&](std::string_view filter,
                                             const inbox::Subscription& one) {
    if (filter <= question.after || found.subscriptions.size() > rows_of(question.limit)) return;
    found.subscriptions.push_back({std::string(filter), static_cast<std::uint64_t>(one.options.qos),
                                   one.id, one.options.no_local, one.options.retain_as_published});
  });
  return {std::move(found), {}};
}

Part part(host::Store& store, const ShowQueue& question, const std::string&, WallTime wall) {
  Queue found;
  const inbox::Name name{question.name.tenant, question.name.id};
  if (find_stored(store, question.name) == nullptr) return {std::move(found), {}};
  found.found = true;
  const broker::MessagesFetched fetched =
      stores::fetch_messages({.name = name,
                              .session = 0,
                              .from = question.after + 1,
                              .max_messages = static_cast<std::uint32_t>(rows_of(question.limit)),
                              .max_bytes = kFetchBytes},
                             store.placement().led_here(inbox::inbox_prefix(name)), store);
  for (const inbox::Message& message : fetched.messages) {
    QueuedMessage& row = found.messages.emplace_back();
    row.seq = message.seq;
    row.qos = static_cast<std::uint64_t>(message.qos);
    describe(*message.publication, wall, row);
  }
  found.more = !fetched.at_tail;
  return {std::move(found), {}};
}

/// Tries a change of rights on an absent session, and on its messages from `from` on; 0 is the
/// beginning. Returns the message at which to go on, or 0 at the end.
inbox::Seq try_session(host::Store& store, const inbox::Session& session, inbox::Seq from,
                       TrialPart& part) {
  if (session.online()) return 0;
  const inbox::Name stored = inbox::name_of(session.key());
  const ClientName name{stored.tenant, stored.client_id};
  const std::vector<RightsChange> changes = part.changes_of_absent(name, session.user());
  if (changes.empty()) return 0;
  const auto add = [&](const char* kind, const auto& loss_of) {
    part.spend();
    return std::ranges::any_of(
        changes, [&](const RightsChange& one) { return part.add(kind, loss_of(one), 1, &name); });
  };
  if (from == 0) {
    add(Finding::kRefused, std::mem_fn(&RightsChange::of_login));
    bool loses = false;
    session.inbox->subscriptions.for_each([&](std::string_view filter, const inbox::Subscription&) {
      loses = loses || add(Finding::kSubscriptions,
                           [filter](const auto& one) { return one.of_subscription(filter); });
    });
  }
  if (session.inbox->traffic().messages.empty()) return 0;
  const broker::MessagesFetched fetched =
      stores::fetch_messages({.name = stored,
                              .session = 0,
                              .from = std::max<inbox::Seq>(from, 1),
                              .max_messages = TrialPart::kAtOnce,
                              .max_bytes = kFetchBytes},
                             store.placement().led_here(inbox::inbox_prefix(stored)), store);
  for (const inbox::Message& message : fetched.messages) {
    const std::string_view topic = message.publication->topic();
    part.spend(message.publication->size_bytes() * TrialPart::kAtOnce / kFetchBytes);
    add(Finding::kQueued,
        [topic](const auto& one) { return one.of(auth::Action::receive, topic); });
  }
  return fetched.failed || fetched.at_tail ? 0 : fetched.next;
}

/// A position has the next message of a session, a space, and the position before that session.
Part try_sessions(host::Store& store, const Node& node, const TryOnTraffic& question,
                  const std::string& resume) {
  if (question.keys.empty()) return {Trial{}, {}};
  TrialPart part(question, node, resume);
  inbox::Seq from = std::strtoull(part.position().c_str(), nullptr, 10);
  std::string at = part.position().substr(part.position().find(' ') + 1);
  for (; part.has_room(); part.spend()) {
    const inbox::Seq first = std::exchange(from, 0);
    const std::string next = each_session(store, at, 1, [&](const inbox::Session& session) {
      from = try_session(store, session, first, part);
    });
    if (next.empty()) return part.finish({});
    if (from == 0) at = next;
  }
  return part.finish(std::to_string(from) + " " + at);
}

/// Lists requests that have waited at least kLongWaitMs, for another node's answer or for a commit.
Part part(host::Store& store, const ListWaits& question, const std::string&) {
  Waits found;
  for (const host::Requests::Open& request : store.requests().all()) {
    const std::uint64_t waits_ms = store.now_ms() - std::min(store.now_ms(), request.since_ms);
    if (waits_ms < kLongWaitMs || request.is_answered) continue;
    if (found.waits.size() == rows_of(question.limit)) break;
    found.waits.push_back(
        {store.node(), "request", "to the store " + store.options().name, waits_ms,
         request.at ? "node " + hex_id(request.at.value) + " has not answered"
                    : std::string("no majority of the range's copies has committed it")});
  }
  return {std::move(found), {}};
}

Part part(host::Store& store, const ListCopies&, const std::string&) {
  Copies found;
  if (store.host() == nullptr || store.condition() == landscape::Condition::log_only)
    return {std::move(found), {}};
  for (const auto& [id, range] : store.host()->ranges()) {
    if (!range->initialised()) continue;
    const raft::MemoryLog& log = range->durable_log();
    found.copies.push_back({.node = store.node(),
                            .store = store.options().name,
                            .range = id,
                            .led = static_cast<bool>(range->raft().leader()),
                            .conf_ver = range->epoch().conf_ver,
                            .term = log.term(log.last_index()).value_or(0),
                            .last = log.last_index()});
  }
  return {std::move(found), {}};
}

std::uint64_t follower_lag(host::Store& store) {
  std::uint64_t lag = 0;
  for (const auto& [id, replica] : store.replicas()) {
    const raft::Raft& raft = replica->range().raft();
    if (!raft.leads()) continue;
    raft::Index least = raft.commit();
    for (const auto& [follower, progress] : raft.progress())
      least = std::min(least, progress.match);
    lag += raft.commit() - least;
  }
  return lag;
}

/// Adds the tenants that have changed, or all.
void report_tenants(stores::Service& service, bool wants_all, StoreReport& to) {
  auto names = std::exchange(service.changed_tenants(), {});
  if (service.kind() == StoreKind::dist) return;
  const bool is_inbox = service.kind() == StoreKind::inbox;
  const auto name_all = [&names](const auto&... usages) {
    (std::ranges::for_each(usages, [&names](const auto& one) { names.insert(one.first); }), ...);
  };
  std::vector<range::Range*> ranges;
  for (const auto& [id, replica] : service.store().replicas()) {
    if (!replica->has_machine()) continue;
    range::Range& range = *ranges.emplace_back(&replica->range());
    if (!wants_all) continue;
    is_inbox ? name_all(stores::inbox_of(range).usages(), stores::inbox_of(range).queues().usages())
             : name_all(stores::retained_of(range).usages());
  }
  for (const std::string& name : names) {
    const auto add_own = [&name]<class T>(T& sum, const auto& usages) {
      if (const auto found = usages.find(name); found != usages.end())
        broker::add_fields<T>(sum, found->second);
    };
    if (!is_inbox) {
      auto& sum = to.retained.emplace_back(name, retain::StateMachine::Usage{}).second;
      for (range::Range* range : ranges) add_own(sum, stores::retained_of(*range).usages());
      continue;
    }
    InboxStats& sum = to.inboxes.emplace_back(name, InboxStats{}).second;
    for (range::Range* range : ranges) {
      add_own(range->leads_up_to_date() ? sum.led : sum.inboxes, stores::inbox_of(*range).usages());
      add_own(sum.queues, stores::inbox_of(*range).queues().usages());
    }
    broker::add_fields(sum.inboxes, sum.led);
  }
}

/// Requires: the store's data is open.
StatList stats_of_store(stores::Service& service) {
  host::Store& store = service.store();
  std::uint64_t ranges = 0, routes = 0, intents = 0, disk_bytes = 0;
  for (const auto& [id, replica] : store.replicas()) {
    ranges += replica->range().initialised() ? 1 : 0;
    if (!replica->has_machine()) continue;
    if (service.kind() == StoreKind::dist) routes += stores::routes_of(replica->range()).size();
    if (service.kind() != StoreKind::inbox) continue;
    inbox::StateMachine& machine = stores::inbox_of(replica->range());
    intents += machine.outbox_size() + machine.evictions().size();
  }
  if (!store.options().in_memory) {
    for (const store::ReplicaRecord& record : store.data().replicas())
      disk_bytes += store.data().approximate_bytes(record.extents);
  }
  const store::DataCounters data = store.data().counters();
  const stores::InboxPeers* peers = service.sessions();
  const stores::Cleanups* cleanups = service.cleanups();
  return {
      {"skald_store_ranges", "ranges with a replica here", ranges},
      {"skald_store_operations_total", "operations that the inbox replicas here have applied",
       service.operations()},
      {"skald_store_messages_skipped_total",
       "messages of QoS 0 for persistent sessions that were dropped at a crowded link to another "
       "node",
       peers == nullptr ? 0 : peers->shed()},
      {"skald_store_follower_lag_entries",
       "committed log entries that the slowest copy lacks, summed over the ranges that this node "
       "leads",
       follower_lag(store)},
      {"skald_store_requests_waiting", "requests not answered yet", store.requests().size()},
      {"skald_store_routes", "routes of filters to nodes, groups and inboxes", routes},
      {"skald_store_intents",
       "pending work that inbox ranges have recorded for other ranges, such as wills and route "
       "removals",
       intents},
      {"skald_store_memory_bytes",
       "memory of the store's memtables and block cache; without a data directory, of all its data",
       store.data().memory_bytes()},
      {"skald_store_unflushed_bytes", "bytes of log that the next start would replay",
       store.maintenance().unflushed_bytes()},
      {"skald_store_behind",
       "1 while publishers are slowed, because they outrun flushes or compactions",
       store.maintenance().is_behind()},
      {"skald_store_disk_bytes", "approximate size of the store's data on disk", disk_bytes},
      {"skald_store_batches_total", "batches of writes applied", data.batches},
      {"skald_store_writes_total", "keys written or deleted", data.writes},
      {"skald_store_flushes_total", "flushes requested", data.flushes},
      {"skald_store_garbage_intervals",
       "intervals of keys that wait to be deleted in the background", data.garbage_intervals},
      {"skald_store_deletions", "bulk deletions and purges of deleted tenants that are under way",
       cleanups == nullptr ? 0 : cleanups->size()},
  };
}

/// The tenant whose messages the question reads; null if it reads none.
const std::string* tenant_read_by(const Question& question) {
  if (const auto* peek = question.get_if<PeekQueue>()) return &peek->tenant;
  if (const auto* list = question.get_if<ListRetained>()) return &list->tenant;
  const auto* queue = question.get_if<ShowQueue>();
  return queue == nullptr ? nullptr : &queue->name.tenant;
}

/// The size of the messages whose beginnings the answer shows.
std::size_t bytes_read_for(const Answer& answer) {
  std::size_t bytes = 0;
  const auto add = [&bytes](const auto& rows) {
    for (const auto& row : rows) bytes += row.payload.empty() ? 0 : row.bytes;
  };
  if (const auto* queue = answer.get_if<Queue>()) add(queue->messages);
  if (const auto* retained = answer.get_if<Retained>()) add(retained->messages);
  if (const auto* peeked = answer.get_if<QueueDetail>()) {
    add(peeked->messages);
    add(peeked->held);
  }
  return bytes;
}

}  // namespace

void StoreQueries::answer(const PartWanted& wanted, std::function<void(Part)> done) {
  const std::string* const tenant = tenant_read_by(*wanted.what);
  if (tenant == nullptr) return done(answer(wanted));
  service_.in_turn(*tenant, stores::ReadTurns::Scan::query,
                   [this, wanted, done = std::move(done)](std::uint64_t waited_us) -> std::size_t {
                     if (waited_us > timing::kGatherUs * 2 / 3) return 0;
                     Part found = answer(wanted);
                     const std::size_t bytes = bytes_read_for(found.answer);
                     done(std::move(found));
                     return bytes;
                   });
}

Part StoreQueries::answer(const PartWanted& wanted) {
  const Question& question = *wanted.what;
  if (const auto* list = question.get_if<ListRetained>())
    return retained_lists_.answer(wanted.question, *list);
  if (const auto* list = question.get_if<ListReceipts>())
    return list_receipts(service_, *list, wanted.resume);
  if (const auto* copy = question.get_if<CopyRange>()) return backups_.answer(*copy);
  if (const auto* recover = question.get_if<RecoverRange>())
    return {recover_range(store_, *recover, node_.options().node.name), {}};
  if (const auto* trial = question.get_if<TryOnTraffic>())
    return try_sessions(store_, node_, *trial, wanted.resume);
  Part found;
  host::Store& store = store_;
  const WallTime wall = node_.wall_time();
  with_operation(question, [&](const auto& one) {
    if constexpr (requires { part(store, one, wanted.resume, wall); }) {
      found = part(store, one, wanted.resume, wall);
    } else if constexpr (requires { part(store, one, wanted.resume); }) {
      found = part(store, one, wanted.resume);
    }
  });
  return found;
}

void StoreQueries::tick() {
  backups_.tick();
  retained_lists_.tick();
}

std::optional<broker::AwaySession> StoreQueries::find_away(const Question& command) {
  const auto find = [&store = store_](const auto* change) -> std::optional<broker::AwaySession> {
    const inbox::Session* session = change ? find_stored(store, change->name) : nullptr;
    if (session == nullptr || session->online()) return std::nullopt;
    return broker::AwaySession{inbox::name_of(session->key()), std::string(session->user()),
                               session->incarnation,
                               session->inbox->subscriptions.find(change->filter)};
  };
  if (const auto* add = command.get_if<SubscribeClient>()) return find(add);
  return find(command.get_if<UnsubscribeClient>());
}

StoreReport StoreQueries::report(ReportWanted wanted) {
  StoreReport report;
  report.store = static_cast<std::uint16_t>(service_.kind());
  report.failing = store_.host() == nullptr;
  report.elections = store_.elections();
  if (store_.is_reopening()) return report;
  report.stats = stats_of_store(service_);
  report_tenants(service_, wanted.is_first, report);
  if (service_.kind() != StoreKind::inbox) return report;
  for (const auto& [id, replica] : store_.replicas()) {
    if (!replica->has_machine()) continue;
    std::vector<inbox::LostSession> lost = stores::inbox_of(replica->range()).take_lost();
    // Only the leader reports them, so that the cluster counts each session once.
    if (replica->range().leads_up_to_date())
      std::ranges::move(lost, std::back_inserter(report.lost_sessions));
  }
  report.queues = report_queues(store_);
  if (store_.now_ms() >= streams_until_ms_) {
    std::uint64_t partitions = 0;
    for (const auto& [id, replica] : store_.replicas())
      partitions +=
          replica->has_machine() ? stores::inbox_of(replica->range()).streams().size() : 0;
    streams_ =
        std::make_shared<std::vector<StreamInfo>>(report_streams(store_, QueuesReport::kListedMax));
    streams_until_ms_ = store_.now_ms() + std::min(partitions, kPartitionsMax);
  }
  report.queues.streams = streams_;
  return report;
}

}  // namespace skald::admin
