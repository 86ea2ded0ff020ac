// The files, rules and logins of a simulated node that has an Admin. Stands in for
// actors/node/rules_in_force.cc and actors/broker/authenticator.cc.
#include "config/changes.h"
#include "config/listener_changes.h"
#include "kv/timing.h"
#include "mqtt/broker/loop/login_options.h"
#include "mqtt/operations/admin/file_reads.h"
#include "tests/sim/nodes/mqtt_node_parts.h"
#include "tests/sim/nodes/node_control.h"

namespace skald::sim {

setup::Author MqttNode::author() const { return {id_, alone(), members()}; }

std::set<NodeId> MqttNode::members() const {
  std::set<NodeId> all;
  if (!read_files || alone()) return all;
  for (const MqttNode* one : cluster_.in_use()) {
    const bool is_removed = !one->is_up() && control_ && !control_->lists_member(one->id_);
    if (!one->is_edge() && (one == this || !is_removed)) all.insert(one->id_);
  }
  return all;
}

void MqttNode::begin_rules() {
  if (read_files) {
    Files files = std::move(*read_files());
    options_.config = std::move(files.options);
    users_ = files.users;
    file_ = std::make_shared<const setup::File>(options_.config, *users_);
  }
  rules_ = {};
  reload_ = {};
  failed_logins_ = 0;
  logins_ = std::make_unique<auth::LoginScheduler>(
      broker::login_options(options_.config), hash_seed_, std::string(32, 's'),
      [this](std::string_view tenant) {
        return totals_->spend(tenant, config::TenantKey::total_connect_per_second, 0,
                              wall_us() / kMillisecond);
      });
  take_files({file_->options, users_});
}

void MqttNode::take_files(Files files) {
  users_ = files.users;
  rules_.set_files(files.users, std::move(files.options), *records_, author());
  file_ = rules_.rules()->file;
  tell_rules();
}

void MqttNode::follow_records() {
  const setup::RulesInForce::News news = rules_.take(*records_, author());
  if (news.has_options || news.has_limits) tell_rules();
}

void MqttNode::tell_rules() {
  const auto options = std::make_shared<const config::Options>(rules_.with_changes());
  totals_->usage().clear_limits();
  for (const config::TenantOptions& one : options->tenants)
    totals_->usage().set_limits(one.name, one.settings);
  logins_->set_options(broker::login_options(*options));
  if (!serves_) return;
  expiry_limits =
      std::make_shared<const tenant::ExpiryLimits>(tenant::expiry_limits_of(options->tenants));
  for (const auto& loop : loops_) {
    tell(loop->index,
         [users = users_, options](broker::Broker& broker) { broker.on_rules(users, *options); });
  }
}

void MqttNode::look_at_files(bool is_dry_run, const admin::Reply& reply) {
  const Result<Files> files = read_files ? read_files() : Files{file_->options, users_};
  if (files) return reply(admin::FilesRead{files->options, files->users, author()});
  is_dry_run ? reply(admin::Refused{files.error().message}) : reload(reply);
}

void MqttNode::reload(const admin::Reply& reply) {
  Result<Files> files = read_files ? read_files() : Files{file_->options, users_};
  if (!files) {
    reload_ = {{}, files.error().message, {}};
    return reply(reload_.answer());
  }
  reload_ = {{}, {}, config::waiting_for_restart(options_.config, files->options)};
  for (const auto& one :
       config::listener_changes(file_->options.listeners, files->options.listeners)) {
    if (one.kind != config::ListenerChange::Kind::kept) reload_.listeners.push_back(one.text());
  }
  take_files(std::move(*files));
  await_edits(scheduler_.now() + timing::kAwaitCommitsUs, reply);
}

void MqttNode::await_edits(Micros until, const admin::Reply& reply) {
  after(5 * kMillisecond, [this, until, reply] {
    const bool is_done = file_outcome && file_outcome->file == file_;
    if (!is_done && scheduler_.now() < until) return await_edits(until, reply);
    reload_.skipped = admin::skipped_edits(is_done ? file_outcome.get() : nullptr);
    reply(reload_.answer());
  });
}

/// Passwords are verified, and the database answers, at once. No service is asked, and no JSON Web
/// Token is checked.
void MqttNode::verify(broker::Ready& ready) {
  failed_logins_ += ready.failed_logins;
  if (ready.logins.empty()) return;
  const std::uint64_t now_ms = wall_us() / kMillisecond;
  for (auth::Login& login : ready.logins) logins_->take(std::move(login), now_ms);
  for (;;) {
    if (const std::optional<auth::Login> login = logins_->next(now_ms)) {
      logins_->compared(*login, login->hash.matches(login->password), now_ms);
    } else if (const std::optional<auth::Login> asking = logins_->next_lookup(now_ms)) {
      const auto found = std::make_shared<const auth::LookupResult>(ask_database(*asking->lookup));
      logins_->looked_up(*asking, found, now_ms);
    } else {
      break;
    }
  }
  for (const auth::LoginScheduler::Answer& answer : logins_->answers()) {
    failed_logins_ += answer.result == auth::LoginResult::no;
    tell(static_cast<std::uint16_t>(broker::asking_loop(answer.id)),
         [answer](broker::Broker& broker) {
           broker.on_verdict({broker::token_of(answer.id), answer.result, answer.found});
         });
  }
}

}  // namespace skald::sim
