// The plans of commands about clients, and about the users and tenants that they belong to.
#include "mqtt/access/auth/explain.h"
#include "mqtt/operations/admin/bridge_changes.h"
#include "mqtt/operations/admin/plans/plans.h"
#include "mqtt/operations/admin/tenant_limits.h"

namespace skald::admin {
namespace {

using Session = std::function<void(const ClientDetail& found, Difference& effect)>;

/// Only a dry run looks at the session, which `describe` then gets.
void plan_for_session(const ClientName& name, Difference effect, const Planning& planning,
                      Session describe) {
  if (!planning.is_dry_run()) return planning.has(std::move(effect));
  planning.look_up(ShowClient{name, {}, kRowsMax}, [effect, planning,
                                                    describe](const ClientDetail& found) mutable {
    const bool needs_connection = planning.command.is<Disconnect>();
    if (found.client.empty() || (needs_connection && !found.client.front().connected)) {
      return planning.done(Error{needs_connection ? Disconnect::kInfo.unanswered
                                                  : SubscribeClient::kInfo.unanswered});
    }
    describe(found, effect);
    planning.has(std::move(effect));
  });
}

void plan_subscription(const ClientName& name, const std::string& filter, const std::string& wanted,
                       const Planning& planning) {
  const std::string key = "subscription " + config::quoted(filter) + " = " + wanted;
  plan_for_session(name, {"session", name.tenant, name.id, "change", {key}}, planning,
                   [filter](const ClientDetail& found, Difference& effect) {
                     for (const SubscriptionInfo& one : found.subscriptions) {
                       if (one.filter == filter)
                         effect.keys.back() += ", was QoS " + std::to_string(one.qos);
                     }
                   });
}

/// In a dry run, the last effect gets the number of the connections that `whose` lists. Its
/// `prefix` and `user` must match as a whole.
void add_closed(ListClients whose, Differences plan, const Planning& planning) {
  if (!planning.is_dry_run()) return planning.done(std::move(plan));
  whose.limit = kRowsMax;
  whose.state = "connected";
  planning.look_up(whose, [whose, plan, planning](const Clients& found) mutable {
    const auto count = std::ranges::count_if(found.clients, [&whose](const ClientInfo& one) {
      return (whose.user.empty() || one.user == whose.user) &&
             (whose.prefix.empty() || one.name.id == whose.prefix);
    });
    if (count > 0) {
      plan.differences.back().loss = std::string(found.more ? "closes at least " : "closes ") +
                                     count_text(static_cast<std::uint64_t>(count), "connection");
    }
    planning.done(std::move(plan));
  });
}

ListClients clients_of(const std::string& tenant, const std::string& user = {}) {
  ListClients whose{};
  whose.tenant = tenant;
  whose.user = user;
  return whose;
}

/// True if the command closes the connections of its user.
bool closes_user(const Question& command) {
  const auto* change = command.get_if<ChangeUser>();
  return command.is<DisableUser>() || command.is<DeleteUser>() ||
         (change != nullptr && change->keep_old.empty() &&
          (change->generate || change->access_token || !change->hash.empty() ||
           !change->certificate.empty()));
}

}  // namespace

void plan(const Disconnect& command, const Planning& planning) {
  plan_for_session(command.name, {"client", command.name.tenant, command.name.id, "disconnect"},
                   planning, [](const ClientDetail&, Difference&) {});
}

void plan(const EndSession& command, const Planning& planning) {
  const bool empties = is_only_emptied(command.name, planning.node);
  const auto describe = [empties](const ClientDetail& found, Difference& effect) {
    const ClientInfo& client = found.client.front();
    effect.loss = std::string(client.connected ? "closes its connection, and " : "") + "erases " +
                  (empties ? "" : count_text(client.subscriptions, "subscription") + " and ") +
                  count_text(client.queued, "message");
  };
  plan_for_session(command.name, {"session", command.name.tenant, command.name.id, "end"}, planning,
                   describe);
}

void plan(const Kick& command, const Planning& planning) {
  if (command.kind == "tenant") {
    return add_closed(clients_of(command.name), {{{"tenant", {}, command.name, "disconnect"}}},
                      planning);
  }
  const auth::DirectoryRef users = planning.node.users();
  const auth::Account* account = users->by_login(command.name);
  const auth::Claims login = auth::claims_of_login(command.name);
  const std::string tenant = account != nullptr
                                 ? account->identity->tenant
                                 : login.tenant.value_or(std::string(auth::kDefaultTenant));
  const std::string user = account != nullptr ? account->identity->user : login.user;
  add_closed(clients_of(tenant, user), {{{"user", tenant, user, "disconnect"}}}, planning);
}

void plan(const SubscribeClient& command, const Planning& planning) {
  plan_subscription(command.name, command.filter, "QoS " + std::to_string(command.qos), planning);
}

void plan(const UnsubscribeClient& command, const Planning& planning) {
  plan_subscription(command.name, command.filter, "none", planning);
}

void plan(const SetLimit& command, const Planning& planning) {
  const Result<LimitChange> change = change_of(command, planning.node);
  if (!change) return planning.done(change.error());
  const std::string before = std::to_string(change->before), after = std::to_string(change->after);
  Differences plan{{{"tenant", {}, command.tenant, "change"}}};
  compare(Values{{command.name, before}}, Values{{command.name, after}}, plan.differences.back());
  if (before == after)
    plan.differences.back().keys = {command.name + " = " + after + ", as before"};
  if (change->key != config::TenantKey::max_session_expiry_seconds ||
      change->after >= change->before)
    return planning.done(std::move(plan));
  planning.try_step({{setup::Kind::tenant, {}, command.tenant},
                     config::Definition{{command.name, {before}}},
                     config::Definition{{command.name, {after}}}},
                    std::move(plan));
}

void add_losses(Differences plan, const Planning& planning) {
  const Question& command = planning.command;
  if (plan.differences.empty()) return planning.done(std::move(plan));
  const Difference last = plan.differences.back();
  if (const auto* role = command.get_if<SetRole>()) {
    for (const std::string& warning : auth::rule_warnings(role->rules))
      plan.notes.push_back("role " + role->name + ": " + warning);
  }
  if (command.is<DeleteTenant>() && last.action == "delete" && planning.is_dry_run()) {
    Planning on_purpose = planning;
    on_purpose.done = [done = planning.done](Result<Differences> whole) {
      if (whole) whole->needs_yes = false;
      done(std::move(whole));
    };
    return on_purpose.try_step({{setup::Kind::tenant, {}, last.name}, config::Definition{}, {}},
                               std::move(plan));
  }
  if (command.is<DisableTenant>()) return add_closed(clients_of(last.name), plan, planning);
  const auto* ban = command.get_if<Ban>();
  if (closes_user(command) || (ban != nullptr && ban->kind == "user"))
    return add_closed(clients_of(last.tenant, last.name), plan, planning);
  if (ban == nullptr || ban->kind != "client") return planning.done(std::move(plan));
  ListClients one = clients_of(last.tenant);
  one.prefix = last.name;
  add_closed(one, std::move(plan), planning);
}

void plan(const TestLogin&, const Planning& planning) { planning.done(Differences{}); }

}  // namespace skald::admin
