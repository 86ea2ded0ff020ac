// The operations on a stream, and the reading of it (docs/internals/streams.md).
//
// A stream keeps what was published to its filter, for a time or a size. It consists of
// *partitions*, each a log whose messages are numbered by *offset*. Messages come in by
// queue::Append. Reading changes nothing, and needs no commit.
//
// Partition 0 decides about the stream as a whole. Each decision makes a new version of the
// Declaration, and an intent to take it to the other partitions and to the routes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "mqtt/state/queue/types.h"
#include "mqtt/state/stream/layout.h"

namespace skald::stream {

using queue::kNoOffset;
using queue::Offset;

/// The settings that an operator can change.
struct Limits {
  std::uint64_t max_bytes = 0;    ///< of all partitions together
  std::uint32_t max_age_s = 0;    ///< 0: no limit
  std::uint32_t replay_rate = 0;  ///< see Layout

  bool operator==(const Limits&) const = default;
  void fields(auto& f) { f(max_bytes, max_age_s, replay_rate); }
};

struct Settings {
  std::string filter{};
  std::uint32_t partitions = 1;
  std::uint32_t key_levels = 1;
  Limits limits{};

  bool operator==(const Settings&) const = default;
  void fields(auto& f) {
    f(filter, partitions, key_levels, limits);
    f.check(partitions >= 1 && partitions <= config::kMaxPartitions);
  }
};

struct Declaration {
  std::uint64_t birth = 0;    ///< the first version
  std::uint64_t version = 0;  ///< an inbox::Incarnation; also that of the routes. 0: no stream
  std::uint64_t purges = 0;
  bool is_deleted = false;
  Settings settings{};
  // Both are empty until the filter is changed.
  std::string first_filter{};     ///< the id in its routes keeps that
  std::string previous_filter{};  ///< whose route must go

  void set_filter(const std::string& filter) {
    if (filter == settings.filter) return;
    if (first_filter.empty()) first_filter = settings.filter;
    previous_filter = std::exchange(settings.filter, filter);
  }
  std::size_t filter_bytes() const {
    return settings.filter.size() + first_filter.size() + previous_filter.size();
  }
  bool is_alive() const { return version != 0 && !is_deleted; }
  Layout layout() const {
    return {birth, settings.partitions, settings.key_levels, settings.limits.replay_rate};
  }
  void fields(auto& f) {
    f(birth, version, purges, is_deleted, settings);
    if (f.since(3)) f(first_filter, previous_filter);
  }
};

// -- operations. All but Follow, Trim and Shrink go to partition 0.

struct Declare {
  Settings settings;
  bool may_found = true;  ///< false: do not create the stream, as the tenant is at its limit

  void fields(auto& f) { f(settings, may_found); }
};
/// Changes those of the Limits that are present.
struct Change {
  std::optional<std::uint64_t> max_bytes{};
  std::optional<std::uint32_t> max_age_s{};
  std::optional<std::uint32_t> replay_rate{};
  std::string filter{};                     ///< empty: it stays
  std::optional<std::uint64_t> expected{};  ///< nothing changes unless this is the version

  void fields(auto& f) {
    f(max_bytes, max_age_s, replay_rate);
    if (f.since(3)) f(filter, expected);
  }
};
/// Drops all messages.
struct Purge {};
struct Delete {};
/// Tells another partition of a version. One that is not newer than its own is ignored.
struct Follow {
  Declaration declaration;

  void fields(auto& f) { f(declaration); }
};

/// A place between two blocks of a chunk (records.h).
struct Cut {
  Offset offset = 0;
  std::uint64_t block = 0;
  std::uint64_t bytes = 0;     ///< of the chunk's earlier blocks
  std::uint64_t stamp_ms = 0;  ///< of the block that follows

  void fields(auto& f) { f(offset, block, bytes, stamp_ms); }
};
/// Erases the oldest chunk up to the cut, unless the stream has changed since `version`. The
/// partition's leader proposes it.
struct Trim {
  std::uint64_t version = 0;
  Cut cut;

  void fields(auto& f) { f(version, cut); }
};

/// Erases the oldest messages until the partition has at most `bytes`, unless the stream has
/// changed since `version`. With version 0, it only asks for Answer::bytes. From level 5 on.
struct Shrink {
  std::uint64_t version = 0;
  std::uint64_t bytes = 0;

