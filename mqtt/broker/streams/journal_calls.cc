#include "mqtt/broker/streams/journal_calls.h"

#include <algorithm>
#include <array>

#include "config/base/release.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/stream/journal.h"
#include "mqtt/state/stream/start.h"

namespace skald::broker {

namespace {

/// The events of the cluster, those of tenants, their surplus, and the minutes.
std::array<std::string, 4> journal_partitions() {
  return {stream::partition_id(stream::kJournalEvents, 0),
          stream::partition_id(stream::kJournalEvents, 1),
          stream::partition_id(stream::kJournalEvents, stream::kJournalSurplus),
          stream::partition_id(stream::kJournalMinutes, 0)};
}

void add_entry(std::vector<queue::Append>& appends, std::uint64_t at_ms, const auto& entry) {
  if (appends.empty() || queue::is_full(appends.back())) appends.emplace_back();
  const std::string payload = journal::kFormat.encode(kNoLevel, entry);
  mqtt::PublicationView message;
  message.info.stamp_ms = at_ms;
  message.topic = "j";
  message.payload = payload;
  queue::add_message(appends.back(), message);
}

}  // namespace

/// An owner's allowance is a token bucket, kept as the time at which it is full again.
std::uint32_t JournalCalls::partition_for(const journal::Event& event) {
  constexpr std::uint64_t kMsPerByte = 31 * 86'400'000ULL / kAllowanceBytes, kFrameBytes = 64;
  if (event.tenant.empty() && event.kind != journal::Kind::refusal) return 0;
  const std::uint64_t bytes =
      kFrameBytes + event.text.size() + event.by.size() + event.tenant.size();
  mqtt::TimeMs& full_ms = full_ms_[event.tenant];
  const mqtt::TimeMs next_ms = std::max(full_ms, loop_.now_ms) + bytes * kMsPerByte;
  if (next_ms > loop_.now_ms + kAllowanceBytes * kMsPerByte)
    return allows(loop_.node.shared.level(), Feature::journal_surplus) ? stream::kJournalSurplus
                                                                       : 1;
  full_ms = next_ms;
  return 1;
}

void JournalCalls::write(const journal::Batch& batch, std::function<void(bool)> done) {
  if (loop_.cannot_commit || !loop_.node.shared.leases().may_act()) return done(false);
  const auto ids = journal_partitions();
  std::array<std::vector<queue::Append>, 4> appends;
  // The first write creates all partitions, because a reader would wait for a missing one.
  if (!has_written_) appends.fill({queue::Append{}});
  for (const journal::Event& one : batch.events)
    add_entry(appends[partition_for(one)], one.at_ms, one);
  for (const journal::Minute& one : batch.minutes) add_entry(appends.back(), one.end_ms, one);

  const auto is_stored = std::make_shared<bool>(true);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    for (queue::Append& append : appends[i]) {
      append.route = stream::journal_declaration({}).birth;
      const auto bytes = std::make_shared<std::size_t>(inbox_.waiting_bytes());
      ++open_calls_;
      calls_.call(stream::kJournalTenant, ids[i], std::move(append),
                  [this, bytes, is_stored, done](const queue::Answer& answer) {
                    *is_stored &= answer.result == queue::Answer::Result::done;
                    open_bytes_ -= *bytes;
                    if (--open_calls_ > 0) return;
                    has_written_ |= *is_stored;
                    done(*is_stored);
                  });
      open_bytes_ += * bytes = inbox_.waiting_bytes() - *bytes;
    }
  }
}

void JournalCalls::read(std::string_view stream, Histories::Query query, Histories::Done done) {
  query.tenant = stream::kJournalTenant;
  query.filter = "#";
  stream::Layout layout = stream::journal_declaration(stream).layout();
  if (stream == stream::kJournalEvents) layout.partitions = stream::kJournalSurplus + 1;
  const dist::QueueReceiver receiver{stream::id_of(stream, query.filter), 0, true, {}, layout};
  histories_.read(query, std::move(done), &receiver);
}

/// The stream knows only when an event was stored, which may be long after it has happened. So the
/// scan has no end, and each event is judged by its own time.
void JournalCalls::read_events(Histories::Query query, std::function<void(Result<Events>)> done) {
  const WallTime wall = loop_.node.shared.wall_time();
  const auto since_ms = stream::time_of(query.since, loop_.now_ms, wall);
  const auto until_ms = stream::time_of(query.until, loop_.now_ms, wall);
  if (until_ms && since_ms <= until_ms) query.until.clear();  // otherwise Histories refuses it
  read(stream::kJournalEvents, std::move(query),
       [done, wall, since_ms, until_ms](const Result<Histories::Page>& page) {
         if (!page) return done(page.error());
         Events found{{}, page->more, page->next()};
         for (const Histories::Row& row : page->rows) {
           auto event = journal::kFormat.decode<journal::Event>(row.message->payload());
           if (event && (!since_ms || event->at_ms >= wall.of(*since_ms)) &&
               (!until_ms || event->at_ms < wall.of(*until_ms)))
             found.events.push_back(std::move(*event));
         }
         done(std::move(found));
       });
}

void JournalCalls::read_minutes(std::string since, std::function<void(Result<Minutes>)> done) {
  constexpr std::size_t kRowsAtOnce = 2000;
  add_minutes({.since = std::move(since), .limit = kRowsAtOnce}, std::make_shared<Minutes>(), done);
}

void JournalCalls::add_minutes(const Histories::Query& query,
                               const std::shared_ptr<Minutes>& minutes,
                               const std::function<void(Result<Minutes>)>& done) {
  read(stream::kJournalMinutes, query,
       [this, query, minutes, done](const Result<Histories::Page>& page) {
         if (!page) return done(page.error());
         for (const Histories::Row& row : page->rows) {
           const auto one = journal::kFormat.decode<journal::Minute>(row.message->payload());
           if (!one) continue;
           Sum& sum = (*minutes)[one->end_ms];
           if (std::ranges::count(sum.nodes, one->node) > 0) continue;  // it was written twice
           sum.nodes.push_back(one->node);
           sum.all.clients += one->clients;
           sum.all.memory_bytes += one->memory_bytes;
           for (const auto count : journal::kCounts) sum.all.counts.*count += one->counts.*count;
         }
         if (!page->more) return done(std::move(*minutes));
         add_minutes({.after = page->next(), .limit = query.limit}, minutes, done);
       });
}

}  // namespace skald::broker
