// Where other nodes may be, and when to call there: an address that does not answer is called again
// for ever, at longer and longer intervals.
//
// Pure: the time comes in with each call. Addresses come from the configuration, and from other
// nodes (`learned`), so one living seed is enough to meet everybody.
//
// Bounds: kMaxAddresses; a learned address that did not answer for kForgetAddressUs is forgotten.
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
    met,      ///< `node` is there; it is not called while it is connected
    itself,   ///< it is this node's own address
    refused,  ///< a node with which there is no talking
    failed,
  };

  explicit AddressBook(Random random) : random_(random) {}

  void add(const config::Endpoint& address, bool learned, std::uint64_t now_us);
  /// Addresses to be called now; each is out until called() reports the outcome.
  std::vector<config::Endpoint> due(std::uint64_t now_us,
                                    const std::function<bool(NodeId)>& is_connected);
  void called(const config::Endpoint& address, Outcome outcome, NodeId node, std::uint64_t now_us);
  /// `node` was removed from the cluster: neither its addresses nor `address` are called any more,
  /// unless another node answers there.
  void forget(NodeId node, const config::Endpoint& address);

 private:
  struct Entry {
    config::Endpoint address;
    bool learned = false;
    bool calling = false;
    NodeId node;  // the last one that answered there
    std::uint64_t failures = 0;
    std::uint64_t next_us = 0;
    std::uint64_t answered_us = 0;  // or added
  };

  std::uint64_t jitter(std::uint64_t us) { return random_.between(us / 2, us); }

  Random random_;
  std::map<std::string, Entry> entries_;  // by config::to_string
};

}  // namespace skald::gossip
