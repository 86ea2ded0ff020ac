#include "actors/node/rules_in_force.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <utility>

#include "actors/node/config_warnings.h"
#include "mqtt/records/state.h"

namespace skald::actors {

namespace {

constexpr std::chrono::seconds kGrace{10};

}  // namespace

void RulesInForce::begin() {
  users_ = node_.users;
  options_ = std::make_shared<const config::Options>(node_.options);
  node_.usage.set_limits(*options_);
  publish();
}

void RulesInForce::set(auth::DirectoryRef users, std::shared_ptr<const config::Options> options) {
  users_ = std::move(users);
  options_ = std::move(options);
  publish();
  apply();
}

bool RulesInForce::take_limits() {
  const records::TableRef table = node_.records.newer(version_);
  if (!table) return false;
  if (records::has_had_users(*table) && !std::exchange(has_stored_users_, true)) {
    log_who_is_let_in(*users_->with(table), node_.options);
  }
  tenant::Changes newer = tenant::changes_in(table->all(records::Kind::limit));
  if (newer == changes_) return false;
  changes_ = std::move(newer);
  spdlog::warn(
      "limits of tenants that differ from the configuration, because operators have "
      "changed them: {}",
      changes_.size());
  return true;
}

void RulesInForce::look() {
  if (take_limits()) apply();
  if (!node_.expiry_limits.newest()) publish_expiry_limits();
}

void RulesInForce::publish() {
  node_.tenant_rules.publish(std::make_shared<const TenantRules>(TenantRules{users_, options_}));
}

void RulesInForce::publish_expiry_limits() {
  node_.expiry_limits.publish(std::make_shared<const tenant::ExpiryLimits>(
      tenant::expiry_limits_of(tenant::with_changes(options_->tenants, changes_))));
}

void RulesInForce::tell() {
  config::Options options = *options_;
  options.tenants = tenant::with_changes(std::move(options.tenants), changes_);
  const NewRules rules{users_, std::make_shared<const config::Options>(std::move(options))};
  node_.usage.set_limits(*rules.options);
  publish_expiry_limits();
  core_.send(node_.authenticator, rules);
  for (const caf::actor& loop_actor : node_.loop_actors) core_.send(loop_actor, rules);
}

void RulesInForce::apply() {
  tell();
  std::size_t left = node_.loop_actors.size();
  bool late = false;
  while (left > 0 && !late) late = !core_.take_mail(kGrace, [&left](RulesTaken) { --left; });
}

}  // namespace skald::actors
