#include "mqtt/operations/admin/loop/journal_queries.h"

#include <algorithm>

namespace skald::admin {

namespace {

Timeline timeline_of(broker::JournalCalls::Minutes minutes, std::uint64_t points_max,
                     std::uint64_t wall_ms) {
  // Other nodes may not have written the minute that has just ended.
  constexpr std::uint64_t kWrittenMs = 4000;
  Timeline line{wall_ms, journal::kMinuteMs / 1000, {}};
  minutes.erase(minutes.upper_bound(line.now_ms - kWrittenMs), minutes.end());
  if (minutes.empty()) return line;
  const std::uint64_t first_ms = minutes.begin()->first;
  line.step_s *= (minutes.rbegin()->first - first_ms) / journal::kMinuteMs / points_max + 1;
  const auto step_of = [&](std::uint64_t ms) { return (ms - first_ms) / 1000 / line.step_s; };
  for (const auto& [end_ms, sum] : minutes) {
    if (line.points.empty() || step_of(line.points.back().end_ms) != step_of(end_ms))
      line.points.push_back({.nodes = sum.nodes.size(), .clients = sum.all.clients});
    TimelinePoint& point = line.points.back();
    point.end_ms = end_ms;
    ++point.minutes;
    point.nodes = std::min<std::uint64_t>(point.nodes, sum.nodes.size());
    point.clients = std::min(point.clients, sum.all.clients);
    point.memory_bytes = std::max(point.memory_bytes, sum.all.memory_bytes);
    point.received += sum.all.counts.received;
    point.sent += sum.all.counts.sent;
    point.dropped += sum.all.counts.dropped;
    point.refused += sum.all.counts.refused;
    point.failed_logins += sum.all.counts.failed_logins;
    point.cpu_ms += sum.all.counts.cpu_ms;
  }
  return line;
}

}  // namespace

void read_journal(broker::JournalCalls& journal, const ReadJournal& question,
                  std::function<void(Answer)> done) {
  journal.read_events(
      {.since = question.since,
       .until = question.until,
       .after = question.after,
       .newest_first = question.newest_first,
       .limit = rows_of(question.limit)},
      [done = std::move(done),
       wanted = question.kind](const Result<broker::JournalCalls::Events>& page) {
        if (!page) return done(Refused{page.error().message});
        JournalPage found{{}, page->more, page->next};
        for (const journal::Event& one : page->events) {
          const std::string kind(journal::kKindNames[static_cast<std::size_t>(one.kind)]);
          if (wanted.empty() || kind == wanted)
            found.entries.push_back(
                {one.at_ms, one.node, kind, one.text, one.by, one.tenant, one.count});
        }
        done(std::move(found));
      });
}

void read_timeline(broker::JournalCalls& journal, const ShowTimeline& question, const Node& node,
                   std::function<void(Answer)> done) {
  journal.read_minutes(question.since,
                       [&node, done = std::move(done), most = rows_of(question.limit)](
                           Result<broker::JournalCalls::Minutes> minutes) {
                         minutes ? done(timeline_of(std::move(*minutes), most, node.wall_ms()))
                                 : done(Refused{minutes.error().message});
                       });
}

}  // namespace skald::admin
