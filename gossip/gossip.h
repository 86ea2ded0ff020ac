// Spreads each node's own entries through the cluster, and tracks which nodes are alive.
//
// A node pushes each change at once to all nodes that it hears. Twice a second it also compares
// digests with a random one of them, and both send the entries that the other lacks. So a lost
// message or a broken link only causes a delay: one reachable node is enough to learn of all
// others.
//
// Pure. There is one per node, owned by the cluster actor, which feeds it and carries out its
// Ready. A node that nobody has heard for kForgetNodeUs is forgotten.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/random.h"
#include "gossip/members.h"
#include "gossip/registry.h"

namespace skald::gossip {

struct Message {
  /// The versions that the sender already has. If this is not empty, the receiver replies with any
  /// newer entries.
  Digest digest;
  bool asks = false;  ///< also requests the receiver's digest
  std::vector<Delta> deltas;

  bool operator==(const Message&) const = default;
};

struct Outgoing {
  NodeId to;
  Message message;
  /// The message belongs to a periodic comparison, and has no entries. Nobody waits for it, so it
  /// may be delayed at both ends.
  bool is_routine = false;
};

class Gossip {
 public:
  /// Approximate limit on the bytes of entries in one message.
  static constexpr std::size_t kMessageBytes = 1 << 20;

  /// `node_time_us` seeds the versions of this node's entries. All other times may come from any
  /// steady clock.
  Gossip(NodeId self, std::uint64_t node_time_us, Random random)
      : self_(self), random_(random), registry_(self, node_time_us), members_(self) {}

  /// Sets an entry of this node. Setting the same value again costs nothing.
  void set(std::string_view key, std::string value);

  /// Call it a few times a second. `hears`: the nodes of this cluster that we have heard from
  /// within timing::kHeardUs.
  void tick(const Nodes& hears, std::uint64_t now_us);
  void receive(NodeId from, const Message& message);

  struct Ready {
    std::vector<Outgoing> messages;
    bool news = false;  ///< entries of other nodes have changed
  };
  Ready take_ready() { return std::exchange(ready_, {}); }

  const Registry& registry() const { return registry_; }
  const Members& members() const { return members_; }
  /// Forgets a node that has left permanently.
  void forget(NodeId node);

 private:
  void ask(NodeId node, bool is_routine = false);
  void tell_all(const Message& message);
  void look_who_is_alive(std::uint64_t now_us);

  const NodeId self_;
  Random random_;
  Registry registry_;
  Members members_;
  Nodes hears_;
  std::uint64_t round_us_ = 0;
  Ready ready_;
};

}  // namespace skald::gossip
