#include "actors/monitor/operator_metrics.h"

namespace skald::actors {

static void add_problem_metrics(const problem::Watch& watch, Families& out) {
  std::map<problem::Kind, std::uint64_t> counts;
  for (const problem::Problem& one : watch.problems())
    counts[one.key.kind] += one.muted_until_ms == 0 ? 1 : 0;
  out.begin("skald_problem", "problems of this kind in the whole cluster, without muted ones",
            false);
  for (const problem::KindInfo& one : problem::kinds())
    out.value({{"kind", std::string(one.name)}, {"severity", name_of(one.severity)}},
              counts[one.kind]);
  out.gauge("skald_watch_left_out", "problems that other nodes have left out of their reports",
            watch.left_out());
  out.counter("skald_watch_messages_dropped_total",
              "messages about problems that were dropped while the node could not publish",
              watch.messages_dropped());
}

void add_operator_metrics(const NodeFacts& facts, Families& out) {
  add_problem_metrics(*facts.problems, out);
  out.gauge("skald_journal_waiting", "entries that this node has yet to write to the journal",
            facts.journal->waiting());
  out.counter("skald_journal_dropped_total", "entries that were dropped because too many waited",
              facts.journal->dropped());
  out.gauge("skald_http_connections", "open connections to this HTTP endpoint",
            facts.http_connections);
  out.counter("skald_http_requests_total", "HTTP requests answered", facts.http_requests);
  out.counter("skald_http_refused_total", "invalid HTTP requests", facts.http_refused);
  out.counter("skald_http_timeouts_total", "HTTP connections closed because they took too long",
              facts.http_timeouts);
  out.counter("skald_http_displaced_total", "HTTP connections closed to make room for newer ones",
              facts.http_displaced);
  out.gauge("skald_api_requests_waiting", "requests to the HTTP API that wait for their turn",
            facts.api_waiting);
  out.counter("skald_api_requests_busy_total",
              "requests to the HTTP API refused after waiting 10 s for their turn", facts.api_busy);
  out.counter("skald_ctl_questions_total", "requests from `skald ctl` and `skald console`",
              facts.ctl_questions);
  out.counter("skald_ctl_displaced_total",
              "connections to the socket of `skald ctl` closed to make room for newer ones, or "
              "because they took too long",
              facts.ctl_displaced);
  out.gauge("skald_backup_interval_seconds", "time between scheduled backups; 0 without a schedule",
            facts.backups.interval_s);
  out.gauge("skald_backup_last_success_timestamp_seconds",
            "start of the newest verified scheduled backup, since 1970; 0 if there is none",
            facts.backups.last_ms / 1000);
  out.gauge("skald_backup_bytes", "size of that backup", facts.backups.bytes);
  out.counter("skald_backup_failures_total", "tries of scheduled backups that have failed",
              facts.backups.failures);
}

}  // namespace skald::actors
