// The actor that runs one store of this node (mqtt/node/stores/service.h) and does its I/O. It has
// its own event loop, which serves no sockets.
//
// It feeds messages, frames and timer ticks to the store's core, and carries out the core's output
// (Ready). Log writes go to the disk thread (log_writer.h), slow work goes to Background, and
// frames go to the network.
//
// Messages are batched. In each round, a requesting actor gets all its replies in one message, and
// a replica (replica_actor.h) gets all its inputs in one. The replicas run during that round, and
// the store then collects their results.
#pragma once

#include <caf/actor.hpp>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "actors/loop/pinned.h"
#include "actors/loop/ticker.h"
#include "actors/messages/admin.h"
#include "actors/messages/cluster.h"
#include "actors/messages/lifecycle.h"
#include "actors/state/node_view.h"
#include "actors/store/flush_barrier.h"
#include "actors/store/store_setup.h"
#include "mqtt/node/stores/store_symptoms.h"
#include "mqtt/operations/admin/store/store_queries.h"

namespace skald::actors {

class StoreActor final : public Pinned, private Loop::Client {
 public:
  /// Requires: the store of `setup` is open.
  StoreActor(caf::actor_config& config, NodeState& node, std::shared_ptr<StoreSetup> setup);

  const char* name() const override { return store_name(service_.kind()); }
  Handlers make_handlers() override;
  void on_exit() override;

 private:
  caf::actor self() { return caf::actor_cast<caf::actor>(ctrl()); }
  caf::actor sender() { return caf::actor_cast<caf::actor>(current_sender()); }
  host::Requester requester();
  void tick();
  void collect();
  void hear(const PeerFrames& frames);
  void manage(const ManageRange& wanted);
  void command(const OperatorCommand& wanted);
  void write_records(RecordsWanted& wanted);
  void query(PartWanted wanted, const caf::actor& who);
  admin::StoreReport report(admin::ReportWanted wanted);
  void on_round() noexcept override;
  void deliver(host::Mail& mail);

  void carry_out();
  bool send_frame(const host::Frame& frame);
  void use_disks(stores::Ready& ready);
  void log(const Notice& notice);
  void tell_node(stores::Ready& ready);
  void tell_of_epochs(stores::Ready& ready);
  void tell_loops(stores::Ready& ready);
  template <class Message>
  void tell_loop(std::size_t loop, Message& message) {
    if (loop < serves_.loop_actors.size()) send(serves_.loop_actors[loop], std::move(message));
  }

  NodeState& node_;
  const std::shared_ptr<StoreSetup> setup_;
  stores::Service& service_;
  host::Store& store_;
  stores::StoreSymptoms symptoms_{service_};
  const Port port_;
  FlushBarrier flush_barrier_;
  const NodeView view_{node_};
  admin::StoreQueries queries_{view_, service_};
  std::optional<Ticker> ticker_;
  std::map<RangeId, caf::actor> replicas_;
  // The node's liveness epoch and the actors that serve in it. Empty until the node serves.
  NodeServes serves_;
  std::vector<caf::actor> requesters_;  // requesting actors, indexed by host::Requester
  std::map<LivenessEpoch, caf::actor> ends_asked_by_;
  caf::actor hands_over_for_;
  bool is_failing_ = false;  // true while NodeState::stores_failing counts this store
};

}  // namespace skald::actors
