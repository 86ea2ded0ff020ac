// The format of the commands in a range's Raft log. A command is meant either for the state
// machine, or for the range itself (a split, for example).
//
// Every command starts with the same header: a version, a level and the leader's timestamp. The
// level is the data format version that a replica needs to apply the command. A replica halts if it
// cannot decode a command or does not support its level (design.md section 6).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/base/release.h"
#include "config/base/result.h"
#include "kv/range/descriptor.h"

namespace skald::range {

/// A command for the state machine. Commands that the range itself proposes have an all-zero
/// `channel`, and are not deduplicated. If a command is too large, its sender replaces it by a
/// placeholder with empty `bytes`, so that no sequence number is skipped.
struct UserCommand {
  CommandChannelId channel;
  std::uint64_t seq = 0;
  std::uint64_t boundary_ver = 0;
  std::string_view bytes;  ///< in the request, or in the decoded log entry

  /// A command without channel and bytes changes nothing. It is a *mark*, at which each replica
  /// takes a digest for the scrub that `seq` names (kv/host/digests.h). 0 for other commands.
  std::uint64_t mark() const { return bytes.empty() && channel == CommandChannelId{} ? seq : 0; }
  bool operator==(const UserCommand&) const = default;
  void fields(auto& f) { f(channel, seq, boundary_ver, bytes); }
};

/// Ends a liveness epoch (one period in which a node serves). The range deletes the epoch's command
/// channels and refuses any further commands from it. If `bytes` is not empty, it is passed to the
/// state machine as a command.
struct EndEpochCommand {
  LivenessEpoch epoch;
  std::string bytes;

  bool operator==(const EndEpochCommand&) const = default;
  void fields(auto& f) { f(epoch, bytes); }
};

/// Splits the range: `key` and all keys above it move to the new range `child`, on the same stores.
/// The command is ignored if the range's epoch no longer equals `epoch`.
struct SplitCommand {
  Epoch epoch;
  std::string key;
  RangeId child;

  bool operator==(const SplitCommand&) const = default;
  void fields(auto& f) { f(epoch, key, child); }
};

/// Raises the range's level (its data format version), which allows commands and records in the new
/// format. This command is itself marked with the new level. A replica that runs an older release
/// therefore halts here, before its state can diverge.
struct SetLevelCommand {
  std::uint32_t level = 0;

  bool operator==(const SetLevelCommand&) const = default;
  void fields(auto& f) { f(level); }
};

struct Command {
  /// The format version that a replica must understand to apply this.
  std::uint32_t level = kOldestLevel;
  std::uint64_t stamp_us = 0;
  std::variant<UserCommand, EndEpochCommand, SplitCommand, SetLevelCommand> body;

  bool operator==(const Command&) const = default;
  void fields(auto& f) { f(level, stamp_us, body); }
};

std::string encode(const Command& command);
/// Decodes a command. Fails if it is malformed or needs a higher level than `level`, the highest
/// that the caller supports.
Result<Command> decode_command(std::string_view bytes, std::uint32_t level = kRelease.level);
/// Reads only the level from the head of an encoded command. Returns 0 if the head is unreadable.
std::uint32_t level_of_command(std::string_view bytes);

/// Extra data in a Raft configuration entry (raft::ConfigChange). It tells which store each member
/// is on.
struct ConfigContext {
  std::vector<std::pair<ReplicaId, StoreId>> stores;
  bool recovery = false;  ///< written by a forced recovery after a lost quorum (recovery.cc)

  bool operator==(const ConfigContext&) const = default;
  void fields(auto& f) {
    f(recovery);
    f.at_most(2 * raft::kMembersMax, stores);
  }
};

std::string encode(const ConfigContext& context);
Result<ConfigContext> decode_config_context(std::string_view bytes);

}  // namespace skald::range
