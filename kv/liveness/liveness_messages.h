// The encoded messages by which a node renews its liveness epoch with the leader of the dist range.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "config/base/result.h"

namespace skald::liveness {

struct Renewal {
  LivenessEpoch epoch;
  std::uint64_t number = 0;  ///< request number, echoed in the answer

  void fields(auto& f) {
    epoch.fixed_fields(f);
    f.fixed(number);
  }
};

struct RenewalAnswer {
  std::uint64_t number = 0;
  std::uint64_t duration_us = 0;  ///< length of the granted lease; 0 if none is granted for now
  bool ended = false;             ///< the epoch is over for good

  void fields(auto& f) {
    f.fixed(number, duration_us);
    f(ended);
  }
};

/// The leader of the dist range sends this to list the nodes that have no serve lease, each
/// identified by its liveness epoch. These nodes do not serve their clients until they get a lease
/// again.
struct Lapsed {
  std::vector<LivenessEpoch> epochs;

  void fields(auto& f) {
    f.list_to_end(epochs, [&f](LivenessEpoch& one) { one.fixed_fields(f); });
  }
};

using LivenessMessage = std::variant<Renewal, RenewalAnswer, Lapsed>;

std::string encode_liveness_message(const LivenessMessage& message, std::uint32_t level);
Result<LivenessMessage> decode_liveness_message(std::string_view bytes);

}  // namespace skald::liveness
