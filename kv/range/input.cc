#include "kv/range/input.h"

#include <iterator>

#include "kv/range/range.h"

namespace skald::range {

void step(Range& range, const Input& input) {
  struct Visitor {
    Range& to;
    void operator()(const Ticked& in) const { to.tick(in.now_us); }
    void operator()(const Received& in) const { to.step(in.from, in.message); }
    void operator()(const Disconnected& in) const { to.store_disconnected(in.store); }
    void operator()(const VisibleReport& in) const {
      to.on_report(in.replica, in.term, {in.number, in.visible});
    }
    void operator()(const LeaseGrant& in) const { to.on_grant(in.number, in.duration_us); }
    void operator()(const ReadRequest& in) const { to.read(in); }
    void operator()(const Timed<DataRequest>& in) const { to.request(in.request, in.wall_us); }
    void operator()(const Timed<ManageRequest>& in) const { to.manage(in.request, in.wall_us); }
  };
  std::visit(Visitor{range}, input);
}

std::string describe(const ManageRequest& command) {
  constexpr const char* kNames[] = {"change of replicas", "split", "transfer", "new level",
                                    "end of a liveness epoch"};
  static_assert(std::size(kNames) == std::variant_size_v<decltype(command.body)>);
  return std::string(kNames[command.body.index()]) + " at epoch " +
         std::to_string(command.epoch.conf_ver) + "." + std::to_string(command.epoch.boundary_ver);
}

}  // namespace skald::range
