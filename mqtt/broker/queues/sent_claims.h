// The claims that a consumer has sent, and whose ack it awaits, oldest first.
//
// A pure value, owned by the consumer. Bounded by the send window.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "mqtt/protocol/codec/types.h"

namespace skald::broker {

class SentClaims {
 public:
  struct Sent {
    std::uint64_t claim = 0;
    codec::QoS qos = codec::QoS::at_least_once;
  };

  /// Requires: the claims come in rising order.
  void add(std::uint64_t claim, codec::QoS qos) { all_.push_back({claim, qos}); }
  /// Returns false if the claim is not there.
  bool remove(std::uint64_t claim) {
    if (empty()) return false;
    if (oldest().claim != claim) {
      if (!contains(claim)) return false;
      all_.erase(
          std::ranges::lower_bound(all_.begin() + first_, all_.end(), claim, {}, &Sent::claim));
    } else if (2 * ++first_ >= std::ssize(all_)) {
      all_.erase(all_.begin(), all_.begin() + std::exchange(first_, 0));
    }
    return true;
  }
  bool contains(std::uint64_t claim) const {
    return std::ranges::binary_search(all_.begin() + first_, all_.end(), claim, {}, &Sent::claim);
  }
  bool empty() const { return first_ == std::ssize(all_); }
  const Sent& oldest() const { return all_[first_]; }

 private:
  std::vector<Sent> all_;     // a deque would take 600 bytes even when it is empty
  std::ptrdiff_t first_ = 0;  // those before it are acknowledged
};

}  // namespace skald::broker
