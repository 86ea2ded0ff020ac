// The description of a range that its replicas agree on: identity, boundary, epoch, members.
//
// A plain value, part of the replicated state. Only applied log entries change it, so descriptors
// with the same range and epoch are equal, except possibly for `level`. Stores announce it; routers
// and balancers read it.
//
// The range's epoch consists of two counters:
// * boundary_ver grows with each split. A data request carries the value that its sender knew.
// * conf_ver grows with each applied configuration entry. The child of a split inherits it, so 1
//   means that the members have never changed.
// Management commands carry both counters. The upper bits of conf_ver are the *generation*, which
// grows with each forced recovery. Replicas of different generations ignore each other
// (recovery.cc).
//
// Replica ids are never used twice in a range: the leader of term T gives out T * kIdsPerTerm + n.
// A term has only one leader, so two leaders cannot give the same id to two stores, even if the
// entry that first named it is lost.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "config/base/release.h"
#include "config/base/result.h"
#include "kv/raft/config.h"
#include "kv/range/state_machine.h"

namespace skald::range {

/// Identifies a store among those of its kind. It equals the id of the store's node.
using StoreId = Id<struct StoreIdTag>;

inline constexpr std::uint64_t kIdsPerTerm = 1 << 20;
inline constexpr unsigned kGenerationShift = 32;

/// The term whose leader gave out this id; 0 for the first replicas of a range.
constexpr std::uint64_t term_of(ReplicaId id) { return id.value / kIdsPerTerm; }

struct Epoch {
  std::uint64_t conf_ver = 0;
  std::uint64_t boundary_ver = 0;

  auto operator<=>(const Epoch&) const = default;
  std::uint64_t generation() const { return conf_ver >> kGenerationShift; }
  void fields(auto& f) { f(conf_ver, boundary_ver); }
};

struct Replica {
  /// The last three roles occur only in a joint configuration. kIncoming votes only in the new
  /// voter set. kOutgoing and kDemoting vote only in the old set; afterwards, kOutgoing leaves and
  /// kDemoting becomes a learner.
  enum class Role : std::uint8_t { kVoter, kLearner, kIncoming, kOutgoing, kDemoting };
  friend constexpr Role highest(Role) { return Role::kDemoting; }

  StoreId store;
  ReplicaId id;
  Role role = Role::kVoter;

  auto operator<=>(const Replica&) const = default;
  void fields(auto& f) { f(store, id, role); }
};

bool valid(const Boundary& boundary);

struct Descriptor {
  /// Merging of ranges is not implemented; two values are reserved for it (design.md, "Not now").
  enum class State : std::uint8_t { kNormal = 0, kMergeReserved1 = 1, kMergeReserved2 = 2 };
  friend constexpr State highest(State) { return State::kNormal; }

  RangeId id;
  Boundary boundary;
  Epoch epoch;
  std::vector<Replica> replicas;  ///< sorted by id
  /// The highest format version of commands that may be proposed.
  std::uint32_t level = kOldestLevel;
  State state = State::kNormal;

  bool operator==(const Descriptor&) const = default;

  const Replica* find(ReplicaId replica) const;
  const Replica* on(StoreId store) const;
  void fields(auto& f) {
    std::uint64_t unused = 0;
    f(id, boundary, epoch, unused, unused, unused, level, state);
    f.at_most(2 * raft::kMembersMax, replicas);
    f.check(valid(boundary));
    ReplicaId last;
    for (const Replica& one : replicas) f.check(std::exchange(last, one.id) < one.id);
  }
};

/// config_of() and replicas_of() convert between a descriptor's replicas and a Raft configuration,
/// without loss.
raft::Config config_of(const Descriptor& descriptor);
/// Requires: every member has a store in `stores`.
std::vector<Replica> replicas_of(const raft::Config& config,
                                 const std::map<ReplicaId, StoreId>& stores);

/// True if the boundaries share a key.
bool overlap(const Boundary& a, const Boundary& b);

std::string encode(const Descriptor& descriptor);
Result<Descriptor> decode_descriptor(std::string_view bytes);
/// Lists a descriptor inside another record, where it has its own size and version.
void embedded_descriptor(auto& f, Descriptor& descriptor) {
  std::string bytes = f.reads() ? std::string() : encode(descriptor);
  f(bytes);
  if (!f.reads()) return;
  Result<Descriptor> read = decode_descriptor(bytes);
  f.check(read.ok());
  if (read) descriptor = std::move(*read);
}

/// For logs and traces.
std::string describe(const Descriptor& descriptor);

}  // namespace skald::range
