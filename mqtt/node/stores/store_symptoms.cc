#include "mqtt/node/stores/store_symptoms.h"

#include <algorithm>

#include "config/base/hex.h"
#include "config/base/units.h"
#include "config/problems/kinds.h"
#include "config/sinks.h"
#include "mqtt/access/tenant/outlook.h"
#include "mqtt/node/stores/inbox_peers.h"
#include "mqtt/protocol/publication_codec.h"
#include "mqtt/state/queue/cost.h"
#include "mqtt/state/queue/envelope.h"
#include "mqtt/state/stream/quota.h"

namespace skald::stores {
namespace {

constexpr std::uint64_t kFullPercent = 80;
constexpr std::uint64_t kStandsMs = 15 * 60'000;
/// A sink lags if its oldest message has waited this much longer than `linger_ms`.
constexpr std::uint64_t kLagMs = 3000;
/// Older losses come from a replay of the log.
constexpr std::uint64_t kRecentMs = 10'000;
constexpr std::uint64_t kSampleLastsMs = 60'000;

/// Names the client or topic that has most bytes of a sample of the waiting messages, if any.
std::string who_fills(queue::BlockReader blocks, const queue::Queue& queue) {
  constexpr std::uint64_t kMessages = 32;
  constexpr std::uint64_t kStride = 13;  // spreads the sample, even if kBytesMax ends it early
  constexpr std::uint64_t kBytesMax = 4 << 20;
  const queue::Offset end = queue.header().next, first = queue.backlog().oldest().value_or(end);
  std::map<std::string, std::uint64_t> bytes;
  std::uint64_t all = 0;
  for (std::uint64_t i = 1; i <= kMessages && all < kBytesMax; ++i) {
    const queue::Offset from = first + (end - first) * (i * kStride % kMessages) / kMessages;
    for (const queue::Offset offset : queue.backlog().first_waiting(1, from)) {
      Reader reader(blocks.message(queue, offset));
      mqtt::PublicationView message;
      if (!mqtt::read_publication(reader, message)) return {};
      const std::size_t size = message.size_bytes();
      queue::Envelope envelope;
      const bool has_author =
          queue::has_envelopes(queue.kind()) && queue::take_envelope(message.properties, envelope);
      bytes[has_author ? "from the client " + problem::shown(envelope.client_id)
                       : "on the topic " + problem::shown(message.topic)] += size;
      all += size;
    }
  }
  const auto most =
      std::ranges::find_if(bytes, [all](const auto& one) { return 2 * one.second > all; });
  return most == bytes.end() ? "" : "; most are " + most->first;
}

}  // namespace

std::vector<problem::Symptom> StoreSymptoms::look(const config::Options& options,
                                                  tenant::Totals& totals) {
  host::Store& store = service_.store();
  has_sampled_ = false;
  std::erase_if(samples_, [&](const auto& one) {
    return store.now_ms() > one.second.at_ms + kSampleLastsMs;
  });
  std::vector<problem::Symptom> all;
  for (const auto& [id, replica] : store.replicas()) {
    if (const auto& halted = replica->range().halted()) {
      symptoms_.add(problem::Kind::replica_halted, {}, hex_id(id.value),
                    store.options().name + ": " + halted->message);
    }
    if (service_.kind() != StoreKind::inbox || !replica->has_machine()) continue;
    look_at(static_cast<InboxReplica&>(*replica), options);
    all.append_range(static_cast<InboxReplica&>(*replica).look_around());
  }
  add_sizes(totals);
  all.append_range(symptoms_.take());
  if (InboxPeers* peers = service_.sessions())
    std::ranges::move(peers->take_symptoms(), std::back_inserter(all));
  return all;
}

void StoreSymptoms::add_sizes(tenant::Totals& totals) {
  struct Excess {
    std::string why;
    std::pair<std::uint64_t, std::string_view> largest{};
  };
  std::map<std::string_view, Excess> all;
  for (const auto& [tenant, sum] : std::exchange(sizes_, {})) {
    const std::string why =
        stream::excess_over_total(sum, totals.limit(tenant, config::TenantKey::total_queue_bytes));
    if (!why.empty()) all[tenant] = {why};
  }
  const auto weigh = [&all](const std::string& tenant, const stream::Partition& one) {
    if (const auto at = all.find(tenant); at != all.end() && one.index() == 0)
      at->second.largest =
          std::max(at->second.largest, {one.declaration().settings.limits.max_bytes, one.stream()});
    return true;
  };
  for (const auto& [id, replica] : service_.store().replicas()) {
    if (!all.empty() && replica->has_machine())
      inbox_of(replica->range()).streams().visit({}, weigh);
  }
  for (const auto& [tenant, one] : all)
    symptoms_.add(problem::Kind::stream_too_large, tenant, one.largest.second, one.why);
}

void StoreSymptoms::look_at(InboxReplica& replica, const config::Options& options) {
  inbox::StateMachine& machine = inbox_of(replica.range());
  const queue::LossesByQueue losses = machine.take_queue_losses();
  for (const auto& [tenant, usage] : machine.streams().usages()) sizes_[tenant] += usage.max_bytes;
  if (!replica.range().leads_up_to_date()) return;
  add_losses(losses);
  machine.queues().visit({}, [&](const std::string& tenant, const queue::Queue& queue) {
    if (queue.backlog().segments().present() == 0) return true;
    add_age(tenant, queue, options);
    add_fill(replica, tenant, queue);
    return true;
  });
  const std::uint64_t now_ms = service_.store().wall_ms();
  for (const auto& [prefix, tenant] : machine.streams().flooded()) {
    const stream::Partition& one = *machine.streams().find(prefix);
    const std::string_view topic = one.flood().topic(now_ms);
    if (topic.empty() || one.messages() == 0) continue;
    const std::uint64_t kept_ms = now_ms - std::min(now_ms, one.front().stamp_ms);
    symptoms_.add(problem::Kind::stream_flooded, tenant, one.stream(),
                  "the topic " + problem::shown(topic) + " fills partition " +
                      std::to_string(one.index()) + ", whose " + size_text(one.bytes()) +
                      " now reach back only " + duration_text(kept_ms / 1000));
  }
}

void StoreSymptoms::add_losses(const queue::LossesByQueue& all) {
  using queue::Counters;
  constexpr std::pair<queue::Counter, const char*> kDrops[] = {
      {&Counters::dropped_oldest, "the queue is full, and drops its oldest messages"},
      {&Counters::dropped_passed, "no member may read a message, or it is too large for all"},
      {&Counters::dropped_deliveries,
       "max_deliveries is reached, and the queue has no dead_letters"},
      {&Counters::dropped_rejected,
       "a message is refused for good, and the queue has no dead_letters"}};
  for (const auto& [name, losses] : all) {
    if (losses.last_ms + kRecentMs < service_.store().wall_ms()) continue;
    const auto& [tenant, queue] = name;
    for (const auto& [counter, why] : kDrops) {
      if (const std::uint64_t count = losses.counters.*counter)
        symptoms_.add(problem::Kind::messages_dropped, tenant, queue, why, count);
    }
    if (const std::uint64_t count = losses.counters.dropped_in_doubt) {
      symptoms_.add(problem::Kind::messages_skipped, tenant, queue,
                    "a member has gone with a message of QoS 0 or 2, which it may have got", count);
    }
    if (losses.counters.dead_letters == 0 || losses.dead_letters.empty()) continue;
    symptoms_.add(problem::Kind::dead_letters, tenant, losses.dead_letters,
                  "they come from the queue " + problem::shown(queue),
                  losses.counters.dead_letters);
  }
}

void StoreSymptoms::add_age(const std::string& tenant, const queue::Queue& queue,
                            const config::Options& options) {
  if (queue.kind() == queue::Kind::delayed) return;
  const std::uint64_t age_ms = queue.oldest_age_ms(service_.store().wall_ms());
  const auto detail = [&] {
    const bool has_dead = std::ranges::any_of(queue.consumers(), [&](const auto& one) {
      return one.second.stage == queue::Stage::dead_letters &&
             queue.backlog().segments().appended_ms(one.second.claims.front().offset) + age_ms <=
                 service_.store().wall_ms();
    });
    return "messages: " + std::to_string(queue.backlog().segments().present()) +
           "; the oldest has waited for " + duration_text(age_ms / 1000) +
           (has_dead ? ", and needs room in " + queue.header().settings.dead_letters : "");
  };
  std::string_view name = queue::name_in(queue.id());
  if (queue.kind() != queue::Kind::sink || !queue.header().route.declared) {
    if (age_ms > kStandsMs) symptoms_.add(problem::Kind::queue_stands, tenant, name, detail);
    return;
  }
  name.remove_prefix(config::kSinkQueue.size());
  const auto sink = std::ranges::find(options.sinks, name, &config::SinkOptions::name);
  const bool is_known = sink != options.sinks.end();
  if (age_ms <= kLagMs + (is_known ? sink->linger_ms : 0)) return;
  symptoms_.add(problem::Kind::sink_lags, {}, name,
                detail() + (!is_known      ? "; the node that should run it has no such sink"
                            : sink->paused ? "; it is paused"
                                           : ""));
}

void StoreSymptoms::add_fill(InboxReplica& replica, const std::string& tenant,
                             const queue::Queue& queue) {
  const queue::Segments& segments = queue.backlog().segments();
  const auto percent = [](std::uint64_t held, std::uint64_t most) {
    return most == 0 ? 0 : 100 * held / most;
  };
  const std::uint64_t of_limit = percent(segments.bytes(), queue.header().settings.max_bytes);
  std::uint64_t of_share = 0;
  // Small queues are left out, because in a full tenant each of them has reached its share.
  if (segments.bytes() > queue::kPassingBytes || segments.present() > queue::kPassingMessages) {
    const tenant::Amount room =
        service_.node().budgets().room(tenant, tenant::Place::inboxes).share;
    const std::uint64_t memory = segments.present() * queue::cost_of_message(queue.kind()).memory;
    of_share = std::max(percent(segments.bytes(), tenant::share_of(segments.bytes(), room.disk)),
                        percent(memory, tenant::share_of(memory, room.memory)));
  }
  if (std::max(of_limit, of_share) < kFullPercent) return;
  symptoms_.add(problem::Kind::queue_fills, tenant, queue::name_in(queue.id()), [&] {
    // An erasure outdates the sample.
    const std::string key = queue.prefix() + std::to_string(queue.header().blanks);
    if (!samples_.contains(key) && !std::exchange(has_sampled_, true))
      samples_[key] = {service_.store().now_ms(), who_fills(replica.blocks(), queue)};
    const auto sample = samples_.find(key);
    return std::to_string(segments.present()) + " messages of " + size_text(segments.bytes()) +
           " take " + std::to_string(std::min<std::uint64_t>(100, std::max(of_limit, of_share))) +
           (of_limit >= of_share ? " % of its limit" : " % of its share of the tenant's room") +
           (sample == samples_.end() ? "" : sample->second.words);
  });
}

}  // namespace skald::stores
