// The operation (operation.h) that feeds a sink from a stream. For its rules, see
// mqtt/broker/publishing/backfills.h.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/plan.h"

namespace skald::admin {

/// One page, or the sum of several. Times are in ms since 1970.
struct Backfilled {
  std::string stream;                ///< the stream that is read
  bool dry_run = false;              ///< the messages were only counted
  std::uint64_t messages = 0;        ///< the number of messages that this page has given the sink
  std::uint64_t first_ms = 0;        ///< when the earliest of them came, in ms since 1970; 0: none
  std::uint64_t last_ms = 0;         ///< when the latest of them came, in ms since 1970
  std::uint64_t until_ms = 0;        ///< the end of the whole backfill, in ms since 1970
  std::uint64_t expired = 0;         ///< messages that are left out because they have expired
  std::uint64_t sparkplug = 0;       ///< Sparkplug messages that are left out
  std::vector<std::string> notes{};  ///< warnings for the operator
  std::string waits_for{};           ///< why this page has moved nothing
  std::uint64_t pause_ms = 0;  ///< the time from the start of this request to that of the next
  bool more = false;           ///< repeat the request to go on
  std::string next{};          ///< pass it as `after` to get the next page
  SKALD_RECORD(stream, dry_run, messages, first_ms, last_ms, until_ms, expired, sparkplug, notes,
               waits_for, pause_ms, more, next)

  /// Adds the page that follows.
  void add(Backfilled page);
};

struct BackfillSink {
  using Answer = Backfilled;
  static constexpr OperationInfo kInfo{
      .name = "sink-backfill",
      .help = "feed a sink past messages, from a stream that has its topics",
      .details =
          "The first request fixes the range, and sends nothing. While `more` is true, wait "
          "`pause_ms`, and ask again with `after` set to `next`. Any node can go on.",
      .role = config::Role::operate,
      .handler = {Handler::first_loop}};
  /// Why the backfill of a sink of type `mqtt` needs `yes`.
  static constexpr const char* kRulePublishes =
      "this rule publishes its rows as new messages: subscribers, streams and other sinks get "
      "them, and retained rows replace newer values";

  std::string name;
  std::string since;
  std::string until;
  std::string stream;
  std::string after;
  std::uint64_t rate = 0;
  bool dry_run = false;

  Parameters parameters();
  std::vector<Difference> effects(const Backfilled& range) const;
  static std::string view(const Backfilled& answer, const ClusterStatus& status);
};

}  // namespace skald::admin
