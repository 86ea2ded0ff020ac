#include "actors/store/store_setup.h"

#include <utility>

#include "actors/process/entropy.h"
#include "kv/host/store_id.h"

namespace skald::actors {

namespace {

// The number of inbox ranges in a new cluster. There are several, so that the load of one busy
// tenant does not fall on a single range (design.md section 6).
constexpr unsigned kInboxRanges = 8;

class StoreEnvironment final : public stores::Node {
 public:
  StoreEnvironment(NodeState& node, StoreKind kind) : node_(node), kind_(kind) {}

 private:
  std::uint64_t now_us() const override { return Clock::cluster_us(); }
  std::uint64_t wall_us() const override { return node_.clock.now_us(); }
  bool has_time() const override { return node_.clock.is_settled(); }
  std::uint64_t silent_us(NodeId node) const override { return node_.network->silent_us(node); }
  LinkState link(NodeId node) const override { return node_.network->link(node, port_of(kind_)); }
  bool network_is_idle() const override { return node_.network->in_idle_mode(); }
  host::DiskRoom disk_room() const override { return node_.disk_room(); }
  host::DiskHealth disk_health() const override { return node_.disk.get(); }
  bool is_apart() const override { return node_.disk.is_apart(); }
  std::vector<range::Descriptor> first_ranges() override {
    if (!node_.state().founds) return {};
    const range::Replica own{store_of(node_.epoch.node), ReplicaId{1},
                             range::Replica::Role::kVoter};
    return stores::first_ranges(kind_, kInboxRanges, {own}, Random(random_u64()),
                                node_.options.node.founding_level);
  }

  std::uint32_t merge_level(std::uint32_t level) override {
    std::uint32_t known = node_.level;
    while (known < level && !node_.level.compare_exchange_weak(known, level)) {
    }
    return node_.level;
  }
  std::uint64_t merge_rewritten(std::uint64_t number) override {
    node_.rewritten[static_cast<std::size_t>(kind_)] = number;
    for (const StoreKind kind : kStoreKinds)
      number = std::min<std::uint64_t>(number, node_.rewritten[static_cast<std::size_t>(kind)]);
    return number;
  }
  dispatch::NodeReceivers& receivers() override { return node_.receivers; }
  void publish_ended(const std::map<NodeId, EpochNumber>& ended) override {
    node_.ended_epochs.publish(std::make_shared<const std::map<NodeId, EpochNumber>>(ended));
  }
  void publish_records(records::TableRef table) override {
    node_.records.publish(std::move(table));
  }
  std::shared_ptr<retain::Messages> make_retained() override {
    return std::make_shared<SharedMessages>(node_.seed);
  }
  void publish_retained(const std::shared_ptr<retain::Messages>& messages) override {
    node_.retained.changed(messages);
  }
  std::shared_ptr<const tenant::ExpiryLimits> expiry_limits() override {
    return node_.expiry_limits.newest();
  }
  Users users() override {
    if (!node_.state().has_loops() || !node_.has_lease()) return {};
    return {node_.tenant_rules.newest()->users, node_.records.newest()};
  }
  inbox::InMemorySessions& in_memory_sessions() override { return node_.in_memory_sessions; }
  tenant::StorageBudgets& budgets() override { return node_.budgets; }
  void stored(std::string_view tenant, config::TenantKey total, std::int64_t more) override {
    node_.usage.stored(tenant, total, more);
  }
  void led(std::string_view tenant, config::TenantKey total, std::int64_t more) override {
    node_.usage.led(tenant, total, more);
  }
  void set_has_all(bool has_all) override { node_.usage.set_has_all(has_all); }

  NodeState& node_;
  const StoreKind kind_;
};

}  // namespace

StoreSetup::StoreSetup(NodeState& node, StoreKind kind, std::unique_ptr<store::DataStore> opened,
                       bool in_memory, LogWriter& writer, Background& slow)
    : data(std::move(opened)),
      environment(std::make_shared<StoreEnvironment>(node, kind)),
      log(writer),
      background(slow) {
  stores::Options options{.kind = kind,
                          .node = node.epoch.node,
                          .loops = node.connections.size(),
                          .hash_seed = node.seed};
  options.store.name = store_name(kind);
  options.store.alone = node.network == nullptr;
  options.store.in_memory = in_memory;
  options.store.flush_bytes = host::buffers_for(node.options.node.disk_reserve_bytes).flush;
  options.store.commit_interval_us = std::uint64_t{1000} * node.options.store.commit_interval_ms;
  options.store.seed = random_u64();
  service = stores::make_service(std::move(options), *data, *environment);
}

}  // namespace skald::actors
