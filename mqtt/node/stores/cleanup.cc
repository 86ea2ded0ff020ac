#include "mqtt/node/stores/cleanup.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "config/base/release.h"
#include "config/base/utf8.h"
#include "config/filters.h"
#include "config/keys.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/node/stores/erasure_match.h"
#include "mqtt/node/stores/inbox_peers.h"
#include "mqtt/node/stores/retain_service.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/stream/journal.h"

namespace skald::stores {

/// The order of a trie differs between replicas, so a command cannot walk it. The walk is done
/// here, and the command names the messages.
struct Cleanup::Retained {
  using Trie = topic::FilterTrie<retain::Entry>;

  Retained(const Trie& messages, mqtt::TimeMs now_ms) : trie(messages), taken_ms(now_ms) {}

  const Trie trie;
  const mqtt::TimeMs taken_ms;
  Trie::Walk walk{trie};
  bool at_end = false;
  std::vector<retain::Clear::Message> batch;  // kept until its command has succeeded
};

namespace {

// The bounds of one step.
constexpr std::size_t kRetainedVisits = 5000;
constexpr std::size_t kClearBytes = 256 << 10;
constexpr std::size_t kMatchBytes = 4 << 20;  // see ErasureMatch::cost_of()

void hand_back(Service& service, const CleanupRef& cleanup, bool has_succeeded) {
  cleanup->has_failed = !has_succeeded;
  service.ready().cleanups.emplace_back(StoreKind::dist, cleanup);
}

/// Ends the step with a range's reply. `take` gets its bytes, and returns false if it fails.
host::Done ending_with(Service& service, const CleanupRef& cleanup,
                       std::function<bool(std::string_view)> take) {
  return [&service, cleanup, take = std::move(take)](const range::Reply& reply) {
    hand_back(service, cleanup, reply.outcome == range::Outcome::kDone && take(reply.bytes));
  };
}

wire::Request cleanup_request(const range::Descriptor& range, std::string command) {
  return {range.id, range::DataRequest{.boundary_ver = range.epoch.boundary_ver,
                                       .channel = {},
                                       .bytes = std::move(command),
                                       .level = range.level}};
}

bool take_cleaned(Cleanup& cleanup, const range::Boundary& boundary, std::string_view bytes) {
  const auto reply = inbox::decode_reply(bytes);
  if (!reply || reply->results.size() != 1) return false;
  const auto done = inbox::decode_cleaned(reply->results[0].answer);
  if (!done) return false;
  CleanupCounts& counts = cleanup.counts;
  (cleanup.stages.front() == Cleanup::Stage::queues ? counts.queues : counts.sessions) +=
      done->found;
  counts.messages += done->messages;
  cleanup.is_busy = done->is_busy;
  cleanup.is_unsettled |= done->is_unsettled;
  cleanup.stamps[boundary.start] = done->stamp_us;
  cleanup.after = done->at_end ? inbox::Clean::Cursor{} : done->after;
  if (!cleanup.after.key.empty()) cleanup.range_key = cleanup.after.key;
  if (!done->at_end) return true;
  cleanup.range_key = boundary.end.value_or("");
  if (!boundary.end) cleanup.stages.pop_front();
  return true;
}

void clean_inboxes(Service& service, const CleanupRef& cleanup, const range::Descriptor& range) {
  inbox::Command command;
  command.operations.emplace_back(inbox::Clean{
      .selection = cleanup->order.selection,
      .of_queues = cleanup->stages.front() == Cleanup::Stage::queues,
      .born_before_us = std::prev(cleanup->born_before.upper_bound(cleanup->range_key))->second,
      .after = cleanup->after});
  const auto take = [cleanup, boundary = range.boundary](std::string_view bytes) {
    return take_cleaned(*cleanup, boundary, bytes);
  };
  service.store().request(cleanup_request(range, inbox::encode_command(command, range.level)),
                          ending_with(service, cleanup, take));
}

constexpr std::size_t kUnsearchedMax = 100;

void cannot_search(CleanupCounts& counts, std::string what) {
  if (counts.unsearched.size() < kUnsearchedMax) counts.unsearched.insert(std::move(what));
}

inbox::ErasureTarget target_of(const Cleanup& cleanup) {
  return cleanup.order.erasure.value_or(inbox::ErasureTarget{});
}

/// Tells the operator the client ids of the user's sessions, which the erasure ends.
void list_clients_of_user(Cleanup& cleanup, const std::vector<std::string>& ids) {
  constexpr std::size_t kIdBytes = 256;
  for (const std::string& id : ids) {
    const inbox::ErasureTarget& target = *cleanup.order.erasure;
    if (target.user.empty() || cleanup.counts.unsearched.size() >= kUnsearchedMax) return;
    if (std::ranges::count(target.clients, id) > 0) continue;
    cannot_search(cleanup.counts, "what the client id " +
                                      config::quoted(whole_characters(id, kIdBytes)) +
                                      " has left; another user may have had that id before");
  }
}

void take_searched(Cleanup& cleanup, const inbox::SearchAnswer& found) {
  CleanupCounts& counts = cleanup.counts;
  counts.hits += found.hits;
  counts.sessions += found.sessions;
  counts.messages += found.messages;
  if (cleanup.stages.front() != Cleanup::Stage::journal)
    counts.stream_messages += found.stream_messages;
  counts.receipts += found.receipts;
  list_clients_of_user(cleanup, found.clients);
  for (const std::string& one : found.unsearched) cannot_search(counts, one);
  cleanup.range_key = found.next.value_or("");
  if (!found.next) cleanup.stages.pop_front();
}

void search_inboxes(Service& service, const CleanupRef& cleanup) {
  using For = inbox::SearchQuestion::For;
  const CleanupOrder& order = cleanup->order;
  const Cleanup::Stage stage = cleanup->stages.front();
  const bool is_journal = stage == Cleanup::Stage::journal;
  const std::string& tenant = order.selection.tenant;
  service.sessions()->search({.tenant = is_journal ? std::string(stream::kJournalTenant) : tenant,
                              .target = target_of(*cleanup),
                              .what = !order.erasure                         ? For::blocks
                                      : stage == Cleanup::Stage::end_clients ? For::sessions
                                                                             : For::messages,
                              .dry_run = order.dry_run,
                              .from = cleanup->range_key,
                              .problems_of = is_journal ? tenant : ""},
                             [&service, cleanup](const inbox::SearchAnswer& found) {
                               if (found.is_done) take_searched(*cleanup, found);
                               hand_back(service, cleanup, found.is_done);
                             });
}

void list_retained(Service& service, const CleanupRef& cleanup, RangeId range) {
  const auto take = [&service, cleanup, range](std::string_view) {
    host::Replica* const replica = service.store().replica(range);
    if (replica == nullptr || !replica->has_machine()) return false;
    const auto& tries = retained_of(replica->range()).messages()->tries();
    if (const auto* trie = tries.find(cleanup->order.selection.tenant))
      cleanup->retained = std::make_shared<Cleanup::Retained>(*trie, service.store().wall_ms());
    cleanup->stages.pop_front();
    return true;
  };
  service.store().request_here({range, range::ReadRequest{}}, ending_with(service, cleanup, take));
}

bool is_ordered(const CleanupOrder& order, const mqtt::Publication& message, mqtt::TimeMs now_ms) {
  if (order.selection.cause == inbox::Selection::Cause::tenant_deleted) return true;
  // A presence state ends with its session, and a purge leaves connected transient sessions.
  if (order.filter.empty()) return !config::names_presence(message.topic());
  return topic::matches(order.filter, message.topic()) &&
         (order.older_s == 0 ||
          message.info().stamp_ms + order.older_s * std::uint64_t{1000} <= now_ms);
}

void fill_batch(Cleanup::Retained& retained, Cleanup& cleanup) {
  const CleanupOrder& order = cleanup.order;
  const ErasureMatch match(order.selection.tenant, target_of(cleanup));
  const auto is_erased = [&](const mqtt::PublicationView& message) {
    if (match.cannot_judge(message)) cannot_search(cleanup.counts, ErasureMatch::kUnjudged);
    return match.has(message);
  };
  std::size_t bytes = 0, cost_bytes = 0;
  for (std::size_t left = kRetainedVisits;
       left > 0 && cost_bytes < kMatchBytes && bytes < kClearBytes &&
       retained.batch.size() < retain::kMaxCleared;
       --left) {
    const mqtt::PublicationRef* next = retained.walk.next();
    retained.at_end = next == nullptr;
    if (retained.at_end) return;
    cost_bytes += (*next)->topic().size() + match.cost_of((*next)->topic());
    if (order.erasure ? !is_erased(mqtt::PublicationView::of(*next))
                      : !is_ordered(order, **next, retained.taken_ms))
      continue;
    cleanup.counts.hits += order.erasure.has_value();
    if (order.erasure && !order.erasure->is_by_tenant)
      cleanup.erased_topics += records::digest_of_topic(order.selection.tenant, (*next)->topic());
    retained.batch.push_back(retain::Clear::Message::of(**next));
    bytes += retained.batch.back().topic.size();
  }
}

void clear_retained(Service& service, const CleanupRef& cleanup, const range::Descriptor& range) {
  Cleanup::Retained* const retained = cleanup->retained.get();
  if (retained == nullptr || (retained->at_end && retained->batch.empty())) {
    // The snapshot may be the last owner of a million messages.
    if (retained != nullptr) service.ready().to_free.push_back(std::move(cleanup->retained));
    cleanup->stages.pop_front();
    return hand_back(service, cleanup, true);
  }
  if (retained->batch.empty()) fill_batch(*retained, *cleanup);
  if (cleanup->order.dry_run) cleanup->counts.retained += std::exchange(retained->batch, {}).size();
  if (retained->batch.empty()) return hand_back(service, cleanup, true);
  const auto take = [cleanup](std::string_view bytes) {
    const auto reply = retain::decode_reply(bytes);
    if (!reply) return false;
    cleanup->counts.retained += reply->results.size();
    cleanup->retained->batch.clear();
    return true;
  };
  const retain::Clear clear{cleanup->order.selection.tenant, retained->batch};
  service.store().request(cleanup_request(range, retain::encode_command(clear, range.level)),
                          ending_with(service, cleanup, take));
}

}  // namespace

std::deque<Cleanup::Stage> stages_of(const CleanupOrder& order, std::uint32_t level) {
  using Stage = Cleanup::Stage;
  const auto& erasure = order.erasure;
  const bool is_deleted = order.selection.cause == inbox::Selection::Cause::tenant_deleted;
  const bool is_purged = order.selection.cause != inbox::Selection::Cause::ended;
  const bool has_retained = erasure || is_purged || !order.filter.empty();
  const std::pair<Stage, bool> all[] = {
      {Stage::queues, is_purged},
      {Stage::messages, erasure || is_deleted},
      {Stage::sessions, !erasure && order.filter.empty()},
      {Stage::list_retained, has_retained},
      {Stage::clear_retained, has_retained},
      {Stage::end_clients, erasure && !(erasure->user.empty() && erasure->clients.empty())},
      {Stage::journal, erasure && !erasure->is_by_tenant && !order.dry_run &&
                           allows(level, Feature::journal_erasure)}};
  std::deque<Stage> stages;
  for (const auto& [stage, is_wanted] : all) {
    if (is_wanted) stages.push_back(stage);
  }
  return stages;
}

void step_cleanup(Service& service, const CleanupRef& cleanup) {
  host::Store& store = service.store();
  store.wake();
  const range::Descriptor* range = store.placement().known().find(cleanup->range_key);
  if (store.host() == nullptr || range == nullptr) return hand_back(service, cleanup, false);
  switch (cleanup->stages.front()) {
    case Cleanup::Stage::queues:
    case Cleanup::Stage::sessions:
      return clean_inboxes(service, cleanup, *range);
    case Cleanup::Stage::messages:
    case Cleanup::Stage::end_clients:
    case Cleanup::Stage::journal:
      return search_inboxes(service, cleanup);
    case Cleanup::Stage::files:  // Cleanups does that itself
      return;
    case Cleanup::Stage::list_retained:
      return list_retained(service, cleanup, range->id);
    case Cleanup::Stage::clear_retained:
      return clear_retained(service, cleanup, *range);
  }
}

}  // namespace skald::stores
