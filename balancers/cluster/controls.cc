#include "balancers/cluster/controls.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "balancers/cluster/peers.h"
#include "balancers/guards.h"
#include "balancers/settings.h"
#include "config/base/hex.h"

namespace skald::cluster {
namespace {

constexpr const char* kEverywhere = "on all nodes";

std::string switch_key(const std::string& balancer) { return "balancer." + balancer; }
std::string drain_key(NodeId node) { return "drain." + hex_id(node.value); }
std::string number_key(const std::string& balancer, const config::Key& key) {
  return "tune." + balancer + "." + std::string(key.name);
}

std::string replica_cnt_of(StoreKind store) {
  return std::string(store_name(store)) + ".replica_cnt";
}

/// A count of -1 stands for all nodes.
std::uint32_t number_in(const std::string& text) {
  if (text == "-1") return kNodesMax;
  std::uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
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
  if (off_here_.contains(balancer)) return false;
  const std::string* setting = find(switch_key(balancer));
  return setting == nullptr ? known.is_enabled : *setting == "on";
}

std::vector<std::string> Controls::switched_off() const {
  std::vector<std::string> names;
  for (const auto& [name, known] : balancers_) {
    if (!is_on(name)) names.push_back(name);
  }
  return names;
}

std::map<std::string, std::string> Controls::interrupted() const {
  std::map<std::string, std::string> all;
  for (const auto& [name, known] : balancers_) {
    if (!known.is_enabled || is_on(name)) continue;
    const bool has_failed = known.failure != nullptr && !known.failure->empty();
    all[name] = has_failed ? *known.failure : "an operator has switched it off";
  }
  return all;
}

Status Controls::check(const std::string& balancer) const {
  if (balancers_.contains(balancer)) return {};
  std::string all;
  for (const auto& [name, known] : balancers_) all += (all.empty() ? "" : ", ") + name;
  return Error{"there is no such balancer; there are: " + all};
}

Result<std::string> Controls::switch_balancer(const std::string& balancer, bool on) {
  const std::string state = on ? "on" : "off";
  SKALD_RETURN_IF_ERROR(check(balancer));
  change_ = Change{switch_key(balancer), state};
  const auto& failure = balancers_.at(balancer).failure;
  const char* but = off_here_.contains(balancer) ? "; but here it is switched off" : "";
  if (failure != nullptr && !failure->empty()) but = "; but here it has failed";
  return balancer + " is " + state + " " + kEverywhere + (on ? but : "");
}

Result<std::string> Controls::switch_here(const std::string& balancer, bool on) {
  SKALD_RETURN_IF_ERROR(check(balancer));
  on ? void(off_here_.erase(balancer)) : void(off_here_.insert(balancer));
  return balancer + (on ? " follows the cluster's setting on this node"
                        : " is off on this node, until it restarts");
}

Result<std::string> Controls::tune(const std::string& balancer, const std::string& setting,
                                   const std::string& value) {
  Status done = check(balancer);
  if (done && !(setting.empty() && value.empty())) done = change_number(balancer, setting, value);
  SKALD_RETURN_IF_ERROR(done);
  std::string text;
  for (const config::Key* key : balancers::settings_of(balancer)) {
    const std::string* changed =
        key->name == setting ? &change_->value : find(number_key(balancer, *key));
    const bool is_tuned = changed != nullptr && !changed->empty();
    text += (text.empty() ? "" : ", ") + std::string(key->name) + " = " +
            (is_tuned ? *changed : config::value_text(*key, options_, 0)) + " (" +
            (is_tuned ? kEverywhere : "as configured") + ")";
  }
  if (setting == "voter_count" && change_->value == "1")
    text += ". With one voter, the loss of a disk loses acknowledged messages";
  return text.empty() ? balancer + " has no settings" : text;
}

std::vector<Controls::Number> Controls::numbers() const {
  std::vector<Number> all;
  for (const auto& [name, known] : balancers_) {
    for (const config::Key* key : balancers::settings_of(name)) {
      const std::string* changed = find(number_key(name, *key));
      all.push_back({name, std::string(key->name), number_in(config::value_text(*key, tuned_, 0)),
                     number_in(config::value_text(*key, options_, 0)),
                     changed != nullptr && !changed->empty()});
      if (balancers::is_count(*key))
        all.back().is_tuned = all.back().value != all.back().configured;
    }
  }
  return all;
}

Status Controls::change_number(const std::string& balancer, const std::string& setting,
                               const std::string& value) {
  const std::vector<const config::Key*> keys = balancers::settings_of(balancer);
  const auto key = std::ranges::find(keys, setting, &config::Key::name);
  if (key == keys.end()) {
    return Error{"there is no such setting; `tune " + balancer + "` names all"};
  }
  if (config::Options trial; !value.empty()) {
    SKALD_RETURN_IF_ERROR(balancers::change_setting(trial, **key, value));
  }
  const bool is_count = balancers::is_count(**key);
  change_ = Change{number_key(balancer, **key),
                   is_count && value.empty() ? config::value_text(**key, options_, 0) : value};
  return {};
}

bool Controls::knows_counts(StoreKind store) const {
  return are_settings_current_ && first_counts(store, {}).empty();
}

Settings Controls::first_counts(StoreKind store, const balancers::Ranges& ranges) const {
  Settings missing;
  if (!SKALD_GUARD(balancers::Guard::kCountsRecorded)) return missing;
  std::size_t voters = 0;
  for (const auto& [id, range] : ranges) voters = std::max(voters, config_of(range).voters.size());
  const bool would_shrink = voters > balancers::voters_wanted(count(store), kNodesMax);
  for (const config::Key* key : balancers::settings_of(replica_cnt_of(store))) {
    const std::string name = number_key(replica_cnt_of(store), *key);
    if (!balancers::is_count(*key) || find(name) != nullptr) continue;
    missing[name] = key->name == "voter_count" && would_shrink
                        ? std::to_string(voters | 1)
                        : config::value_text(*key, options_, 0);
  }
  return missing;
}

void Controls::warn_of_file(const Settings& before) {
  for (const StoreKind store : kStoreKinds) {
    for (const config::Key* key : balancers::settings_of(replica_cnt_of(store))) {
      if (!balancers::is_count(*key) || config::has_same_value(*key, options_, tuned_, 0) ||
          before.contains(number_key(replica_cnt_of(store), *key)))
        continue;
      ready_.notices.push_back(
          {Notice::Level::warning,
           "cluster: " + config::title_of(key->section) + " " + std::string(key->name) + " = " +
               config::value_text(*key, options_, 0) + " has no effect, because the cluster has " +
               config::value_text(*key, tuned_, 0) + "; see `skald ctl tune " +
               replica_cnt_of(store) + "`"});
    }
  }
}

void Controls::take_numbers() {
  tuned_.dist_store = options_.dist_store;
  tuned_.inbox_store = options_.inbox_store;
  tuned_.retain_store = options_.retain_store;
  for (const auto& [name, known] : balancers_) {
    for (const config::Key* key : balancers::settings_of(name)) {
      const std::string* value = find(number_key(name, *key));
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
  const std::string* setting = find(drain_key(node));
  if (setting == nullptr || setting->empty()) return std::nullopt;
  return number_in(*setting);
}

void Controls::set_drain(NodeId node, std::optional<std::uint32_t> rate) {
  change_ = Change{drain_key(node), rate ? std::to_string(*rate) : ""};
}

void Controls::replace(const std::string& name, std::string value) {
  const std::string* const present = find(name);
  change_ = Change{name, std::move(value), present == nullptr ? std::string() : *present};
}

const std::string* Controls::find(const std::string& name) const {
  const auto found = settings_.find(name);
  return found == settings_.end() ? nullptr : &found->second;
}

void Controls::follow() {
  // The order matters: first ask whether the settings are current, then read them. The store
  // publishes new settings before it marks them as current. If we read first, we could mistake
  // stale settings for current ones.
  are_settings_current_ = environment_.are_settings_current();
  knows_settings_ |= are_settings_current_;
  const Settings before = std::exchange(settings_, environment_.settings());
  if (before == settings_) return;
  take_numbers();
  warn_of_file(before);
}

}  // namespace skald::cluster
