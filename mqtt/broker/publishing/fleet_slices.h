// Divides the persistent subscribers of one message into slices, when they are too many to serve at
// once (dist::InboxMatches::is_fleet). Each call does a bounded amount of work.
//
// Each session's key contains a hash byte. Sessions in a slice that have the same hash byte share
// one stored copy of the payload. So the routes are first sorted by that byte, which takes 8 bytes
// of memory per route.
#pragma once

#include <array>
#include <optional>
#include <string_view>
#include <vector>

#include "mqtt/state/dist/route_snapshot.h"

namespace skald::broker {

class FleetSlices {
 public:
  using Slice = std::vector<const dist::InboxRoute*>;

  /// Both arguments must outlive this object.
  FleetSlices(std::string_view tenant, const dist::InboxMatches& fleet)
      : tenant_(tenant), filters_(fleet.filters()) {}

  /// Continues sorting, and handles at most `routes` routes. Returns true when all are sorted.
  bool sort(std::size_t routes);
  /// Takes all routes of the next `inboxes` inboxes; the last slice may be smaller. Requires:
  /// sort() has returned true.
  Slice take(std::size_t inboxes);
  bool is_done() const { return filter_ == filters_.size() && left_ == 0; }

 private:
  const std::string_view tenant_;
  const std::vector<dist::InboxRoutes>& filters_;
  std::size_t filter_ = 0;
  std::optional<dist::InboxRoutes::Walk> walk_;  // iterates over the routes of filters_[filter_]
  std::array<Slice, 256> by_byte_;
  std::size_t next_byte_ = 0;
  Slice current_;         // remaining routes of the current hash byte, grouped by inbox
  std::size_t left_ = 0;  // routes that are sorted and not taken
};

}  // namespace skald::broker
