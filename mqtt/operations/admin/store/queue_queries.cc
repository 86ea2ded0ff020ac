#include "mqtt/operations/admin/store/queue_queries.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>

#include "config/base/hex.h"
#include "config/base/utf8.h"
#include "config/queues.h"
#include "config/sinks.h"
#include "mqtt/broker/dispatch/chooser.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/operations/admin/operations/message_row.h"
#include "mqtt/operations/admin/store/each_led.h"
#include "mqtt/operations/admin/store/stream_queries.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/queue/envelope.h"
#include "mqtt/state/queue/names.h"

namespace skald::admin {

namespace {

constexpr std::size_t kPeekBytes = 4 << 20;
/// The text that operators see for each state of a consumer, indexed by queue::Stage.
constexpr const char* kStageWords[] = {"connected",
                                       "has unsubscribed",
                                       "its node is gone",
                                       "QoS 2 messages go to its session",
                                       "dead letters go to their queue",
                                       "dead letters go back",
                                       "delayed messages are published"};

/// A queue in a range that this node leads. The pointers are valid until the store's next command.
struct LedQueue {
  host::Replica* replica;
  const std::string* tenant;
  const queue::Queue* state;

  bool is_declared() const { return state->header().route.declared; }
  std::string_view group() const { return queue::name_in(state->id()); }
  std::string_view name() const { return is_declared() ? group() : std::string_view(state->id()); }
  const std::string& changed_filter() const { return state->header().route.filter; }
  std::string_view filter() const { return queue::filter_of(state->id(), changed_filter()); }
};

std::string each_queue(host::Store& store, const std::string& resume,
                       absl::FunctionRef<void(const LedQueue&)> visit,
                       std::size_t left = kLedAtOnce) {
  return each_led(store, &inbox::StateMachine::queues, resume, left,
                  [&](host::Replica& replica, const std::string& tenant, const queue::Queue& one) {
                    visit({&replica, &tenant, &one});
                  });
}

QueueInfo describe_queue(host::Store& store, const LedQueue& one) {
  queue::Settings settings = one.state->header().settings;
  if (settings.max_bytes == queue::kNoCap) {
    settings.max_bytes = 0;
    settings.when_full = queue::WhenFull::refuse;
  }
  const queue::Backlog& backlog = one.state->backlog();
  QueueInfo info{.tenant = *one.tenant,
                 .name = std::string(one.name()),
                 .filter = std::string(one.filter()),
                 .node = store.node(),
                 .declared = one.is_declared(),
                 .waiting = backlog.waiting(),
                 .claimed = backlog.segments().present() - backlog.waiting(),
                 .bytes = backlog.segments().bytes(),
                 .counts = counts_of(one.state->header().counters),
                 .dropped = drops_of(one.state->header().counters)};
  info.take(settings);
  for (const auto& [id, consumer] : one.state->consumers()) {
    if (consumer.stage == queue::Stage::active) ++info.consumers;
  }
  info.oldest_age_s = one.state->oldest_age_ms(store.wall_ms()) / 1000;
  constexpr std::uint64_t kSlowJobS = 3;
  if (info.oldest_age_s >= kSlowJobS && one.state->has_hoarder()) {
    info.advice = one.is_declared()
                      ? "one worker holds many messages while another has none; set `--prefetch 1`"
                      : "one member holds many messages while another has none; declare the group "
                        "as a queue with `--prefetch 1`";
  }
  return info;
}

/// The client ids of the queue's members that have a persistent session, but are not consuming now.
std::vector<std::string> away_members(const queue::Queue& state) {
  std::set<std::string> connected;
  for (const auto& [id, consumer] : state.consumers()) {
    if (consumer.stage == queue::Stage::active) connected.insert(queue::rest_of(consumer.member));
  }
  std::vector<std::string> away;
  for (const auto& [rest, membership] : state.members()) {
    if (!connected.contains(rest)) away.push_back(rest.substr(1));
  }
  return away;
}

std::vector<ConsumerInfo> consumers_of(const queue::Queue& state) {
  std::vector<ConsumerInfo> all;
  for (const auto& [id, one] : state.consumers()) {
    all.push_back({one.member.client_id, kStageWords[static_cast<std::size_t>(one.stage)],
                   id.epoch.node, static_cast<std::uint64_t>(one.qos), one.claims.size(),
                   one.credit});
  }
  std::ranges::stable_sort(all, std::greater(), &ConsumerInfo::claims);
  for (std::string& client : away_members(state)) all.push_back({std::move(client), "away"});
  if (all.size() > kRowsMax) all.resize(kRowsMax);
  return all;
}

/// Messages by offset, each with the client id of the consumer that holds it.
using Listed = std::map<queue::Offset, std::string_view>;

std::vector<QueuedMessage> message_rows(const LedQueue& one, const Listed& listed, WallTime wall,
                                        std::size_t most) {
  queue::BlockReader blocks = static_cast<stores::InboxReplica*>(one.replica)->blocks();
  const queue::Backlog& backlog = one.state->backlog();
  std::vector<QueuedMessage> rows;
  std::size_t bytes = 0;
  for (const auto& [offset, holder] : listed) {
    if (bytes >= kPeekBytes || rows.size() == most) break;
    Reader reader(blocks.message(*one.state, offset));
    const mqtt::PublicationRef message = mqtt::read_publication(reader);
    if (!message) break;
    bytes += message->size_bytes();
    QueuedMessage& row = rows.emplace_back();
    row.seq = offset + 1;
    row.qos = static_cast<std::uint64_t>(message->info().qos);
    row.held_by = holder;
    describe(*message, wall, row);
    mqtt::PublicationView view = mqtt::PublicationView::of(message);
    if (const auto origin = queue::unmark(view.properties, view.info.marks))
      row.dead_letter_reason = whole_characters(origin->reason, kPayloadShown);
    if (queue::Envelope envelope; queue::has_envelopes(one.state->kind()) &&
                                  queue::take_envelope(view.properties, envelope)) {
      row.client_id = whole_characters(envelope.client_id, kPayloadShown);
      row.user = whole_characters(envelope.user, kPayloadShown);
    }
    const queue::Returned* history = backlog.history_of(offset);
    std::uint64_t due_ms = one.state->delays() ? backlog.segments().due_ms(offset) : 0;
    if (history != nullptr)
      std::tie(row.tries, due_ms) = std::tie(history->tries, history->until_ms);
    if (due_ms == queue::DueOrder::kUntilItsTurn) due_ms = 0;
    row.due_ms = wall.of(due_ms);
    if (!one.state->delays()) continue;
    row.topic = topic::destination_of(message->topic());
    row.expires_ms = 0;  // its expiry interval begins when it is published
  }
  end_page(rows, most);
  return rows;
}

void add_messages(const LedQueue& one, const PeekQueue& question, WallTime wall, QueueDetail& to) {
  const queue::Offset from = std::max<std::uint64_t>(question.from, 1) - 1;
  const std::size_t most = rows_of(question.limit);
  Listed waiting, held;
  for (const queue::Offset offset : one.state->backlog().first_waiting(most + 1, from))
    waiting[offset];
  for (const auto& [id, consumer] : one.state->consumers()) {
    for (const queue::Claim& claim : consumer.claims) {
      if (claim.offset >= from) held[claim.offset] = consumer.member.client_id;
      if (held.size() > most) held.erase(std::prev(held.end()));
    }
  }
  to.messages = message_rows(one, waiting, wall, most);
  to.more = to.messages.size() < waiting.size();
  to.held = message_rows(one, held, wall, most);
}

/// Returns the queue's label for metrics. A shared group's topic filter is replaced by its hash:
/// /metrics needs no token, so it must not reveal topics.
std::string label_of(const LedQueue& one) {
  if (one.is_declared()) return std::string(one.name());
  const std::string& id = one.state->id();
  return id.substr(0, id.find('/') + 1)
      .append(whole_characters(one.group(), config::kMaxQueueNameBytes))
      .append("/")
      .append(hex_id(dispatch::group_hash(*one.tenant, id)));
}

}  // namespace

Part part(host::Store& store, const ListQueues& question, const std::string& resume) {
  using Key = std::pair<std::string_view, std::string_view>;
  Queues found;
  std::string next = each_queue(store, resume, [&](const LedQueue& one) {
    const bool is_asked = (question.tenant.empty() || *one.tenant == question.tenant) &&
                          one.name().starts_with(question.prefix) &&
                          Key(*one.tenant, one.name()) > Key(question.after_tenant, question.after);
    if (is_asked) found.queues.push_back(describe_queue(store, one));
  });
  return {std::move(found), std::move(next)};
}

Part part(host::Store& store, const ListSinks&, const std::string& resume) {
  Sinks found;
  std::string next = each_queue(store, resume, [&](const LedQueue& one) {
    if (!one.name().starts_with(config::kSinkQueue)) return;
    const QueueInfo info = describe_queue(store, one);
    found.sinks.push_back({.name = info.name.substr(config::kSinkQueue.size()),
                           .tenant = info.tenant,
                           .state = "removed",
                           .lag_messages = info.waiting + info.claimed,
                           .lag_s = info.oldest_age_s});
  });
  return {std::move(found), std::move(next)};
}

Part part(host::Store& store, const PeekQueue& question, const std::string& resume, WallTime wall) {
  QueueDetail found;
  const std::string id = queue::id_of(question.name);
  std::string next = each_queue(store, resume, [&](const LedQueue& one) {
    if (*one.tenant != question.tenant ||
        (one.name() != question.name && one.state->id() != id &&
         queue::shown_id(one.state->id(), one.changed_filter()) != id &&
         queue::alias_of(one.name()) != question.name))
      return;
    found.queue = {describe_queue(store, one)};
    found.consumers = consumers_of(*one.state);
    add_messages(one, question, wall, found);
  });
  if (!found.queue.empty()) next.clear();
  return {std::move(found), std::move(next)};
}

Part part(host::Store& store, const ShowRoute& question, const std::string& resume) {
  Route found;
  std::string next = each_queue(store, resume, [&](const LedQueue& one) {
    if (found.more || *one.tenant != question.tenant ||
        !topic::matches(one.filter(), question.topic))
      return;
    const auto add_row = [&](const std::string& client, const char* way, NodeId at,
                             codec::QoS qos) {
      found.more |= found.receivers.size() == rows_of(question.limit);
      if (found.more) return;
      found.receivers.push_back({client, std::string(one.filter()), std::string(one.group()), way,
                                 at, static_cast<std::uint64_t>(qos), false});
    };
    const bool is_oshare = one.state->id().starts_with(topic::kOrderedShare);
    add_row({},
            one.is_declared() ? "into the declared queue"
            : is_oshare       ? "into the group's ordered queue"
                              : "into the group's queue, except QoS 0",
            store.node(), codec::QoS::exactly_once);
    for (const auto& [id, consumer] : one.state->consumers()) {
      if (consumer.stage != queue::Stage::active) continue;
      // Any other member has a direct route for QoS 0, so the loop of its connection lists it.
      if (is_oshare || consumer.member.by_name) {
        add_row(consumer.member.client_id, "connected", id.epoch.node, consumer.qos);
      } else if (!one.changed_filter().empty()) {
        add_row(consumer.member.client_id, "connected, if its own filter matches", id.epoch.node,
                consumer.qos);
      }
    }
    for (const std::string& client : away_members(*one.state)) {
      add_row(client, "not while it is offline", {}, codec::QoS::at_most_once);
    }
  });
  return {std::move(found), std::move(next)};
}

Part holding_queues(host::Store& store, const ShowUsage& question, const std::string& resume) {
  RoomUsage found;
  std::string next = each_queue(store, resume, [&](const LedQueue& one) {
    const bool has_messages = one.state->backlog().segments().present() > 0;
    const std::uint64_t births = one.state->state().bytes();
    if (!question.includes(*one.tenant) || (!has_messages && births == 0)) return;
    const QueueInfo info = describe_queue(store, one);
    if (births > 0)
      found.holders.push_back({"births", info.tenant, info.name, 0, births, info.consumers > 0});
    if (!has_messages) return;
    found.holders.push_back({"queue", info.tenant, info.name, info.waiting + info.claimed,
                             info.bytes, info.consumers > 0,
                             info.max_bytes == 0 ? 0 : percent_of(info.bytes, info.max_bytes)});
  });
  return {std::move(found), std::move(next)};
}

QueuesReport report_queues(host::Store& store) {
  QueuesReport report;
  for (const auto& [id, replica] : store.replicas()) {
    if (!replica->has_machine()) continue;
    const queue::Machine& machine = stores::inbox_of(replica->range()).queues();
    report.remembered += machine.recent().size();
    report.forgotten += machine.recent().forgotten();
    const queue::RecentNumbers& of_streams = stores::inbox_of(replica->range()).streams().recent();
    report.remembered += of_streams.size();
    report.forgotten += of_streams.forgotten();
  }
  std::vector<LedQueue> led;
  each_queue(store, {}, [&](const LedQueue& one) { led.push_back(one); }, SIZE_MAX);
  for (const LedQueue& one : led) {
    if (!one.is_declared() || !config::is_of_a_sink(one.name()))
      report.led_messages += one.state->backlog().segments().present();
  }
  const auto end =
      led.begin() + static_cast<std::ptrdiff_t>(std::min(led.size(), QueuesReport::kListedMax));
  std::ranges::nth_element(led, end, std::greater(), [](const LedQueue& one) {
    return std::tuple(one.is_declared(), one.state->backlog().segments().bytes(),
                      one.state->header().birth);
  });
  for (auto one = led.begin(); one != end; ++one) {
    report.listed.emplace_back(describe_queue(store, *one)).name = label_of(*one);
  }
  report.not_listed = led.size() - report.listed.size();
  return report;
}

}  // namespace skald::admin
