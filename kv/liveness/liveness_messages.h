// How a node renews its liveness epoch with the leader of the dist range, as bytes.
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
  std::uint64_t number = 0;  ///< of the request; comes back
};

struct RenewalAnswer {
  std::uint64_t number = 0;
  std::uint64_t duration_us = 0;  ///< 0: not now
  bool ended = false;             ///< the epoch is over for good
};

/// From the leader of the dist range: the nodes of these epochs have no serve lease. They do
/// nothing for their clients until they get one again.
struct Lapsed {
  std::vector<LivenessEpoch> epochs;
};

using LivenessMessage = std::variant<Renewal, RenewalAnswer, Lapsed>;

std::string encode_liveness_message(const LivenessMessage& message);
Result<LivenessMessage> decode_liveness_message(std::string_view bytes);

}  // namespace skald::liveness
