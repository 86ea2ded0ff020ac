// Shows the control loop and the process to admin::Dispatcher. Owned by the admin actor.
#pragma once

#include <utility>

#include "actors/admin/process_parts.h"
#include "actors/client/own_streams.h"
#include "actors/state/node_state.h"
#include "balancers/cluster/levels.h"
#include "mqtt/operations/admin/cluster_commands.h"
#include "mqtt/operations/admin/host.h"

namespace skald::actors {

class AdminHost final : public admin::Host {
 public:
  /// For `after_event`, see OwnStreams.
  AdminHost(NodeState& node, event_base* base, std::function<void()> after_event)
      : node_(node), streams_(base, node.acceptor, std::move(after_event)), parts_(node) {}

  /// Call it once a second.
  void tick() { parts_.tick(Clock::monotonic_us()); }

 private:
  problem::Watch& problems() const override { return *node_.problems; }
  journal::Buffer& journal() override { return *node_.journal; }
  client::Streams& streams() override { return streams_; }
  admin::ProcessStatus status() const override {
    return {node_.disk.get(),
            node_.open_connections(),
            node_.margin,
            node_.reloads.outcome().error,
            node_.expiry_warnings(),
            node_.bridges.troubles()};
  }
  std::set<NodeId> members() const override { return node_.author().members; }
  std::uint64_t revision_in_force() const override { return node_.revision_in_force; }
  admin::Answer part_of_process(const admin::Question& question) override {
    return parts_.query(question);
  }
  std::uint64_t begin_scrub() override {
    return node_.disk.with(
        [this](host::DiskHealth& health) { return health.ask_now(node_.clock.now_ms()); });
  }
  admin::Answer judge_level(std::uint64_t wanted) const override {
    return admin::answer_to_level(
        wanted,
        cluster::judge_level(wanted, node_.level, {{node_.options.node.name, kRelease.level}}));
  }

  NodeState& node_;
  OwnStreams streams_;
  ProcessParts parts_;
};

}  // namespace skald::actors
