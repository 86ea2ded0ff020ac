// The damage or rollback that a node has found in its files, and the schedule of its scrubs.
//
// A plain value, one for each node. Its stores, its log and its scrub report here. Times are node
// time.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "config/base/result.h"
#include "config/base/standing.h"
#include "kv/timing.h"

namespace skald::host {

/// A request to check everything, by work that begins at `since_ms` or later.
struct ScrubOrder {
  std::uint64_t since_ms = 0;
  bool is_urgent = false;  ///< an operator or a damaged node waits for it

  void fields(auto& f) { f(since_ms, is_urgent); }
};

struct DiskHealth {
  std::string damage{};           ///< the first that was found; empty: none
  std::string loss{};             ///< the end of the log that this start has gone on without
  ScrubOrder order{};             ///< the newest one of the cluster
  std::uint64_t verified_ms = 0;  ///< the beginning of the last pass that found all files sound
  std::uint32_t percent = 0;      ///< of the pass that is under way
  Finding rollback{};
  /// The size of the data that a rebuild has set aside, until an operator deletes that.
  std::optional<std::uint64_t> set_aside_bytes{};

  bool is_damaged() const { return !damage.empty(); }
  bool is_apart() const { return rollback.standing != Standing::current; }
  /// A directory that is ahead stays so, even if it is outdated, too. `current` reports an
  /// operator's `recover`, by which the cluster goes on with this directory.
  void note(const Finding& found) {
    if (found.standing == Standing::current ? rollback.standing == Standing::ahead
                                            : found.standing > rollback.standing)
      rollback = found;
  }
  void note(const Status& soundness) {
    if (!soundness && soundness.error().is_damage && !is_damaged())
      damage = soundness.error().message;
  }
  void ask(const ScrubOrder& next) {
    if (next.since_ms > order.since_ms) order = next;
  }
  /// An operator's order. Returns its time.
  std::uint64_t ask_now(std::uint64_t now_ms) {
    ask({std::max({now_ms, order.since_ms, verified_ms}) + 1, true});
    return order.since_ms;
  }
  /// The pass over the files that is due: after the start, after a week, or by an order.
  std::optional<ScrubOrder> next_pass(std::uint64_t now_ms) {
    if (verified_ms != 0 && now_ms >= std::max(verified_ms, order.since_ms) + timing::kScrubEveryMs)
      ask({now_ms});
    if (is_damaged() || (verified_ms != 0 && verified_ms >= order.since_ms)) return std::nullopt;
    // An order from before the start is long done.
    const bool is_urgent =
        order.is_urgent && (verified_ms != 0 || now_ms < order.since_ms + timing::kScrubAgainMs);
    return ScrubOrder{std::max(now_ms, order.since_ms), is_urgent};
  }
  /// False if the pass is of no more use.
  bool wants(const ScrubOrder& pass) const {
    return !is_damaged() && !(order.is_urgent && order.since_ms > pass.since_ms);
  }
};

}  // namespace skald::host
