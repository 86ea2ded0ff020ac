// Per-tenant limits on the fan-out of one publication.
//
// Dispatch looks up the limits whenever the tenant changes from one publication to the next. It
// makes further calls only if that tenant has a limit. The loop's broker implements this interface,
// and counts the dropped messages. The object must stay alive while Dispatch uses it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "mqtt/protocol/publication.h"

namespace skald::dispatch {

struct FanOut {
  // The maximum number of shared groups that get one publication, or 0 for no limit.
  std::uint32_t max_groups = 0;
  bool rated = false;  // Deliveries to transient sessions are rate-limited: ask may_hand_out().

  bool operator==(const FanOut&) const = default;
};

class FanOutLimits {
 public:
  virtual ~FanOutLimits() = default;
  virtual FanOut fan_out_of(std::string_view tenant) const = 0;
  /// Called before a delivery to `receivers` transient sessions. If it returns false, none of them
  /// gets the publication.
  virtual bool may_hand_out(const mqtt::PublicationView& publication, std::size_t receivers) = 0;
  virtual void left_out(std::string_view tenant, std::size_t groups) = 0;
};

}  // namespace skald::dispatch
