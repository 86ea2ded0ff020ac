#include "actors/bridge/bridges.h"

#include "actors/bridge/bridge_actor.h"
#include "actors/state/node_view.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/connectors/bridge/routes.h"

namespace skald::actors {

static bridge::Settings::Retained retained_at(NodeState& node, std::string_view tenant,
                                              std::string_view topic) {
  std::uint64_t version = 0;
  const auto snapshot = node.has_lease() ? node.retained.newer(version) : nullptr;
  const retain::Entry* message = snapshot ? snapshot->find(tenant, topic) : nullptr;
  if (message == nullptr) return {};
  const mqtt::TimeMs expiry_ms = (*message)->info().expiry_ms;
  if (expiry_ms == 0) return {*message, std::nullopt};
  return {*message, (expiry_ms - std::min(expiry_ms, node.clock.now_ms())) / 1000};
}

void Bridges::set(const config::Options& options, const caf::actor& acceptor) {
  std::map<std::string, Running> gone = all_;
  for (const config::BridgeOptions& wanted : options.bridges) {
    gone.erase(wanted.name);
    Running& bridge = all_[wanted.name];
    const std::uint32_t level = node_.level;
    if (std::exchange(bridge.level, level) == level && bridge.options == wanted) continue;
    if (!bridge.actor) {
      if (!loop_) {
        loop_ = std::make_unique<Loop>(system_, 0, "bridges");
        loop_->start();
      }
      bridge.actor = spawn_pinned<BridgeActor>(*loop_, node_, acceptor);
      core_.watch(bridge.actor);
    }
    bridge.options = wanted;
    const auto settings =
        std::make_shared<bridge::Settings>(bridge::Settings::of(wanted, options.mqtt));
    settings->level = level;
    settings->retained = [&node = node_, tenant = settings->tenant()](std::string_view topic) {
      return retained_at(node, tenant, topic);
    };
    settings->was_erased = [&node = node_, tenant = settings->tenant()](std::string_view topic) {
      return node.records.newest()
          ->find(records::erased_topics_key())
          .contains(records::digest_of_topic(tenant, topic));
    };
    settings->has_routes = [&node = node_, routes = bridge::Routes(*settings)] {
      return routes.are_set_in(NodeView(node).receivers().routes);
    };
    core_.send(bridge.actor, BridgeWanted{settings});
  }
  for (const auto& [name, bridge] : gone) {
    all_[name].options = {};
    core_.send(bridge.actor, BridgeWanted{});
  }
}

std::vector<caf::actor> Bridges::actors() const {
  std::vector<caf::actor> all;
  for (const auto& [name, bridge] : all_) all.push_back(bridge.actor);
  return all;
}

void Bridges::close() {
  all_.clear();
  if (loop_) loop_->stop();
  loop_.reset();
}

}  // namespace skald::actors
