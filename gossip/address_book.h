// The possible addresses of other nodes, and when to dial them. An address that does not answer is
// retried with growing intervals.
//
// Pure: the caller passes the time. Addresses come from the configuration and from other nodes
// (`learned`), so one live seed is enough to find all nodes.
//
// The book holds at most kMaxAddresses addresses. A learned address is forgotten once it has not
// answered for kForgetAddressUs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "config/base/ids.h"
#include "config/base/random.h"
#include "config/endpoint.h"

namespace skald::gossip {

class AddressBook {
 public:
  static constexpr std::size_t kMaxAddresses = 1000;

  enum class Outcome : std::uint8_t {
    met,      ///< A node answered. The address is not dialled again while that node is connected.
    itself,   ///< the address is this node's own
    refused,  ///< a node answered, but the handshake was refused
    failed,
  };

  explicit AddressBook(Random random) : random_(random) {}

  void add(const config::Endpoint& address, bool learned, std::uint64_t now_us);
  /// The addresses to dial now. An address is not returned again until called() reports the
  /// outcome.
  std::vector<config::Endpoint> due(std::uint64_t now_us,
                                    const std::function<bool(NodeId)>& is_connected);
  void called(const config::Endpoint& address, Outcome outcome, NodeId node, std::uint64_t now_us);
  /// Stops dialling a node that was removed from the cluster. Forgets every address at which it has
  /// answered. Also forgets `address`, unless another node has answered there.
  void forget(NodeId node, const config::Endpoint& address);
  /// The node that was last met at this address, or 0.
  NodeId node_at(const config::Endpoint& address) const;
  /// Ends the backoff for the addresses of this node.
  void hurry(NodeId node);

 private:
  struct Entry {
    config::Endpoint address;
    bool learned = false;
    bool calling = false;
    NodeId node;  // the node that last answered there
    std::uint64_t failures = 0;
    std::uint64_t next_us = 0;
    std::uint64_t answered_us = 0;  // time of the last answer; initially the time of creation
  };

  std::uint64_t jitter(std::uint64_t us) { return random_.between(us / 2, us); }

  Random random_;
  std::map<std::string, Entry> entries_;  // keyed by "host:port"
};

}  // namespace skald::gossip
