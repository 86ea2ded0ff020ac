#include "tests/sim/nodes/node_monitor.h"

#include "mqtt/broker/streams/journal_calls.h"
#include "tests/sim/nodes/mqtt_node_parts.h"

namespace skald::sim {

void MqttNode::Monitor::tick() {
  const Disk& disk = node_.disk_;
  const problem::Watch::Ready ready =
      watch_.look({.now = {node_.scheduler_.now() / kMillisecond, node_.machine_ms()},
                   .node_ms = node_.wall_us() / kMillisecond,
                   .state = node_.state(),
                   .has_lease = node_.state().has_loops() && node_.may_act(),
                   .disk = {"data", disk.busy_for() / kMillisecond, disk.counters().finished,
                            disk.counters().took / kMillisecond, node_.health_.damage},
                   .clients = {clients_.begin(), clients_.end()},
                   .records = node_.records_});
  for (const problem::Change& change : ready.reported) journal_.add(event_of(change), change.at_ms);
  journal_.tick({node_.id_, node_.sockets_.size()}, node_.machine_ms());
  ask_parts();
  if (node_.serves()) write_journal();
}

void MqttNode::Monitor::ask_parts() {
  for (const StoreKind kind : kStoreKinds) {
    node_.call_store(kind, [this, kind](stores::Service& service) {
      watch_.add(stores_.try_emplace(kind, service)
                     .first->second.look(node_.options_.config, *node_.totals_));
    });
  }
  clients_.clear();
  for (std::uint16_t loop = 0; node_.serves() && loop < node_.options_.loops; ++loop) {
    node_.tell(loop, [this](broker::Broker& broker) {
      broker::LoopReport report = broker.report();
      watch_.add(std::move(report.symptoms));
      for (const auto& [name, stats] : report.tenants) clients_[std::string(name)] += stats.clients;
    });
  }
}

void MqttNode::Monitor::write_journal() {
  if (std::exchange(writer_, node_.epoch_) != node_.epoch_) journal_.written(false);
  const journal::Batch batch = journal_.take();
  if (batch.empty()) return;
  node_.call_broker([this, batch](broker::Broker& broker) {
    broker.journal().write(batch, [this](bool is_stored) { journal_.written(is_stored); });
  });
}

}  // namespace skald::sim
