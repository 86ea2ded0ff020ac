#include "mqtt/operations/admin/operations/journal.h"

#include <algorithm>

#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/state/journal/entry.h"

namespace skald::admin {

Parameters ReadJournal::parameters() {
  return {{"since", as_word(&since), "--since",
           "an age such as 12h, or a time such as 2026-01-31T22:00:00Z; 24h if absent"},
          {"until", as_word(&until), "--until", "an age or a time; now if absent"},
          {"kind", one_of(&kind, journal::kKindNames), "--kind",
           "problem, resolved, command, read, publish, refusal, election, node or gap"},
          {"newest_first", &newest_first, {}, "begin with the newest entry"},
          {"after", as_cursor(&after), {}, "`next` of the previous page"},
          {"limit", between(&limit, 0, kRowsMax), {}, "entries of a page, up to 1000"}};
}

std::string ReadJournal::view(const JournalPage& answer, const ClusterStatus&) {
  if (answer.entries.empty()) return "The journal has no such entry.\n";
  Rows rows = {{"TIME (UTC)", "NODE", "KIND", "WHAT"}};
  for (const JournalEntry& one : answer.entries) {
    rows.push_back({time_text(one.at_ms), or_dash(one.node), one.kind,
                    config::escaped(one.text + (one.by.empty() ? "" : " by " + one.by)) +
                        (one.count > 1 ? " (" + std::to_string(one.count) + " times)" : "")});
  }
  return table(rows);
}

Parameters ShowTimeline::parameters() {
  return {
      {"since", as_word(&since), "--since", "an age such as 12h or 7d, or a time; 1h if absent"},
      limit_parameter(limit)};
}

std::string ShowTimeline::view(const Timeline& answer, const ClusterStatus&) {
  if (answer.points.empty())
    return "The journal has no stats for this time; a node adds some when a minute ends.\n";
  Rows rows = {{"UNTIL (UTC)", "NODES", "CLIENTS", "RECEIVED", "SENT", "DROPPED", "REFUSED",
                "FAILED LOGINS", "MEMORY"}};
  for (const TimelinePoint& one : answer.points) {
    auto& row = rows.emplace_back(1, time_text(one.end_ms));
    for (const std::uint64_t number : {one.nodes, one.clients, one.received, one.sent, one.dropped,
                                       one.refused, one.failed_logins})
      row.push_back(std::to_string(number));
    row.push_back(size_text(one.memory_bytes));
  }
  return table(rows);
}

}  // namespace skald::admin
