#include "gossip/address_book.h"

#include <algorithm>

#include "kv/timing.h"

namespace skald::gossip {

void AddressBook::add(const config::Endpoint& address, bool learned, std::uint64_t now_us) {
  if (address.port == 0 || !config::is_host(address.host)) return;
  const std::string key = config::to_string(address);
  const auto found = entries_.find(key);
  if (found != entries_.end()) {
    found->second.learned = found->second.learned && learned;
    return;
  }
  if (learned && entries_.size() >= kMaxAddresses) return;
  Entry& entry = entries_[key];
  entry.address = address;
  entry.learned = learned;
  entry.next_us = now_us;
  entry.answered_us = now_us;
}

std::vector<config::Endpoint> AddressBook::due(std::uint64_t now_us,
                                               const std::function<bool(NodeId)>& is_connected) {
  std::vector<config::Endpoint> addresses;
  for (auto one = entries_.begin(); one != entries_.end();) {
    Entry& entry = one->second;
    if (entry.node && is_connected(entry.node)) {
      // Reset the backoff, so that a lost node is redialled at once.
      entry.failures = 0;
      entry.next_us = now_us;
      entry.answered_us = now_us;
    } else if (!entry.calling && entry.learned &&
               now_us - entry.answered_us > timing::kForgetAddressUs) {
      one = entries_.erase(one);
      continue;
    } else if (!entry.calling && now_us >= entry.next_us) {
      entry.calling = true;
      addresses.push_back(entry.address);
    }
    ++one;
  }
  return addresses;
}

void AddressBook::called(const config::Endpoint& address, Outcome outcome, NodeId node,
                         std::uint64_t now_us) {
  const auto found = entries_.find(config::to_string(address));
  if (found == entries_.end()) return;
  Entry& entry = found->second;
  entry.calling = false;
  if (outcome != Outcome::failed) {
    entry.answered_us = now_us;
    entry.node = outcome == Outcome::met ? node : NodeId();
  }
  if (outcome == Outcome::itself) {
    entry.next_us = now_us + timing::kCallItselfUs;
  } else if (outcome == Outcome::refused) {
    entry.next_us = now_us + jitter(timing::kCallRefusedUs);
  } else {
    // Back off even after a successful dial, so that a connection that breaks at once is not
    // redialled in a tight loop. due() resets the backoff when it sees the node connected.
    const std::uint64_t doublings = std::min<std::uint64_t>(entry.failures++, 10);
    entry.next_us =
        now_us + jitter(std::min(timing::kCallAgainUs << doublings, timing::kCallAgainMaxUs));
  }
}

NodeId AddressBook::node_at(const config::Endpoint& address) const {
  const auto found = entries_.find(config::to_string(address));
  return found == entries_.end() ? NodeId{} : found->second.node;
}

void AddressBook::hurry(NodeId node) {
  for (auto& [key, entry] : entries_) {
    if (entry.node == node) entry.next_us = entry.failures = 0;
  }
}

void AddressBook::forget(NodeId node, const config::Endpoint& address) {
  const std::string last = config::to_string(address);
  std::erase_if(entries_, [&](const auto& one) {
    return one.second.node == node || (one.first == last && !one.second.node);
  });
}

}  // namespace skald::gossip
