#include "tests/sim/nodes/node_monitor.h"

#include "tests/sim/nodes/node_admin.h"

namespace skald::sim {

MqttNode::Monitor::Monitor(MqttNode& node)
    : node_(node),
      view_(*node.view_),
      watch_(node.id_, node.address, node.machine_ms()),
      journal_(node.address),
      readings_(view_) {
  begin_anew();
}

void MqttNode::Monitor::begin_anew() {
  view_.published = {node_.monotonic_us()};
  statistics_.emplace(view_);
}

void MqttNode::Monitor::take(auto report) {
  node_.post(kControl, [this, report = std::move(report), epochs = node_.epochs_]() mutable {
    if (epochs != node_.epochs_) return;
    watch_.add(std::move(report.symptoms));
    if constexpr (requires { report.certificates; }) watch_.add(std::move(report.certificates));
    if (!statistics_->take(std::move(report))) return;
    admin::NodeStats own;
    own.failed_logins = node_.failed_logins_;
    const admin::Statistics::Round round = statistics_->complete(
        {std::exchange(drops_, {}), node_.totals_->usage().connections().use(), {}, own});
    View::Published& to = view_.published;
    for (const std::string& name : round.ended) to.readings.erase(name);
    for (const auto& [name, one] : round.readings) to.readings[name] = one;
    to.answered_us = node_.monotonic_us();
    to.history = round.history;
    to.outlook = round.outlook;
  });
}

void MqttNode::Monitor::tick() {
  look();
  const admin::Statistics::Wanted wanted = statistics_->begin_round();
  for (const StoreKind kind : wanted.stores) {
    node_.call_store(kind, [this, kind, what = wanted.what](stores::Service& service) {
      admin::StoreReport report = node_.admin_->queries_of(service).report(what);
      drops_.take_from(service.drops());
      report.symptoms = stores_.try_emplace(kind, service)
                            .first->second.look(*view_.rules()->options, *node_.totals_);
      take(std::move(report));
    });
  }
  for (const std::uint16_t index : wanted.loops) {
    node_.tell(index, [this, &loop = *node_.loops_[index]](broker::Broker& broker) {
      broker::LoopReport report = broker.report(true);
      report.events = loop.client_log.events;
      take(std::move(report));
    });
  }
}

void MqttNode::Monitor::look() {
  const Disk& disk = node_.disk_;
  problem::Readings now = readings_.take();
  statistics_->add_to(now);
  now.disk = {"data",
              disk.busy_for() / kMillisecond,
              disk.counters().finished,
              disk.counters().took / kMillisecond,
              node_.health_.damage,
              {},
              node_.health_.rollback,
              node_.health_.set_aside_bytes};
  now.reload_error = node_.reload_.error;
  now.needs_restart = node_.reload_.needs_restart;
  const problem::Watch::Ready ready = watch_.look(std::move(now));
  for (const problem::Change& change : ready.reported) journal_.add(event_of(change), change.at_ms);
  if (statistics_->has_sums()) journal_.tick(statistics_->totals(), node_.time_of_day_ms());
}

}  // namespace skald::sim
