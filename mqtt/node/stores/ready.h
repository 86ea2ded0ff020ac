// The output of a store and its service (service.h).
//
// The caller processes the fields in declaration order, then calls clear(). The exception is
// `replies`, which must be sent last. That way a connected subscriber gets a message before the
// publisher gets its confirmation.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "config/base/store_kind.h"
#include "kv/host/ready.h"
#include "mqtt/broker/interface/messages.h"

namespace skald::stores {

struct Cleanup;

struct Ready : host::Ready {
  struct LivenessLease {
    std::uint64_t until_us = 0;  ///< the node may act for its clients until then
    bool ended = false;          ///< the other nodes have ended this node's liveness epoch
  };

  /// Epochs that have ended in this store, as requested by Service::end_epoch() or by the dist
  /// store itself.
  std::vector<LivenessEpoch> ended_here;
  /// Bulk deletions to pass to take_cleanup() of another store of this node. None may be lost.
  std::vector<std::pair<StoreKind, std::shared_ptr<Cleanup>>> cleanups;

  // -- from dist

  std::optional<LivenessLease> liveness_lease;
  /// Epochs that this store ends because they were not renewed in time. Used for logging.
  std::vector<LivenessEpoch> silent;
  /// Epochs to pass to end_epoch() of the other two stores.
  std::vector<LivenessEpoch> over;
  /// The epochs of the nodes that currently have no serve lease. Send this list to all loops.
  std::optional<std::vector<LivenessEpoch>> lapsed;

  // -- from inbox. Each item of `states`, `fetched` and `gone` goes to the loop of its session (see
  // loop_of).

  std::vector<broker::SessionStateFound> states;
  std::vector<broker::MessagesFetched> fetched;
  std::vector<broker::Evicted> gone;
  std::vector<std::pair<std::size_t, broker::InboxBatch>> batches;  ///< each with its loop's index
  std::vector<std::pair<RangeId, inbox::RemoveRoutes>> removals;    ///< for the route keeper

  // -- from retain, each for its loop

  std::vector<broker::RetainedRead> retained;

  /// Resets all fields, but keeps the capacity of the vectors.
  void clear() {
    host::Ready::clear();
    liveness_lease.reset();
    lapsed.reset();
    [](auto&... lists) { (lists.clear(), ...); }(ended_here, silent, over, states, fetched, gone,
                                                 batches, removals, cleanups, retained);
  }
};

/// The low byte of a session's number is the index of its loop; see Attachments::attach.
inline std::size_t loop_of(std::uint64_t session) { return session & 0xFF; }

}  // namespace skald::stores
