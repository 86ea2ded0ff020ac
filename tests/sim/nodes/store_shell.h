// Runs one store of a simulated MQTT node. The store's logic is the production code
// (mqtt/node/stores/service.h). This class gives it a mailbox, a timer, the network and the disks.
//
// The Raft log is synced through the node's simulated disk. Applied data is written at once, and a
// crash loses the part that was not flushed.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "balancers/view.h"
#include "kv/store/memory_engine.h"
#include "kv/store/memory_log_store.h"
#include "mqtt/node/stores/service.h"
#include "tests/sim/nodes/mqtt_node_parts.h"

namespace skald::sim {

class MqttNode::StoreShell final : private stores::Node {
 public:
  using Input = std::function<void(stores::Service&)>;

  StoreShell(MqttNode& node, StoreKind kind);

  /// Starts the store from the contents of the disks.
  void start();
  /// Call this when the process dies, after Disk::crash().
  void crash();
  /// See MqttNode::copy_disk().
  std::function<void()> copy_disk(StoreShell& onto);
  /// The next write of the data fails, and the data cannot be reopened for `duration`.
  void break_data(Micros duration);
  void rot(Rot how);
  std::set<RangeId> logged_ranges();
  /// Posts `input` to the store's mailbox. The store may handle several inputs before it produces
  /// output.
  void tell(Input input);
  /// Call this every timing::kTickMs.
  void beat(std::uint64_t beat_ms);
  void on_peer(NodeId node, bool connected);
  /// Submits a balancer's command. `done` is called if the range carries it out.
  void manage(const balancers::Command& command, Letter done);
  /// True only for the first call with this epoch, because the real store actor answers each
  /// EndEpochEverywhere only once.
  bool is_first_end(EpochNumber epoch) {
    return std::exchange(process_->ended_before, epoch) != epoch;
  }

  /// Returns the running store. Requires: the node is up.
  host::Store& store() const { return process_->service->store(); }
  /// This store's initialised replicas; none while the node is down or the store has failed.
  std::vector<range::Range*> ranges() const;
  const std::optional<host::Started>& started() const { return process_->started; }
  std::uint64_t used_disk() { return engine_->memory_bytes() + log_.size().memory_bytes; }
  Micros serve_until() const { return process_ ? process_->serve_until : 0; }

 private:
  struct Process {
    std::unique_ptr<stores::Service> service;
    std::uint64_t period_ms = timing::kTickMs;
    std::vector<std::pair<NodeId, wire::StoreFrame>> arrived;  // frames that wait for collect()
    // The result of the last data flush that had to precede a log write. While it is an error, log
    // writes are dropped. See actors/store/flush_barrier.h.
    Status flushed;
    EpochNumber ended_before;
    std::optional<host::Started> started;
    Micros serve_until = 0;
    Micros alarm = 0;
    std::optional<std::uint64_t> synced;  // a commit that the store learns of with its next input
  };

  std::uint64_t now_us() const override { return node_.monotonic_us(); }
  std::uint64_t wall_us() const override { return node_.wall_us(); }
  bool has_time() const override { return node_.clock_.is_settled(); }
  std::uint64_t silent_us(NodeId node) const override {
    return node_.cluster_.links.silent_us(node_.machine(), static_cast<Machine>(node.value));
  }
  LinkState link(NodeId node) const override {
    return node_.cluster_.links.link(node_.machine(), static_cast<Machine>(node.value),
                                     static_cast<std::uint16_t>(kind_));
  }
  bool network_is_idle() const override { return node_.cluster_.links.is_idle(node_.machine()); }
  /// Like a real node's, the last measurement is corrected by the node's own writes since.
  host::DiskRoom disk_room() const override {
    host::DiskRoom room = node_.disk_room;
    if (node_.capacity.disk == kBoundless.disk) return room;
    room.used = node_.used_disk();
    const std::uint64_t size = node_.capacity.disk + room.reserve;
    room.free = size - std::min(size, room.used);
    return room;
  }
  host::DiskHealth disk_health() const override { return node_.health_; }
  std::vector<range::Descriptor> first_ranges() override;
  std::uint32_t merge_level(std::uint32_t level) override {
    return node_.level_ = std::max(node_.level_, level);
  }
  std::uint64_t merge_rewritten(std::uint64_t number) override {
    node_.rewritten_[kind_] = number;
    for (const StoreKind kind : kStoreKinds) number = std::min(number, node_.rewritten_[kind]);
    return number;
  }
  dispatch::NodeReceivers& receivers() override { return *node_.receivers_; }
  void publish_ended(const std::map<NodeId, EpochNumber>& ended) override { node_.ended_ = ended; }
  void publish_records(records::TableRef table) override {
    node_.records_ = std::move(table);
    ++node_.records_version_;
  }
  std::shared_ptr<retain::Messages> make_retained() override {
    return std::make_shared<retain::Messages>(node_.hash_seed_);
  }
  void publish_retained(const std::shared_ptr<retain::Messages>& messages) override {
    node_.retained_ = messages;
    ++node_.retained_version_;
  }
  std::shared_ptr<const tenant::ExpiryLimits> expiry_limits() override {
    return node_.expiry_limits;
  }
  Users users() override {
    return node_.serves() && node_.may_act() ? Users{node_.users_, node_.records_} : Users{};
  }
  inbox::InMemorySessions& in_memory_sessions() override { return *node_.in_memory_sessions_; }
  tenant::StorageBudgets& budgets() override { return *node_.budgets_; }
  void stored(std::string_view tenant, config::TenantKey total, std::int64_t more) override {
    node_.totals_->usage().stored(tenant, total, more);
  }
  // Nodes without an Admin do not exchange their usage, so each judges by its own replicas.
  void led(std::string_view tenant, config::TenantKey total, std::int64_t more) override {
    if (node_.options_.has_admin) node_.totals_->usage().led(tenant, total, more);
  }
  void set_has_all(bool has_all) override {
    if (node_.options_.has_admin) node_.totals_->usage().set_has_all(has_all);
  }

  Actor actor() const { return kStores + static_cast<Actor>(kind_); }
  void use_engine(store::MemoryEngine engine);
  void tick();
  void collect();
  void round();
  void carry_out();
  bool send(const host::Frame& frame);
  void use_disks(stores::Ready& ready);

  MqttNode& node_;
  const StoreKind kind_;
  store::MemoryLogStore log_;
  store::MemoryEngine* engine_ = nullptr;
  std::unique_ptr<store::DataStore> data_;
  bool is_lost_ = false;  // a start cannot open the data
  std::optional<Process> process_;
};

}  // namespace skald::sim
