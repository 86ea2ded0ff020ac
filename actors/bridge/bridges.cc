#include "actors/bridge/bridges.h"

#include "actors/bridge/bridge_actor.h"

namespace skald::actors {

void Bridges::set(const config::Options& options, const caf::actor& acceptor) {
  std::map<std::string, Running> gone = all_;
  for (const config::BridgeOptions& wanted : options.bridges) {
    gone.erase(wanted.name);
    Running& bridge = all_[wanted.name];
    if (bridge.options == wanted) continue;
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
        std::make_shared<const bridge::Settings>(bridge::Settings::of(wanted, options.mqtt));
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
