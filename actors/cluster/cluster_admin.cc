// The part of the cluster actor that serves `skald ctl`.
#include <spdlog/spdlog.h>

#include <algorithm>
#include <caf/send.hpp>
#include <utility>

#include "actors/cluster/cluster_actor.h"
#include "actors/cluster/limit_settings.h"
#include "balancers/settings.h"

namespace skald::actors {

namespace {

/// Of the cluster's setting for a balancer, and its values.
constexpr const char* kBalancer = "balancer.";
constexpr const char* kOn = "on";
constexpr const char* kOff = "off";

std::string tuning_key(const std::string& balancer, const config::Key& key) {
  return "tune." + balancer + "." + std::string(key.name);
}

}  // namespace

ClusterSeen ClusterActor::look(LookWanted wanted) const {
  ClusterSeen seen{wanted.round, self_.cluster, {}, {}};
  seen.nodes.push_back({self_.node,
                        self_.name,
                        self_.endpoint,
                        true,
                        0,
                        {},
                        removals_.has(self_.node),
                        drains(self_.node)});
  for (const auto& [node, peer] : peers_) {
    const bool connected = connected_.contains(node);
    const std::uint64_t silent_us =
        connected ? node_.network->silent_us(node) : Clock::monotonic_us() - peer.heard_us;
    seen.nodes.push_back({node,
                          peer.says.name,
                          peer.says.endpoint,
                          connected,
                          silent_us / 1000,
                          {},
                          removals_.has(node),
                          drains(node)});
  }
  for (const auto& [node, endpoint, name] : met_) {
    if (peers_.contains(node)) continue;
    const std::uint64_t silent_ms = (Clock::monotonic_us() - started_us_) / 1000;  // at least
    seen.nodes.push_back(
        {node, name, endpoint, false, silent_ms, {}, removals_.has(node), drains(node)});
  }
  each_balancer([&seen](const std::string& name, bool is_on) {
    if (!is_on) seen.balancers_off.push_back(name);
  });
  return seen;
}

void ClusterActor::carry_out(const OperatorCommand& wanted) {
  if (const auto* command = std::get_if<admin::RemoveNode>(&wanted.command)) {
    return remove(wanted.asker, command->node);
  }
  const auto answer = [&](admin::Answer done) {
    send(caf::actor_cast<caf::actor>(current_sender()), Commanded{wanted.asker, std::move(done)});
  };
  if (const auto* command = std::get_if<admin::DrainNode>(&wanted.command)) {
    return answer(drain(*command));
  }
  if (const auto* command = std::get_if<admin::SetLimit>(&wanted.command)) {
    return answer(set_limit(*command));
  }
  if (const auto* command = std::get_if<admin::TuneBalancer>(&wanted.command)) {
    return answer(tune_balancer(*command));
  }
  answer(switch_balancer(std::get<admin::SwitchBalancer>(wanted.command)));
}

/// "inbox.range_leader", as operators name it.
std::string ClusterActor::name_of(StoreKind store, const Balancer& balancer) {
  return std::string(store_name(store)) + "." + balancer.name;
}

/// `skald ctl balancer` overrides the configuration of the node.
bool ClusterActor::is_switched_on(StoreKind store, const Balancer& balancer) const {
  if (balancer.has_failed()) return false;
  const std::string* setting = gossip_.settings().find(kBalancer + name_of(store, balancer));
  return setting == nullptr ? balancer.is_enabled : *setting == kOn;
}

Status ClusterActor::check_balancer(const std::string& name) const {
  std::string all;
  bool is_known = false;
  each_balancer([&](const std::string& one, bool) {
    is_known = is_known || one == name;
    all += (all.empty() ? "" : ", ") + one;
  });
  if (is_known) return {};
  return Error{"there is no such balancer; there are: " + all};
}

admin::Answer ClusterActor::switch_balancer(const admin::SwitchBalancer& command) {
  if (const Status known = check_balancer(command.balancer); !known) {
    return admin::Refused{known.error().message};
  }
  const char* const state = command.on ? kOn : kOff;
  if (!gossip_.change(kBalancer + command.balancer, state, node_.clock.now_us())) {
    return admin::Refused{"the cluster has too many settings"};
  }
  talk();
  spdlog::warn("cluster: an operator switches the balancer {} {}", command.balancer, state);
  std::string text =
      command.balancer + " is " + state + " on all nodes, until none of them runs any more";
  each_balancer([&](const std::string& name, bool is_on) {
    if (name == command.balancer && command.on && !is_on) text += "; but here it has failed";
  });
  return admin::Done{std::move(text)};
}

admin::Answer ClusterActor::tune_balancer(const admin::TuneBalancer& command) {
  Status done = check_balancer(command.balancer);
  if (done && !(command.setting.empty() && command.value.empty())) done = change_setting(command);
  if (!done) return admin::Refused{done.error().message};
  follow_settings();
  std::string text;
  for (const config::Key* key : balancers::settings_of(command.balancer)) {
    const std::string* changed = gossip_.settings().find(tuning_key(command.balancer, *key));
    text += fmt::format(
        "{}{} = {} ({})", text.empty() ? "" : ", ", key->name, config::value_text(*key, tuned_, 0),
        changed == nullptr || changed->empty() ? "as configured"
                                               : "on all nodes, until none of them runs any more");
  }
  return admin::Done{text.empty() ? command.balancer + " has no settings" : text};
}

Status ClusterActor::change_setting(const admin::TuneBalancer& command) {
  const std::vector<const config::Key*> keys = balancers::settings_of(command.balancer);
  const auto key = std::ranges::find(keys, command.setting, &config::Key::name);
  if (key == keys.end()) {
    return Error{"there is no such setting; `tune " + command.balancer + "` names all"};
  }
  if (config::Options trial; !command.value.empty()) {
    if (Status valid = balancers::change_setting(trial, **key, command.value); !valid) return valid;
  }
  if (!gossip_.change(tuning_key(command.balancer, **key), command.value, node_.clock.now_us())) {
    return Error{"the cluster has too many settings"};
  }
  talk();
  spdlog::warn("cluster: an operator sets {} of the balancer {} to {}", command.setting,
               command.balancer, command.value.empty() ? "the configured value" : command.value);
  return {};
}

void ClusterActor::follow_tuning() {
  tuned_.dist_store = node_.options.dist_store;
  tuned_.inbox_store = node_.options.inbox_store;
  tuned_.retain_store = node_.options.retain_store;
  each_balancer([this](const std::string& name, bool) {
    for (const config::Key* key : balancers::settings_of(name)) {
      const std::string* value = gossip_.settings().find(tuning_key(name, *key));
      if (value == nullptr || value->empty()) continue;
      const Status taken = balancers::change_setting(tuned_, *key, *value);
      if (!taken) log_once("a setting of " + name + " is ignored here: " + taken.error().message);
    }
  });
}

/// Requires: the admin actor has checked it.
admin::Answer ClusterActor::set_limit(const admin::SetLimit& command) {
  if (!gossip_.change(setting_of(command), command.value, node_.clock.now_us())) {
    return admin::Refused{"the cluster has too many settings"};
  }
  talk();
  follow_settings();
  return limit_set(command);
}

/// The main thread makes the limits of tenants hold.
void ClusterActor::follow_settings() {
  const std::uint64_t hash = gossip_.settings().hash();
  if (std::exchange(settings_hash_, hash) == hash) return;
  follow_tuning();
  node_.limit_changes.publish(
      std::make_shared<const tenant::Changes>(limits_in(gossip_.settings())));
}

}  // namespace skald::actors
