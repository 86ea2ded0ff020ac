// Does the I/O for the cluster logic in balancers/cluster/cluster.h, and owns the balancers'
// actors.
//
// There is one per node, pinned to the control loop. It decodes frames from other nodes and passes
// them to Cluster. It then distributes Cluster's output (Ready): frames go to the network, views to
// the balancers, and membership news to the main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "actors/loop/pinned.h"
#include "actors/loop/ticker.h"
#include "actors/messages/admin.h"
#include "actors/process/entropy.h"
#include "actors/state/node_state.h"
#include "balancers/cluster/cluster.h"
#include "mqtt/access/tenant/usage_exchange.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::actors {

class ClusterActor final : public Pinned, private cluster::Environment {
 public:
  /// `main` is the address of the main thread, to which this actor sends ClusterChanged.
  ClusterActor(caf::actor_config& config, NodeState& node, cluster::Start start, caf::actor main);

  const char* name() const override { return "cluster"; }
  Handlers make_handlers() override;
  void on_exit() override { close(); }

 private:
  struct Balancer {
    StoreKind store;
    std::string name;                            ///< "inbox.range_leader"
    std::shared_ptr<const std::string> failure;  ///< the reason, if the balancer has failed
    caf::actor actor;
  };

  std::uint64_t now_us() const override { return Clock::cluster_us(); }
  std::uint64_t wall_us() const override { return node_.clock.now_us(); }
  gossip::TimeReading time() const override { return node_.clock.reading(); }
  LinkState link(NodeId node) const override { return node_.network->link(node, Port::cluster); }
  std::uint64_t silent_us(NodeId node) const override { return node_.network->silent_us(node); }
  bool is_relayed(NodeId node) const override { return node_.network->is_relayed(node); }
  std::uint64_t clients() const override { return node_.open_connections(); }
  std::string refusal() const override { return node_.network->refusal(); }
  std::string take_clones() const override { return node_.counters.take_clones(); }
  bool is_early() const override {
    return node_.network->early_nodes().contains(cluster_.self().name);
  }
  bool has_met_original() const override { return node_.counters.has_met_original; }
  bool is_own(const std::string& endpoint) const override {
    return node_.network->is_own(endpoint);
  }
  bool is_refused_as_removed() const override { return node_.network->is_removed(); }
  cluster::Settings settings() const override {
    return node_.records.newest()->all(records::Kind::setting);
  }
  std::uint32_t level() const override { return node_.level; }
  host::DiskHealth disk_health() const override { return node_.disk.get(); }
  host::DiskRoom disk_room() const override { return node_.disk_room(); }
  std::uint64_t writing_us() const override {
    return node_.log_stats.busy_us() / Clock::time_scale();
  }
  NodeId new_node_id() const override { return NodeId{random_u64()}; }
  bool are_settings_current() const override {
    return now_us() < node_.serve_until(StoreKind::dist);
  }

  void add_balancer(StoreKind store, balancers::Balancer balancer);
  void close();
  void tick();
  void collect();
  void hear(const PeerFrames& frames);
  Status hear(const PeerFrames& frames, const std::string& bytes);
  void command(const OperatorCommand& wanted);
  /// Carries out the pending output of cluster_. If that produces ClusterChanged, `then` is called
  /// after the main thread has applied and stored the news.
  void carry_out(std::function<void(const Status&)> then = nullptr);
  void show(StoreKind store, const std::shared_ptr<const balancers::View>& view);
  void exchange_lacks();
  void tell_usage();
  void learn_usage();

  NodeState& node_;
  caf::actor main_;
  cluster::Cluster cluster_;
  tenant::UsageExchange usage_exchange_;
  std::string lacks_;                // see setup::Runners
  std::uint64_t rules_version_ = 0;  // of the configuration that `lacks_` describes
  std::optional<Ticker> ticker_;
  caf::actor bootstrap_;
  std::vector<Balancer> balancers_;
};

}  // namespace skald::actors
