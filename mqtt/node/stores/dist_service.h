// The work specific to the dist store: it passes routes and operators' records to the node's loops,
// and renews or ends liveness epochs as NodeLiveness decides.
#pragma once

#include <memory>
#include <string_view>

#include "mqtt/node/stores/cleanups.h"
#include "mqtt/node/stores/dist_machine.h"
#include "mqtt/node/stores/node_liveness.h"
#include "mqtt/node/stores/record_writer.h"
#include "mqtt/node/stores/service.h"

namespace skald::stores {

/// Requires: `range` belongs to the dist store, and its state machine exists.
inline dist::RouteTable& routes_of(range::Range& range) {
  return static_cast<DistMachine&>(range.machine()).routes();
}

class DistService final : public Service {
 public:
  DistService(const Options& options, store::DataStore& data, Node& node)
      : Service(options, data, node), writer_(store(), node, options.node) {}

 private:
  class DistReplica;

  std::shared_ptr<host::Replica> make_replica(std::shared_ptr<range::Range> range) override;
  void serve(LivenessEpoch epoch) override;
  void on_tick() override;
  void on_failed() override {
    liveness_.stop_leading();
    writer_.give_up();
    cleanups_.give_up();
  }
  bool is_busy() const override {
    return Service::is_busy() || writer_.is_busy() || cleanups_.is_busy();
  }
  RecordWriter* record_writer() override { return &writer_; }
  Cleanups* cleanups() override { return &cleanups_; }
  void hear(NodeId from, std::string_view bytes) override;

  const range::Range* dist_range();
  void tick_liveness();
  void carry_out(NodeLiveness::Ready todo, const range::Range& dist);
  void take(const liveness::RenewalAnswer& answer);
  void tell_lapsed();

  RecordWriter writer_;
  Cleanups cleanups_{*this, writer_};
  NodeLiveness liveness_;
  /// Old route tables, each with the time at which a Raft snapshot replaced it. They are kept for
  /// at least timing::kQuietMs, to give the loops time to drop their references. Otherwise the last
  /// loop would stall while it destroys a large table.
  std::vector<std::pair<std::uint64_t, dist::RouteSnapshot>> replaced_;
};

}  // namespace skald::stores
