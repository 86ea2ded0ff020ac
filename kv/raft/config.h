// The members of a Raft group: voters, learners, and both sets of voters during a joint change.
//
// A Config is a value; its vectors are sorted and without duplicates. It is joint while `outgoing`
// is not empty: then every decision needs majorities of both `voters` and `outgoing` (Raft 6). A
// replica may be an outgoing voter and a learner at once: it votes until the joint phase ends. The
// codec is versioned and validates everything, because bytes may come from a peer or a disk.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/base/result.h"

namespace skald::raft {

/// The maximum number of members in a Raft group. Larger configurations are refused.
inline constexpr std::size_t kMembersMax = 128;

struct Config {
  std::vector<ReplicaId> voters;
  std::vector<ReplicaId> outgoing;
  std::vector<ReplicaId> learners;

  bool operator==(const Config&) const = default;

  bool joint() const { return !outgoing.empty(); }
  bool is_voter(ReplicaId id) const;
  bool is_member(ReplicaId id) const;
  /// All replicas that get the log, sorted.
  std::vector<ReplicaId> members() const;
  /// Voters of both sets, sorted.
  std::vector<ReplicaId> all_voters() const;
};

/// The voters and learners that a membership change aims for. `context` is passed unchanged to the
/// code that applies the entry; kv/range puts the stores of new replicas there.
struct ConfigChange {
  std::vector<ReplicaId> voters;
  std::vector<ReplicaId> learners;
  std::string context;
};

/// The payload of an EntryKind::kConfig entry.
struct ConfigEntry {
  Config config;
  std::string context;
};

/// Checks that the sets are sorted, do not overlap, and contain neither duplicates nor the id 0.
/// There must be at least one voter.
Status validate(const ConfigChange& change);

/// Sorts the sets and drops duplicates.
ConfigChange normalised(ConfigChange change);

/// Returns the first configuration to append for `change`. That is a joint configuration if the
/// voters change, and otherwise the target configuration itself.
/// Requires: `current` is not joint, and `change` is valid.
Config first_step(const Config& current, const ConfigChange& change);

/// Returns the configuration that follows the joint phase (C_new).
Config without_outgoing(const Config& joint);

std::string encode(const ConfigEntry& entry);
Result<ConfigEntry> decode_config_entry(std::string_view bytes);

}  // namespace skald::raft
