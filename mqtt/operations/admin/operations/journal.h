// The operations (operation.h) that read the journal. Times are in ms since 1970.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/state/journal/entry.h"

namespace skald::admin {

/// See journal::Event.
struct JournalEntry {
  std::uint64_t at_ms = 0;  ///< when it happened, in ms since 1970
  std::string node;         ///< the name of the node that has written it
  std::string kind;         ///< its kind. One of journal::kKindNames
  std::string text;         ///< the event, in words
  std::string by;           ///< the operator or token that has caused it, if any
  std::string tenant;       ///< the tenant whose clients or tokens have caused it, if any
  std::uint64_t count = 1;  ///< the number of equal events that it stands for
  SKALD_RECORD(at_ms, node, kind, text, by, tenant, count)

  bool operator==(const JournalEntry&) const = default;
};

struct JournalPage {
  std::vector<JournalEntry> entries;  ///< the entries, in the order in which they were stored
  bool more = false;                  ///< there are more rows
  std::string next;                   ///< pass it as `after` to get the next page
  SKALD_RECORD(entries, more, next)
};

struct ReadJournal {
  using Answer = JournalPage;
  static constexpr OperationInfo kInfo{
      .name = "journal",
      .help = "what has happened on all nodes, and who has changed what",
      .details =
          "While `more` is true, ask again with `after` set to `next`; a page may be short or "
          "empty.",
      .role = config::Role::read,
      .handler = {Handler::first_loop}};

  std::string since = "24h";
  std::string until{};
  std::string kind{};
  bool newest_first = false;
  std::string after{};
  std::uint64_t limit = kRowsMax;

  Parameters parameters();
  static std::string view(const JournalPage& answer, const ClusterStatus& status);
};

/// The stats of all nodes for one step of time.
struct TimelinePoint {
  std::uint64_t end_ms = 0;         ///< the end of the step, in ms since 1970
  std::uint64_t minutes = 0;        ///< the minutes of the step for which there are stats
  std::uint64_t nodes = 0;          ///< the lowest number of nodes in those minutes
  std::uint64_t clients = 0;        ///< the lowest number of clients
  std::uint64_t memory_bytes = 0;   ///< the most memory
  std::uint64_t received = 0;       ///< messages from clients during the step
  std::uint64_t sent = 0;           ///< messages to clients
  std::uint64_t dropped = 0;        ///< messages dropped instead of delivered
  std::uint64_t refused = 0;        ///< refusals by permissions and limits
  std::uint64_t failed_logins = 0;  ///< logins that have failed
  std::uint64_t cpu_ms = 0;         ///< processor time used by all nodes
  SKALD_RECORD(end_ms, minutes, nodes, clients, memory_bytes, received, sent, dropped, refused,
               failed_logins, cpu_ms)
};

struct Timeline {
  std::uint64_t now_ms = 0;           ///< the node's time, in ms since 1970
  std::uint64_t step_s = 0;           ///< the length of a step
  std::vector<TimelinePoint> points;  ///< one for each step, the oldest first
  SKALD_RECORD(now_ms, step_s, points)
};

struct ShowTimeline {
  using Answer = Timeline;
  static constexpr OperationInfo kInfo{
      .name = "timeline",
      .help = "clients and messages of the cluster over time, from the journal",
      .details = "A point is one minute, or as many as are needed to stay within `limit`.",
      .role = config::Role::read,
      .handler = {Handler::first_loop}};

  std::string since = "1h";
  std::uint64_t limit = kRowsUsual;

  Parameters parameters();
  static std::string view(const Timeline& answer, const ClusterStatus& status);
};

}  // namespace skald::admin
