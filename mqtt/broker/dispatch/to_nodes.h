// The publications that a loop has dispatched to other nodes, and has not yet put on their delivery
// channels.
//
// A publication is encoded once, however many nodes get it. Consecutive publications for the same
// nodes form a *run*, which is copied to each channel in one piece. Owned by Dispatch; the broker
// takes the runs after each burst at the latest.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "mqtt/broker/wire/delivery_item.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/dist/types.h"

namespace skald::dispatch {

class ToNodes {
 public:
  struct Run {
    LivenessEpoch to;
    std::uint32_t count = 0;  ///< publications
    std::size_t begin = 0;    ///< the offset of their bytes; see items()
    std::size_t end = 0;
    std::string tenant{};  ///< of the first publication; a burst has only one tenant
    bool qos0 = false;     ///< all receivers there get QoS 0
  };

  /// For `sender` and `member`, see wire::DeliveryItemView.
  void add(std::span<const dist::NodeReceiver> nodes, const mqtt::PublicationView& publication,
           std::uint64_t sender, const wire::Member& member = {});
  /// The runs for each node are in the order of their publications.
  const std::vector<Run>& runs() const { return runs_; }
  std::string_view items(const Run& run) const {
    return std::string_view(bytes_).substr(run.begin, run.end - run.begin);
  }
  void clear();

 private:
  std::span<Run> open_runs() { return std::span(runs_).last(open_); }

  std::string bytes_;
  std::vector<Run> runs_;
  std::size_t open_ = 0;  // so many runs, the last ones, contain the last publication
  wire::ItemWriter writer_;
};

}  // namespace skald::dispatch
