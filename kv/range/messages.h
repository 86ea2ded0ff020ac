// Messages that the stores of one kind exchange about their ranges.
//
// Messages that go to the same store over the same connection are batched into one Packet. So the
// heartbeats of all ranges need only one packet per pair of stores.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "kv/raft/message.h"
#include "kv/range/descriptor.h"
#include "kv/store/data_store.h"

namespace skald::range {

/// A Raft message for one range. `conf_ver` is the sender's configuration version, whose upper bits
/// (the generation) count forced recoveries. Messages from another generation are ignored.
struct RaftMessage {
  RangeId range;
  std::uint64_t conf_ver = 0;
  raft::Message message;
};

/// Asks if `replica` is still a member. A replica sends this when it has no leader, or was told
/// that it is removed.
struct MembershipQuery {
  RangeId range;
  ReplicaId replica;
};

/// The answer to a MembershipQuery. If `confirmed` is set, a quorum has just confirmed the sender
/// as leader of `term`, and no membership change is in progress. An unconfirmed answer only
/// suggests which stores to ask next.
struct MembershipAnswer {
  RangeId range;
  ReplicaId replica;
  Descriptor descriptor;
  raft::Term term = 0;
  bool confirmed = false;
};

/// A piece of a snapshot. Chunk 0 is the head, which describes the snapshot. The range's
/// bookkeeping records (its local space) follow, then its data records in key order. `last` marks
/// the final chunk.
struct SnapshotChunk {
  RangeId range;
  ReplicaId from;
  ReplicaId to;
  raft::Term term = 0;
  std::uint64_t id = 0;  ///< identifies the snapshot transfer; assigned by the sending store
  std::uint64_t number = 0;
  store::DataSnapshot::Part part = store::DataSnapshot::Part::kLocal;
  bool last = false;
  std::string head;
  std::vector<store::KeyValue> items;
  std::uint32_t checksum = 0;
};

struct SnapshotAck {
  enum class Status : std::uint8_t {
    kNext,  ///< all earlier chunks are stored; send chunk `next`
    kDone,  ///< the whole snapshot has been received and stored
    /// The receiver cannot take the snapshot now, so retry later. For example, it is receiving too
    /// many snapshots, or a pending split will bring the data.
    kLater,
    kRefuse,  ///< the receiver rejects the snapshot, which ends the transfer
  };

  RangeId range;
  ReplicaId from;  ///< the replica that receives the snapshot
  ReplicaId to;
  std::uint64_t id = 0;
  std::uint64_t next = 0;
  Status status = Status::kNext;
};

/// A replica's request to its leader for a serve lease (the permission to match topics). It reports
/// the last log index whose changes are visible to topic matching on that replica.
struct VisibleReport {
  RangeId range;
  ReplicaId replica;
  raft::Term term = 0;
  /// The number of this report. The grant echoes it, so that the replica can look up when it sent
  /// the report.
  std::uint64_t number = 0;
  raft::Index visible = 0;
};

struct LeaseGrant {
  RangeId range;
  ReplicaId replica;
  raft::Term term = 0;
  std::uint64_t number = 0;
  /// Length of the lease, counted from when the report was sent; 0: no lease.
  std::uint64_t duration_us = 0;
};

using Body = std::variant<RaftMessage, MembershipQuery, MembershipAnswer, SnapshotChunk,
                          SnapshotAck, VisibleReport, LeaseGrant>;

struct Packet {
  StoreId from;
  StoreId to;
  bool control = true;  ///< true: send on the control connection; false: on the bulk connection
  std::vector<Body> bodies;
  bool idle = false;  ///< the sender is not waiting for the answers
};

}  // namespace skald::range
