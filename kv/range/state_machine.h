// The contract between a range and the state machine that it replicates (design.md section 6).
//
// A state machine is a pure value: every replica applies the same commands in the same order with
// the same contexts, and gets the same writes and replies. It never reads a clock, the store or
// anything local. It keeps in memory what it needs for its decisions, and can rebuild that from a
// scan of its records.
//
// The range decodes and orders commands, answers repeated ones (command_channels.h) and checks
// range epochs. For each committed command, the range:
//  1. calls apply() once,
//  2. puts `writes` into the store, in the batch that advances the applied index,
//  3. carries out `effects` according to their scope,
//  4. sends `reply`.
// The machine implements the concept StateMachine below. One thread uses it at a time.
//
// The machine sees only logical keys. On disk, each key also has a prefix (its `space`) that
// differs from store to store. Without that prefix, hashes of the state can be compared across
// stores.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "config/base/release.h"
#include "config/base/result.h"

namespace skald::range {

/// Identifies a command channel: the stream of commands that one event loop sends to one
/// destination during one liveness epoch. Its commands are applied in order, and only once.
struct CommandChannelId {
  LivenessEpoch epoch;
  std::uint32_t number = 0;

  constexpr auto operator<=>(const CommandChannelId&) const = default;
  void fields(auto& f) { f(epoch, number); }
};

/// The log position, time and origin of a command; identical on every replica.
struct ApplyContext {
  std::uint64_t index = 0;          // position in the Raft log, from 1
  std::uint64_t term = 0;           // the entry's term
  std::uint64_t stamp_us = 0;       // hybrid logical clock; greater than that of any command before
  std::uint32_t level = kLevelNow;  // the highest format version that the range has committed
  // The command channel on which the command was sent. All zero if the range issued the command
  // itself.
  CommandChannelId channel;
  std::uint64_t seq = 0;  // the command's sequence number in its channel, from 1
};

/// One change to the store.
struct Write {
  enum class Kind : std::uint8_t { put, erase };

  Kind kind = Kind::put;
  std::string key;
  std::string value;    // empty for erase
  bool is_new = false;  // optional; see store::WriteView::is_new

  bool operator==(const Write&) const = default;
};

/// The replicas that carry out an effect.
enum class EffectScope : std::uint8_t {
  every_replica,  // e.g. note a changed setting
  leader_only,    // for optional hints; lost if the leader fails
  // Work that another range must do. The machine also stores it through `writes`, and every leader
  // retries it until a later command marks it as done.
  outbox,
};

/// The Effect type for state machines that have no side effects.
struct NoEffect {};

/// The results of one command. Lists are in the order in which they are carried out.
template <class Reply, class Effect>
struct Applied {
  std::vector<Write> writes;
  Reply reply;
  std::vector<std::pair<EffectScope, Effect>> effects;
};

/// A half-open interval of logical keys.
struct Boundary {
  std::string start;               // inclusive; empty: from the first key
  std::optional<std::string> end;  // exclusive; absent: to the last key

  bool contains(std::string_view key) const { return key >= start && (!end || key < *end); }

  bool operator==(const Boundary&) const = default;
  void fields(auto& f) { f(start, end); }
};

/// One stored record, as a scan returns it.
struct Record {
  std::string_view key;
  std::string_view value;

  void fields(auto& f) { f(key, value); }
};

/// The functions that a range calls on its machine.
///
/// apply             See above. If a machine does not understand a command or its own state, it
///                   asserts: a replica halts, it never skips a command.
/// boundary_changed  Called after a split, and once before the first command. The machine forgets
///                   everything outside the boundary in memory, and writes nothing.
/// leader_started    This replica now leads at `term`. Returns the effects to repeat (the outbox).
/// leader_stopped    This replica no longer leads. Changes nothing that is replicated.
/// split_key         The nearest key to `hint` where a split may fall, strictly inside the range;
///                   absent if there is none.
/// rebuild_*         rebuild_start empties the memory. The chunks contain all records inside the
///                   boundary, by key. A record that cannot be understood fails its chunk, and the
///                   replica halts. Until rebuild_finish, the machine gets no other calls, and the
///                   replica holds no serve lease.
template <class M>
concept StateMachine =
    requires(M machine, const M const_machine, const ApplyContext& context,
             const typename M::Command& command, const Boundary& boundary, std::string_view hint,
             std::span<const Record> records, std::uint64_t number) {
      {
        machine.apply(context, command)
      } -> std::same_as<Applied<typename M::Reply, typename M::Effect>>;
      machine.boundary_changed(boundary);
      {
        machine.leader_started(number, number)
      } -> std::same_as<std::vector<std::pair<EffectScope, typename M::Effect>>>;
      machine.leader_stopped();
      { const_machine.split_key(hint) } -> std::same_as<std::optional<std::string>>;
      machine.rebuild_start();
      { machine.rebuild_chunk(records) } -> std::same_as<Status>;
      machine.rebuild_finish();
    };

}  // namespace skald::range
