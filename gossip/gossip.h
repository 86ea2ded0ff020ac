// How nodes of a cluster tell each other what each says of itself, and who is alive.
//
// What a node changes goes to all nodes that it hears, at once. Twice a second it also compares
// notes with one of them, chosen at random, and both send what the other one lacks. So a message
// that was lost, or a link that is broken, only delays: one node that answers is enough to learn of
// everybody.
//
// Pure. One a node, owned by the cluster actor, which feeds it and carries out its Ready. A node
// that nobody has heard for kForgetNodeUs is forgotten.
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
  /// What the sender knows: it wants the rest. Empty: it wants nothing.
  Digest digest;
  bool asks = false;  ///< for the receiver's digest, too
  std::vector<Delta> deltas;

  bool operator==(const Message&) const = default;
};

class Gossip {
 public:
  /// Of entries in one message, about.
  static constexpr std::size_t kMessageBytes = 1 << 20;

  /// `node_time_us`: for the versions of its entries; all other times only have to grow evenly.
  Gossip(NodeId self, std::uint64_t node_time_us, Random random)
      : self_(self), random_(random), registry_(self, node_time_us), members_(self) {}

  /// An entry of this node. Equal values are no change, and cost nothing.
  void set(std::string_view key, std::string value);

  /// Call it a few times a second. `hears`: the nodes of this cluster from which something came
  /// within the last second.
  void tick(const Nodes& hears, std::uint64_t now_us);
  void receive(NodeId from, const Message& message);

  struct Ready {
    std::vector<std::pair<NodeId, Message>> messages;
    bool news = false;  ///< of other nodes
  };
  Ready take_ready() { return std::exchange(ready_, {}); }

  const Registry& registry() const { return registry_; }
  const Members& members() const { return members_; }
  /// A node that has left for good.
  void forget(NodeId node);

 private:
  void ask(NodeId node);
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
