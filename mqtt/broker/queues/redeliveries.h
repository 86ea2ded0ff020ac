// The number of earlier tries of each buffered claim that has any. The client gets it as the user
// property `tries`.
//
// A pure value, owned by the consumer. Bounded by its buffer.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/queue/types.h"

namespace skald::broker {

class Redeliveries {
 public:
  /// Notes the redeliveries of a batch, but for those up to the claim `taken`.
  void add(const queue::Claims& claims, std::uint64_t taken) {
    for (const queue::Claims::Repeat& one : claims.repeats) {
      if (one.number > taken) tries_[one.number] = one.tries;
    }
  }
  void forget_up_to(std::uint64_t claim) {
    if (!tries_.empty()) tries_.erase(tries_.begin(), tries_.upper_bound(claim));
  }

  bool contains(std::uint64_t claim) const { return !tries_.empty() && tries_.contains(claim); }
  /// Returns the encoded `properties` with the claim's tries, valid until the next call.
  /// Requires: contains(claim).
  std::string_view with_tries(std::uint64_t claim, std::string_view properties) {
    properties_ = properties;
    queue::put_user_property(properties_, "tries", std::to_string(tries_[claim]));
    return properties_;
  }

 private:
  std::map<std::uint64_t, std::uint32_t> tries_;
  std::string properties_;
};

}  // namespace skald::broker
