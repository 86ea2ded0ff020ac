// Requests to a range. The caller gives each request an id; the reply carries the same id.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <variant>

#include "config/base/release.h"
#include "kv/range/descriptor.h"

namespace skald::range {

/// A set of client connections, each hashed to one bit (kv/route/commit_interval.h).
using Senders = std::uint32_t;

/// A command for the state machine.
struct DataRequest {
  std::uint64_t id = 0;
  std::uint64_t boundary_ver = 0;
  CommandChannelId channel;
  std::uint64_t seq = 0;
  std::string bytes;
  std::uint32_t level = kOldestLevel;
  Senders senders = 0;  ///< the connections that have lately given work to the command's sender
  /// True if the command may be applied and answered before it is synced (kv/host/lazy_writes.h).
  /// It does not travel to other nodes.
  bool may_be_lost = false;
};

/// A linearizable read. It is answered with kDone once the local state includes every command that
/// was answered before the request; the machine may then be queried. If `channel` is set, the
/// reply's next_seq is that channel's next sequence number.
struct ReadRequest {
  std::uint64_t id = 0;
  /// The version of the range's boundary that the sender knows, or 0 if the sender did not look the
  /// range up by key.
  std::uint64_t boundary_ver = 0;
  CommandChannelId channel;
};

/// Changes the range's members to these voters and learners. A new voter first joins as a learner,
/// and is promoted once it has caught up. The reply is sent when the final configuration has been
/// applied.
struct ChangeReplicas {
  std::set<StoreId> voters;
  std::set<StoreId> learners;

  bool operator==(const ChangeReplicas&) const = default;
};

/// Splits the range at a key near `hint`. The state machine chooses the exact key.
struct SplitAt {
  std::string hint;
  RangeId child;  ///< the id of the new range; the caller must choose an unused one

  bool operator==(const SplitAt&) const = default;
};

/// Starts a leadership transfer. The reply is sent at once, and does not mean that the transfer has
/// succeeded.
struct TransferTo {
  StoreId store;

  bool operator==(const TransferTo&) const = default;
};

/// Permanently allows commands up to this level (format version). Replicas whose release does not
/// support the level halt.
struct SetLevel {
  std::uint32_t level = 0;
};

/// Ends a liveness epoch; ManageRequest::epoch is ignored. `bytes` is the state machine's own
/// command for ending the epoch, if it has one.
struct EndEpoch {
  LivenessEpoch epoch;
  std::string bytes;
};

struct ManageRequest {
  std::uint64_t id = 0;
  Epoch epoch;
  std::variant<ChangeReplicas, SplitAt, TransferTo, SetLevel, EndEpoch> body;
};

}  // namespace skald::range