  void fields(auto& f) { f(version, bytes); }
};

/// The variant index is stored in the log, so add new operations only at the end.
using Operation = std::variant<Declare, Change, Purge, Delete, Follow, Trim, Shrink>;

struct Answer {
  enum class Result : std::uint8_t {
    changed,  ///< partition 0 has made a new version
    done,     ///< nothing needed a new version
    no_stream,
    exists,  ///< Declare: the stream has other settings. Change: it has another version
    full,    ///< Declare: see `may_found`
    invalid,
    fenced,  ///< the liveness epoch of the sender has ended; an earlier try may have been applied
  };
  friend constexpr Result highest(Result) { return Result::fenced; }

  Result result = Result::done;
  Declaration declaration{};  ///< as it is now
  std::uint64_t bytes = 0;    ///< for Shrink: the size of the partition before it

  void fields(auto& f) {
    f(result, declaration);
    if (f.since(5)) f(bytes);
  }
};

/// The intent to take a version to the other partitions and to the routes.
struct Changed {
  std::uint64_t intent = 0;  ///< the intent's id, which equals the version
  std::string prefix;        ///< the key prefix of partition 0
  Declaration declaration;

  void fields(auto& f) { f(declaration); }
};

// -- reading

/// How far a reader has come: the next offset in each of Layout::partitions_of() its filter.
struct Position {
  std::uint64_t birth = 0;  ///< of the stream; 0: no position
  std::vector<Offset> offsets{};

  bool operator==(const Position&) const = default;
  void fields(auto& f) {
    f(birth);
    f.at_most(config::kMaxPartitions, offsets);
  }
};

/// The part of a partition that is still to be read.
struct Window {
  static constexpr std::uint64_t kNever = UINT64_MAX;

  struct Bound {
    Offset offset = 0;
    /// Saves the search for the offset; 0: unknown. In `from` it is the first block to read, and in
    /// `to` the one after the last.
    std::uint64_t block = 0;

    void fields(auto& f) { f(offset, block); }
  };

  /// Moves the end at which a reader in this direction begins.
  void start_at(Offset offset, bool backward) {
    if (backward) {
      to = {offset};
    } else {
      from = {offset};
    }
  }

  Bound from{};
  Bound to{kNoOffset};  ///< exclusive
  // Node times, which are compared with the stamps of Appends; but see Fetch::shown.
  std::uint64_t since_ms = 0;
  std::uint64_t until_ms = kNever;  ///< exclusive

  void fields(auto& f) { f(from, to, since_ms, until_ms); }
};

/// The wall times between which messages are wanted, by the times that they show.
struct Period {
  std::uint64_t since_ms = 0;
  std::uint64_t until_ms = Window::kNever;  ///< exclusive

  bool contains(std::uint64_t ms) const { return ms >= since_ms && ms < until_ms; }
  void fields(auto& f) { f(since_ms, until_ms); }
};

/// Asks the leader of a partition for the messages of a window that match a filter.
struct Fetch {
  std::uint64_t birth = 0;
  std::string filter{};
  Window window{};
  std::uint64_t max_bytes = 0;  ///< of Fetched::messages; 0 only turns times into offsets
  bool backward = false;
  bool waits = false;  ///< at the end of the log, wait a while for more
  /// Only messages of this period are taken. In a chunk that knows its Skew (records.h), it also
  /// replaces the times of the window.
  std::optional<Period> shown{};

  void fields(auto& f) {
    f(birth, filter, window, max_bytes, backward, waits);
    if (f.since(4)) f(shown);
  }
};

struct Fetched {
  enum class Result : std::uint8_t {
    done,
    failed,  ///< the partition cannot be read now, or the stream is gone
    beyond,  ///< the window begins after the end of the log, which is `rest.from`
  };
  friend constexpr Result highest(Result) { return Result::beyond; }

  Result result = Result::failed;
  Window rest{};  ///< for the next Fetch; without times
  bool at_end = false;
  bool was_overtaken = false;  ///< the beginning of the window had been erased
  std::uint64_t needs = 0;     ///< if not 0, the `max_bytes` that the next message needs
  std::uint64_t needs_ms = 0;  ///< that message's time of receipt
  /// Each: varint offset | publication (mqtt/protocol/publication_codec.h).
  std::string messages{};

  void fields(auto& f) { f(result, rest, at_end, was_overtaken, needs, needs_ms, messages); }
};

}  // namespace skald::stream
