// The dist store's own work: it gives routes and operators' records to the node's loops, and keeps
// the liveness epochs of nodes by carrying out what NodeLiveness decides.
#pragma once

#include <memory>
#include <string_view>

#include "mqtt/stores/dist_machine.h"
#include "mqtt/stores/node_liveness.h"
#include "mqtt/stores/record_writer.h"
#include "mqtt/stores/service.h"

namespace skald::stores {

/// Requires: a range of the dist store that has a state.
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
  }
  bool is_busy() const override { return Service::is_busy() || writer_.is_busy(); }
  RecordWriter* record_writer() override { return &writer_; }
  void hear(NodeId from, std::string_view bytes) override;

  const range::Range* dist_range();
  void carry_out(NodeLiveness::Ready todo, const range::Range& dist);
  void take(const liveness::RenewalAnswer& answer);
  void tell_lapsed();

  RecordWriter writer_;
  NodeLiveness liveness_;
  /// Routes that a snapshot of Raft has replaced, and since when. They are kept until the loops
  /// have let go of them; otherwise the last loop would stall while it destroys them.
  std::vector<std::pair<std::uint64_t, dist::RouteSnapshot>> replaced_;
};

}  // namespace skald::stores
