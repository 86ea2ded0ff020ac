#include "balancers/cluster/controls.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "balancers/settings.h"
#include "config/base/hex.h"

namespace skald::cluster {
namespace {

constexpr const char* kEverywhere = "on all nodes, until none of them runs any more";

std::string switch_key(const std::string& balancer) { return "balancer." + balancer; }
std::string drain_key(NodeId node) { return "drain." + hex_id(node.value); }
std::string number_key(const std::string& balancer, const config::Key& key) {
  return "tune." + balancer + "." + std::string(key.name);
}

}  // namespace

std::string Controls::add(StoreKind store, const balancers::Balancer& balancer) {
  std::string name = std::string(store_name(store)) + "." + balancer.name;
  balancers_[name] = {balancer.is_enabled, balancer.failure};
  return name;
}

bool Controls::is_on(const std::string& balancer) const {
  const Known& known = balancers_.at(balancer);
  if (known.failure != nullptr && !known.failure->empty()) return false;
  const std::string* setting = gossip_.settings().find(switch_key(balancer));
  return setting == nullptr ? known.is_enabled : *setting == "on";
}

std::vector<std::string> Controls::switched_off() const {
  std::vector<std::string> names;
  for (const auto& [name, known] : balancers_) {
    if (!is_on(name)) names.push_back(name);
  }
  return names;
}

Status Controls::check(const std::string& balancer) const {
  if (balancers_.contains(balancer)) return {};
  std::string all;
  for (const auto& [name, known] : balancers_) all += (all.empty() ? "" : ", ") + name;
  return Error{"there is no such balancer; there are: " + all};
}

Result<std::string> Controls::switch_balancer(const std::string& balancer, bool on) {
  const std::string state = on ? "on" : "off";
  Status done = check(balancer);
  if (done) done = change(switch_key(balancer), state);
  if (!done) return done.error();
  ready_.notices.push_back({Notice::Level::warning, "cluster: an operator switches the balancer " +
                                                        balancer + " " + state});
  return balancer + " is " + state + " " + kEverywhere +
         (on && !is_on(balancer) ? "; but here it has failed" : "");
}

Result<std::string> Controls::tune(const std::string& balancer, const std::string& setting,
                                   const std::string& value) {
  Status done = check(balancer);
  if (done && !(setting.empty() && value.empty())) done = change_number(balancer, setting, value);
  if (!done) return done.error();
  std::string text;
  for (const config::Key* key : balancers::settings_of(balancer)) {
    const std::string* changed = gossip_.settings().find(number_key(balancer, *key));
    text += (text.empty() ? "" : ", ") + std::string(key->name) + " = " +
            config::value_text(*key, tuned_, 0) + " (" +
            (changed == nullptr || changed->empty() ? "as configured" : kEverywhere) + ")";
  }
  return text.empty() ? balancer + " has no settings" : text;
}

Status Controls::change_number(const std::string& balancer, const std::string& setting,
                               const std::string& value) {
  const std::vector<const config::Key*> keys = balancers::settings_of(balancer);
  const auto key = std::ranges::find(keys, setting, &config::Key::name);
  if (key == keys.end()) {
    return Error{"there is no such setting; `tune " + balancer + "` names all"};
  }
  if (config::Options trial; !value.empty()) {
    if (Status valid = balancers::change_setting(trial, **key, value); !valid) return valid;
  }
  if (Status changed = change(number_key(balancer, **key), value); !changed) return changed;
  ready_.notices.push_back(
      {Notice::Level::warning, "cluster: an operator sets " + setting + " of the balancer " +
                                   balancer + " to " +
                                   (value.empty() ? "the configured value" : value)});
  return {};
}

void Controls::take_numbers() {
  tuned_.dist_store = options_.dist_store;
  tuned_.inbox_store = options_.inbox_store;
  tuned_.retain_store = options_.retain_store;
  for (const auto& [name, known] : balancers_) {
    for (const config::Key* key : balancers::settings_of(name)) {
      const std::string* value = gossip_.settings().find(number_key(name, *key));
      if (value == nullptr || value->empty()) continue;
      const Status taken = balancers::change_setting(tuned_, *key, *value);
      if (taken) continue;
      ready_.notices.push_back(
          {Notice::Level::error,
           "cluster: a setting of " + name + " is ignored here: " + taken.error().message});
    }
  }
}

std::optional<std::uint32_t> Controls::drain_rate(NodeId node) const {
  const std::string* setting = gossip_.settings().find(drain_key(node));
  if (setting == nullptr || setting->empty()) return std::nullopt;
  std::uint32_t rate = 0;
  std::from_chars(setting->data(), setting->data() + setting->size(), rate);
  return rate;
}

Status Controls::set_drain(NodeId node, std::optional<std::uint32_t> rate) {
  return change(drain_key(node), rate ? std::to_string(*rate) : "");
}

Status Controls::change(const std::string& key, std::string value) {
  if (!gossip_.change(key, std::move(value), environment_.wall_us())) {
    return Error{"the cluster has too many settings"};
  }
  follow();
  return {};
}

void Controls::follow() {
  const std::uint64_t hash = gossip_.settings().hash();
  if (std::exchange(followed_hash_, hash) == hash) return;
  take_numbers();
  ready_.settings_changed = true;
}

}  // namespace skald::cluster
