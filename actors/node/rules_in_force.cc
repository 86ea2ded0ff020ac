#include "actors/node/rules_in_force.h"

#include <chrono>
#include <utility>

#include "actors/node/config_warnings.h"
#include "actors/process/log.h"
#include "config/sinks.h"
#include "kv/timing.h"
#include "mqtt/access/records/state.h"
#include "mqtt/state/queue/names.h"

namespace skald::actors {

namespace {

constexpr std::chrono::milliseconds kPoll{5};

}  // namespace

void RulesInForce::begin() {
  set_files(node_.users, node_.options);
  node_.usage.set_limits(options());
}

void RulesInForce::set(auth::DirectoryRef users, config::Options options) {
  set_files(std::move(users), std::move(options));
  apply();
}

void RulesInForce::set_files(auth::DirectoryRef users, config::Options options) {
  in_force_.set_files(std::move(users), std::move(options), *node_.records.newest(),
                      node_.author());
  node_.tenant_rules.publish(in_force_.rules());
}

std::string RulesInForce::await_edits() {
  const setup::FileRef file = rules().file;
  const auto before = node_.file_outcome.newest();
  if (before && before->file != file && before->file->definitions == file->definitions &&
      before->conflicts.empty() && !node_.has_lease())
    return {};
  for (const std::uint64_t until_us = Clock::cluster_us() + timing::kAwaitCommitsUs;
       Clock::cluster_us() < until_us; core_.take_mail(kPoll)) {
    const auto outcome = node_.file_outcome.newest();
    if (outcome && outcome->file == file) return admin::skipped_edits(outcome.get());
  }
  return admin::skipped_edits(nullptr);
}

void RulesInForce::await_queues_of_sinks() {
  const std::uint64_t until_us = Clock::cluster_us() + timing::kGatherUs;
  dispatch::ReceiverTries tries;
  std::uint64_t version = 0;
  for (const config::SinkOptions& sink : options().sinks) {
    const config::QueueOptions wanted = config::queue_of(sink);
    const auto is_declared = [&] {
      node_.receivers.refresh(tries, version);
      return tries.routes.find(config::tenant_of(wanted), queue::alias_of(wanted.name)) != nullptr;
    };
    while (!is_declared() && Clock::cluster_us() < until_us) core_.take_mail(kPoll);
    if (!is_declared())
      log_warning("sink {}: its queue is not declared yet, so messages miss it; `status` tells why",
                  sink.name);
  }
}

bool RulesInForce::take_records() {
  const records::TableRef table = node_.records.newest();
  const setup::RulesInForce::News news = in_force_.take(*table, node_.author());
  if (news.has_options) node_.tenant_rules.publish(in_force_.rules());
  if (records::has_had_users(*table) && !std::exchange(has_stored_users_, true)) {
    log_who_is_let_in(*rules().users->with(table), file());
  }
  if (news.has_limits) {
    log_warning(
        "limits of tenants that differ from the configuration, because operators have "
        "changed them: {}",
        in_force_.changes().size());
  }
  return news.has_options || news.has_limits;
}

bool RulesInForce::look() {
  const bool has_changed = take_records();
  if (has_changed) apply();
  if (!node_.expiry_limits.newest()) publish_expiry_limits();
  log_conflicts();
  return has_changed;
}

void RulesInForce::log_conflicts() {
  const auto outcome = node_.file_outcome.newest();
  if (!outcome || outcome->conflicts == logged_) return;
  for (const auto& one : outcome->conflicts) {
    if (std::ranges::count(logged_, one) == 0) log_warning("{}: {}", one.title, one.detail);
  }
  logged_ = outcome->conflicts;
}

void RulesInForce::publish_expiry_limits() {
  node_.expiry_limits.publish(std::make_shared<const tenant::ExpiryLimits>(
      tenant::expiry_limits_of(in_force_.with_changes().tenants)));
}

void RulesInForce::tell() {
  const NewRules rules{in_force_.rules()->users,
                       std::make_shared<const config::Options>(in_force_.with_changes())};
  node_.usage.set_limits(*rules.options);
  publish_expiry_limits();
  core_.send(node_.authenticator, rules);
  for (const caf::actor& loop_actor : node_.loop_actors) core_.send(loop_actor, rules);
}

void RulesInForce::apply() {
  tell();
  core_.await<RulesTaken>(node_.loop_actors.size());
}

}  // namespace skald::actors
