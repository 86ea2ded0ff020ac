// The state machine of the dist range, which holds the replicated routes. It implements the
// interface in kv/range/state_machine.h.
//
// Owned by the replica of one dist range, and used by one thread at a time. Every route is one
// stored record (keys.h). The routes are also kept in memory, in copy-on-write tries, so snapshot()
// makes an immutable copy in O(1).
//
// Duplicate commands, and commands from liveness epochs that have ended, never reach apply():
// command_channels.h filters them out. So a delayed command cannot restore a route of an ended
// epoch. This machine also checks that a sender changes only the node routes and session routes of
// its own epoch. Limits are constants, because replicas must agree on them.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/range/state_machine.h"
#include "mqtt/state/dist/route_snapshot.h"
#include "mqtt/state/dist/route_table.h"
#include "mqtt/state/dist/types.h"
#include "mqtt/state/tombstones.h"

namespace skald::dist {

inline constexpr std::size_t kMaxTenantBytes = 255;
inline constexpr std::size_t kMaxNameBytes = 65535;  // maximum size of a group name or client id
inline constexpr std::size_t kMaxGroupMembers = 10'000;  // further members get RouteResult::full
// Limit on the routes that one EndEpoch removes.
inline constexpr std::uint32_t kMaxSweep = 100'000;

class StateMachine {
 public:
  using Command = dist::Command;
  using Reply = dist::Reply;
  using Effect = range::NoEffect;
  using Applied = range::Applied<Reply, Effect>;
  using Effects = std::vector<std::pair<range::EffectScope, Effect>>;

  /// `hash_seed` may differ between replicas, because no replicated state depends on it (see
  /// topic::FilterTrie). The per-tenant versions in snapshots start above `last_version`. `home` is
  /// the local node (see RouteTable).
  explicit StateMachine(std::uint64_t hash_seed = 0, std::uint64_t last_version = 0,
                        NodeId home = {})
      : table_(hash_seed, last_version, home) {}

  /// Requires: not between rebuild_start and rebuild_finish.
  Applied apply(const range::ApplyContext& context, const Command& command);

  /// Returns an immutable copy of the routes in O(1). Call it only once per batch of commands,
  /// because later changes must copy the trie nodes that they share with the snapshot.
  RouteSnapshot snapshot() const { return table_.snapshot(); }

  void boundary_changed(const range::Boundary& boundary);
  Effects leader_started(std::uint64_t term, std::uint64_t stamp_us);
  void leader_stopped();

  /// A split may fall anywhere except between the members of a shared group, because choosing a
  /// member needs all of them in one range.
  std::optional<std::string> split_key(std::string_view hint) const;

  void rebuild_start();
  Status rebuild_chunk(std::span<const range::Record> records);
  void rebuild_finish();

  const RouteTable& table() const { return table_; }
  RouteTable& table() { return table_; }

 private:
  Applied change_routes(const range::ApplyContext& context, const ChangeRoutes& command);
  RouteResult change_route(const range::ApplyContext& context, const RouteChange& change,
                           std::vector<range::Write>& writes);
  Applied end_epoch(const EndEpoch& command);

  RouteTable table_;
  mqtt::Tombstones tombstones_;
  range::Boundary boundary_;
  bool rebuilding_ = false;
  Route rebuilt_;  // the last route of a rebuild, whose memory serves the next
};

static_assert(range::StateMachine<StateMachine>);

}  // namespace skald::dist
