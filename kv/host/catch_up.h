// Tells whether the replicas of a store have caught up with their ranges.
//
// A replica has caught up once a read on it succeeds: it has then applied all that its leader had
// committed (Raft thesis 6.4). Each replica is probed until one read has succeeded.
//
// A part of a store (store.h).
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "kv/host/requests.h"
#include "kv/range/store_host.h"
#include "kv/route/route_table.h"

namespace skald::host {

class CatchUp {
 public:
  /// Returns true once every replica that this store should hold has caught up. `known` says which
  /// replicas those are. `read` starts a read on a local replica.
  bool step(range::StoreHost& host, const route::RouteTable& known,
            const std::function<void(RangeId, Done)>& read) {
    bool have_all = known.gaps().empty();
    for (const auto& [id, descriptor] : known.ranges()) {
      const range::Replica* named = descriptor.on(host.store());
      const range::Range* here = host.find(id);
      if (named == nullptr) continue;
      if (here != nullptr && !here->initialised()) replicas_[id].caught_up = {};
      if (replicas_[id].caught_up == named->id) continue;
      have_all = false;
      const bool can_ask = here != nullptr && here->id() == named->id && here->raft().leader();
      if (!can_ask || std::exchange(replicas_[id].asked, named->id) == named->id) continue;
      read(id, [&one = replicas_[id], replica = named->id](const range::Reply& reply) {
        if (one.asked == replica) one.asked = {};
        if (reply.outcome == range::Outcome::kDone) one.caught_up = replica;
      });
    }
    return have_all;
  }

 private:
  struct State {
    ReplicaId caught_up;
    // The replica that has a read in flight. A flag would not be enough: if the replica is
    // destroyed, it never answers, and we must notice that and ask its replacement.
    ReplicaId asked;
  };
  std::map<RangeId, State> replicas_;
};

}  // namespace skald::host
