// How a node comes to its cluster: by what it says of itself, by the decision of the cluster actor,
// and by what its data directory then remembers.
//
// Used from the main thread only, by a node with a `[cluster]` section.
#pragma once

#include <openssl/ssl.h>

#include <caf/actor_system.hpp>
#include <memory>
#include <optional>

#include "actors/cluster/directory_watch.h"
#include "actors/core_actors.h"
#include "actors/loop/loop.h"
#include "actors/node_state.h"
#include "config/base/cluster_id.h"
#include "config/base/result.h"
#include "kv/landscape/introduction.h"
#include "kv/store/data_directory.h"

namespace skald::actors {

class Membership {
 public:
  /// All outlive it.
  Membership(caf::actor_system& system, NodeState& node, CoreActors& core)
      : system_(system), node_(node), core_(core) {}

  /// Opens the network and returns when it is known to which cluster this node belongs, however
  /// long that takes. `control`: where the cluster actor runs. `tls`: null for none.
  Status find(Loop& control, store::DataDirectory& data, std::shared_ptr<SSL_CTX> tls);
  /// From now on the directory belongs to the cluster, and others may know.
  Status settle();
  /// Keeps names and addresses, so that operators can name a lost node after a restart of this one.
  void keep(const MembersMet& members);
  /// Keeps the nodes that operators have removed, and tells the cluster actor how that went.
  void keep(const NodesRemoved& removed);
  /// Call it several times a second. Ends the process when its data directory is outdated.
  void watch_directory();
  /// find() has failed, but will not when the node begins anew.
  bool left_own_cluster() const { return left_own_cluster_; }
  /// The cluster actor has ended.
  void close();

 private:
  Result<landscape::Introduction> introduction() const;

  caf::actor_system& system_;
  NodeState& node_;
  CoreActors& core_;
  store::DataDirectory* data_ = nullptr;
  std::unique_ptr<Network> network_;
  std::optional<DirectoryWatch> directory_;
  ClusterId cluster_;
  bool left_own_cluster_ = false;
};

}  // namespace skald::actors
