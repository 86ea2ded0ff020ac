// Publications that clients of another node have not finished: QoS 1, for members of shared groups
// there.
//
// A delivery channel is done with a publication as soon as the other node has it. If that node then
// dies before the member has acknowledged, another member must get the publication. So the sender
// keeps it until the receiver says that it is not open any more: acknowledged, dropped, or passed
// on by the receiver itself.
//
// The receiver tells the whole list each time, so that a lost frame harms nobody.
//
// Bounds: kOpenMax publications of each channel are watched, and the sender keeps kOpenBytesMax for
// each node. Beyond that a publication is over when the other node has it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "config/base/ids.h"

namespace skald::wire {

inline constexpr std::size_t kOpenMax = 10'000;
inline constexpr std::uint64_t kOpenBytesMax = 16 << 20;

/// Receiver -> sender of a channel: of all its publications up to `through`, only `open` are.
struct OpenList {
  LivenessEpoch from;  ///< the channel's sender
  LivenessEpoch to;
  std::uint16_t channel = 0;
  std::uint64_t through = 0;
  std::vector<std::uint64_t> open;  ///< rising
};

class OpenItems {
 public:
  explicit OpenItems(LivenessEpoch self) : self_(self) {}

  /// Publication `number` is with a member's session, which holds `held` until it is over.
  void add(LivenessEpoch from, std::uint16_t channel, std::uint64_t number,
           std::weak_ptr<const void> held);
  /// A connection to the node stands again: what was told last may be lost.
  void connected(NodeId node);
  /// Changed lists, for their senders. Call it about every 100 ms.
  std::vector<OpenList> tick();

 private:
  struct DeliveryChannel {
    LivenessEpoch from;
    std::uint64_t through = 0;
    std::map<std::uint64_t, std::weak_ptr<const void>> open;
    bool changed = false;
  };

  const LivenessEpoch self_;
  std::map<std::pair<NodeId, std::uint16_t>, DeliveryChannel> channels_;
};

}  // namespace skald::wire
