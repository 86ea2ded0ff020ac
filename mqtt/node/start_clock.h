// The node time with which a process starts, and its difference from the wall clock afterwards
// (docs/internals/design.md, section 4).
//
// The leader of the dist range decides the time from the clocks of that range's voters. Every other
// node takes it from the first node that has it. A node stamps nothing until is_settled().
//
// A pure value, one for each process. Wall and node times count from 1970.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "config/base/notice.h"
#include "config/base/result.h"
#include "config/base/wall_time.h"
#include "kv/store/stored_clock.h"

namespace skald::node {

/// 2026-01-01. A wall clock before it has not been set.
inline constexpr std::uint64_t kClockIsSetMs = 1'767'225'600'000;

/// The clock of one machine at a start.
struct ClockReading {
  std::uint64_t wall_ms = 0;
  std::int64_t stored_ahead_ms = 0;  ///< see store::StoredClock
  bool is_trusted = false;           ///< an operator vouches for it: `--trust-clock`
  std::int64_t lag_ms = 0;           ///< store::StoredClock::lag_ms of the leader that has heard it

  /// The wall clock less the stored difference. A clock that was behind may have been set since, so
  /// that difference is not added: in doubt, things expire late.
  std::uint64_t node_ms() const;
};

/// The node time for a start, never below `stamp_ms`, the newest stamp (0: there is none).
/// `answers` are the clocks of at most `voters` voters; a node alone is its only voter.
std::uint64_t time_at_start(std::uint64_t stamp_ms, std::vector<ClockReading> answers,
                            std::size_t voters = 1);

/// The file CLOCK for a directory with old data that goes on at `node_ms` with the clock `own`.
store::StoredClock clock_to_store(const ClockReading& own, std::uint64_t node_ms);

class StartClock {
 public:
  /// Smaller changes of the difference are ignored, so that one stamp keeps its time of day.
  static constexpr std::int64_t kStepMs = 1000;

  struct Start {
    store::StoredClock stored{};
    bool has_run = false;  ///< the data directory has been used before
    bool is_trusted = false;
    std::uint32_t time_scale = 1;
  };
  /// The machine's clocks and node time, read together.
  struct Now {
    std::uint64_t wall_ms = 0;
    std::uint64_t node_us = 0;
    std::uint64_t monotonic_us = 0;
  };
  /// The clocks of another node, from its hello (gossip/hello.h).
  struct Peer {
    NodeId node;
    std::string name;
    std::uint64_t clock_ms = 0;
    bool has_time = false;
    ClockReading reading{};
  };
  /// Replaces the file CLOCK, and syncs it.
  using Write = std::function<Status(const store::StoredClock&)>;

  StartClock() = default;
  explicit StartClock(const Start& start)
      : start_(start), stored_(start.stored), doubt_until_ms_(start.stored.doubt_until_ms) {}

  /// Until look() moves it, node time is the node_ms() of this. Hellos tell the rest. Once the time
  /// is settled, it has the present difference.
  ClockReading own(std::uint64_t wall_ms) const {
    return {wall_ms, is_settled_ ? wall_.ahead_ms : start_.stored.ahead_ms, start_.is_trusted};
  }

  /// Takes the hello of an accepted node, which has arrived at `monotonic_us`.
  void hear(const Peer& theirs, std::uint64_t monotonic_us);
  /// Takes the newest stamp of a local store, from host::Untimed or host::Started.
  void on_stamp(std::uint64_t stamp_us) { stamp_us_ = std::max(stamp_us_, stamp_us); }
  /// Takes host::Untimed::voters of the dist store.
  void on_voters(std::vector<NodeId> voters) { voters_ = std::move(voters); }

  /// Call it after each input, and several times a second. Returns how far the shell must move node
  /// time, in µs, before it acts on is_settled(). Once that is true, the result is never negative.
  /// `have_stores_started` is Lifecycle's. A write that fails is tried again at the next call.
  std::int64_t look(Now now, bool have_stores_started, const Write& write);
  std::vector<Notice> take_notices() { return std::exchange(notices_, {}); }
  /// True if a new hello is due: the time has been settled, or the difference has changed since.
  bool take_news() { return is_settled_ && std::exchange(has_news_, false); }

  /// True once node time is decided, and its difference from the wall clock is on disk.
  bool is_settled() const { return is_settled_; }
  WallTime wall_time() const { return wall_; }
  /// True for a day after a start has left most of the time since the last run uncounted.
  /// Also true while a start with such a gap has long waited for the other nodes.
  bool has_uncounted_gap() const { return has_uncounted_gap_; }
  /// True for that day, and while the wall clock is unset.
  bool is_in_doubt() const { return has_uncounted_gap_ || is_unset_; }

 private:
  /// A clock of another node, at the time of its hello.
  struct Heard {
    ClockReading reading;
    std::uint64_t monotonic_us = 0;

    ClockReading at(const Now& now) const;
  };

  std::optional<std::uint64_t> agreed_ms(const Now& now, bool have_stores_started) const;
  std::uint64_t decide(const Now& now, std::uint64_t agreed_ms);
  void read(std::uint64_t wall_ms, std::uint64_t node_ms);
  std::int64_t lag_ms() const;
  bool keep(const Write& write);

  Start start_;
  store::StoredClock stored_;
  std::uint64_t doubt_until_ms_ = 0;
  std::map<NodeId, Heard> heard_;  // of nodes without a time; at most one for each peer
  std::optional<Heard> told_;      // the node time of the first node that has one
  std::string teller_;
  std::map<NodeId, std::int64_t> ahead_of_;  // the difference of each peer, in ms
  std::vector<NodeId> voters_;
  std::uint64_t stamp_us_ = 0;
  std::uint64_t first_look_us_ = 0;  // by the monotonic clock
  WallTime wall_;
  std::vector<Notice> notices_;
  bool is_decided_ = false;
  bool is_settled_ = false;
  bool has_news_ = true;
  bool is_unset_ = false;
  bool has_uncounted_gap_ = false;
  bool has_failed_ = false;  // the last write
};

}  // namespace skald::node
