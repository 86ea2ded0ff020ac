// Propagates the end of a liveness epoch to every range of one store, whichever node leads the
// range.
//
// Each store has one instance. It does no I/O; the store's service sends the requests. An epoch
// counts as ended in a range once the range has applied the end. The dist range must also have
// removed all routes of the epoch, which may take several commands.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "config/base/ids.h"
#include "config/base/store_kind.h"
#include "kv/liveness/end_epoch_driver.h"
#include "kv/range/reply.h"
#include "kv/range/requests.h"
#include "kv/route/route_table.h"

namespace skald::stores {

class EpochEnds {
 public:
  struct EndRequest {
    LivenessEpoch epoch;
    RangeId range;
    std::variant<range::DataRequest, range::ManageRequest> body;
  };

  /// `sweep` is the maximum number of an ended epoch's routes that one command removes.
  EpochEnds(StoreKind kind, std::uint32_t sweep) : kind_(kind), sweep_(sweep) {}

  /// Ends `epoch` and all earlier epochs of its node.
  void end(LivenessEpoch epoch) { driver_.open(epoch); }
  bool empty() const { return driver_.empty(); }
  /// Returns the requests to send now. Each is repeated until it succeeds. `known` lists all ranges
  /// of the store.
  std::vector<EndRequest> tick(std::uint64_t now_us, const route::RouteTable& known);
  /// Takes a range's answer. Returns a follow-up request if the range has more to remove.
  std::optional<EndRequest> answered(LivenessEpoch epoch, RangeId range, const range::Reply& reply,
                                     const route::RouteTable& known);
  /// Returns the epochs that have now ended in every range. Each epoch is returned only once.
  std::vector<LivenessEpoch> take_ended(const route::RouteTable& known);

 private:
  std::string command(LivenessEpoch epoch, const range::Descriptor* range) const;

  const StoreKind kind_;
  const std::uint32_t sweep_;
  liveness::EndEpochDriver driver_;
};

}  // namespace skald::stores
