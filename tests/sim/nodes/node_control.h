// Drives the logic that controls a simulated node: Lifecycle, Cluster, the balancers, and the
// counters of its data directory. It replaces the main thread and the control loop of actors/.
//
// Each start of the node creates a new Control.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "balancers/cluster/cluster.h"
#include "balancers/pace.h"
#include "mqtt/access/tenant/usage_exchange.h"
#include "mqtt/node/lifecycle.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

class MqttNode::Control final : public MqttLinks::End, private cluster::Environment {
 public:
  explicit Control(MqttNode& node);

  /// Call this every timing::kTickMs.
  void beat(std::uint64_t beat_ms);
  /// These two functions post `input` to a mailbox, so it runs later.
  void tell_lifecycle(std::function<void(node::Lifecycle&)> input);
  void tell_cluster(std::function<void(cluster::Cluster&)> input);
  /// Runs an operator's command immediately.
  Result<std::string> command(const Command& command);
  /// Begins an orderly shutdown, as the real process does on SIGTERM.
  void leave(Letter then);
  /// Does the work of ClockWatch::look().
  void watch_clock();

  node::State state() const { return state_.with_bad_disk(sheds_clients_); }
  std::int64_t margin() const { return cluster_ ? cluster_->margin() : 0; }
  const std::set<NodeId>& connected() const { return connected_; }
  bool lists_member(NodeId other) const {
    return !cluster_ ||
           std::ranges::count(cluster_->peers().members(), other, &landscape::KnownNode::node) > 0;
  }

 private:
  struct Balancer {
    StoreKind store;
    std::string name;
    balancers::Balancer core;
    balancers::Pace pace{core.delay_us};
  };

  // MqttLinks::End
  gossip::Hello hello() const override;
  Answer meet(const gossip::Hello& theirs) override;
  void refused(Answer answer) override { is_refused_as_removed_ |= answer == Answer::kRemoved; }
  void on_peer(Machine peer, bool connected) override;
  bool answers() const override { return node_.paused_until_ == 0; }
  // cluster::Environment
  std::uint64_t now_us() const override { return node_.monotonic_us(); }
  std::uint64_t wall_us() const override { return node_.wall_us(); }
  gossip::TimeReading time() const override {
    return node_.time_.reading(node_.monotonic_us(), node_.machine_ms(), node_.clock_.is_settled());
  }
  std::uint64_t silent_us(NodeId node) const override;
  std::uint64_t clients() const override { return node_.sockets_.size(); }
  std::string refusal() const override { return {}; }
  std::string take_clones() const override { return std::exchange(clones_, {}); }
  bool has_met_original() const override { return has_met_original_; }
  bool is_refused_as_removed() const override { return is_refused_as_removed_; }
  cluster::Settings settings() const override {
    return node_.records_->all(records::Kind::setting);
  }
  bool are_settings_current() const override;
  std::uint32_t level() const override { return node_.level_; }
  host::DiskHealth disk_health() const override { return node_.health_; }
  host::DiskRoom disk_room() const override { return node_.disk_room; }
  std::uint64_t writing_us() const override { return node_.disk_.busy_for(); }
  NodeId new_node_id() const override;

  void stop(Letter then);
  void go_on();
  void take(node::Step step);
  void poll_for_lease();
  void keep_counters();
  void tell_hello();
  void collect();
  void write(records::Changes changes);
  void carry_out();
  void learn_usage();
  void balance(Balancer& balancer, const balancers::View& view);
  /// Sends a message to node `to`. On arrival, `deliver` is called with that node's Control.
  void send(NodeId to, bool is_urgent, std::function<void(Control&)> deliver);
  void say(const std::string& text);

  MqttNode& node_;
  Directory& directory_;
  node::Lifecycle lifecycle_;
  node::State state_;  // the latest copy of lifecycle_'s state, returned by state()
  std::optional<cluster::Cluster> cluster_;
  std::deque<Balancer> balancers_;
  gossip::StoredCounters stored_;
  gossip::Counters counters_;  // working copy of stored_, exchanged with peers in hellos
  std::vector<std::function<void(cluster::Cluster&)>> arrived_;  // frames that wait for collect()
  std::set<NodeId> connected_;
  std::map<NodeId, std::uint64_t> met_;  // the process that was last accepted
  mutable std::string clones_;
  std::set<NodeId> gone_;
  tenant::UsageExchange usage_exchange_;
  bool is_refused_as_removed_ = false;
  bool has_met_original_ = false;
  bool sheds_clients_ = false;
  Letter after_leaving_;  // callback to pass to stop() once Lifecycle::has_left() is true
  Letter on_stopped_;
};

}  // namespace skald::sim
