// The plans of commands about clients, and about the users and tenants that they belong to.
#include "mqtt/access/auth/explain.h"
#include "mqtt/operations/admin/bridge_changes.h"
#include "mqtt/operations/admin/plans/plans.h"
#include "mqtt/operations/admin/steps.h"
#include "mqtt/operations/admin/tenant_limits.h"

namespace skald::admin {
namespace {

/// Only a dry run looks at the session. Any other command gets no client.
Async<ClientDetail> session_of(const ClientName& name, const Context& context) {
  if (!context.is_dry_run()) co_return {};
  const ClientDetail found = co_await context.ask(ShowClient{name, {}, kRowsMax});
  const bool needs_connection = context.command.is<Disconnect>();
  if (found.client.empty() || (needs_connection && !found.client.front().connected)) {
    co_return Error{needs_connection ? Disconnect::kInfo.unanswered
                                     : SubscribeClient::kInfo.unanswered};
  }
  co_return found;
}

Plan plan_subscription(const ClientName& name, const std::string& filter, std::string wanted,
                       const Context& context) {
  const ClientDetail found = co_await session_of(name, context);
  for (const SubscriptionInfo& one : found.subscriptions) {
    if (one.filter == filter) wanted += ", was QoS " + std::to_string(one.qos);
  }
  co_return only({"session",
                  name.tenant,
                  name.id,
                  "change",
                  {"subscription " + config::quoted(filter) + " = " + wanted}});
}

/// In a dry run, the last effect gets the number of the connections that `whose` lists. Its
/// `prefix` and `user` must match as a whole.
Plan with_closed(ListClients whose, Differences plan, const Context& context) {
  if (!context.is_dry_run()) co_return plan;
  whose.limit = kRowsMax;
  whose.state = "connected";
  const Clients found = co_await context.ask(whose);
  const auto count = std::ranges::count_if(found.clients, [&whose](const ClientInfo& one) {
    return (whose.user.empty() || one.user == whose.user) &&
           (whose.prefix.empty() || one.name.id == whose.prefix);
  });
  if (count > 0) {
    plan.differences.back().add_loss(std::string(found.more ? "closes at least " : "closes ") +
                                     count_text(static_cast<std::uint64_t>(count), "connection"));
  }
  co_return plan;
}

/// Many clients may share an address, behind a router or proxy, so their number needs a yes.
Plan with_banned(const std::string& network, Differences plan, const Context& context) {
  if (context.command.consent.yes && !context.is_dry_run()) co_return plan;
  const Count closed = co_await context.ask(CountInNetwork{network});
  if (closed.count > 0)
    plan.differences.back().add_loss("closes " + count_text(closed.count, "connection"));
  plan.needs_yes |= closed.count > 1;
  co_return plan;
}

/// Gives the last effect the loss of a step about its tenant, which then needs a yes.
Plan with_loss_of(setup::Step step, Differences plan, const Context& context) {
  const std::vector<setup::Step> steps{std::move(step)};
  const Differences found = co_await plan_steps(steps, context);
  if (!found.differences.empty()) plan.differences.back().loss = found.differences.back().loss;
  plan.needs_yes = found.needs_yes;
  co_return plan;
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

Plan plan(const Disconnect& command, const Context& context) {
  co_await session_of(command.name, context);
  co_return only({"client", command.name.tenant, command.name.id, "disconnect"});
}

Plan plan(const EndSession& command, const Context& context) {
  const ClientDetail found = co_await session_of(command.name, context);
  const bool empties = is_only_emptied(command.name, context.node);
  Difference effect{"session", command.name.tenant, command.name.id, "end"};
  for (const ClientInfo& client : found.client) {
    effect.loss = std::string(client.connected ? "closes its connection, and " : "") + "erases " +
                  (empties ? "" : count_text(client.subscriptions, "subscription") + " and ") +
                  count_text(client.queued, "message");
  }
  co_return only(effect);
}

Plan plan(const Kick& command, const Context& context) {
  if (command.kind == "tenant") {
    return with_closed(clients_of(command.name), only({"tenant", {}, command.name, "disconnect"}),
                       context);
  }
  const auth::DirectoryRef users = context.node.users();
  const auth::Account* account = users->by_login(command.name);
  const auth::Claims login = auth::claims_of_login(command.name);
  const std::string tenant = account != nullptr
                                 ? account->identity->tenant
                                 : login.tenant.value_or(std::string(auth::kDefaultTenant));
  const std::string user = account != nullptr ? account->identity->user : login.user;
  return with_closed(clients_of(tenant, user), only({"user", tenant, user, "disconnect"}), context);
}

Plan plan(const SubscribeClient& command, const Context& context) {
  return plan_subscription(command.name, command.filter, "QoS " + std::to_string(command.qos),
                           context);
}

Plan plan(const UnsubscribeClient& command, const Context& context) {
  return plan_subscription(command.name, command.filter, "none", context);
}

Plan plan(const SetLimit& command, const Context& context) {
  const LimitChange change = co_await change_of(command, context.node);
  const std::string before = std::to_string(change.before), after = std::to_string(change.after);
  Differences plan = only({"tenant", {}, command.tenant, "change"});
  compare(Values{{command.name, before}}, Values{{command.name, after}}, plan.differences.back());
  if (before == after)
    plan.differences.back().keys = {command.name + " = " + after + ", as before"};
  if (change.key != config::TenantKey::max_session_expiry_seconds || change.after >= change.before)
    co_return plan;
  const setup::Step step{{setup::Kind::tenant, {}, command.tenant},
                         config::Definition{{command.name, {before}}},
                         config::Definition{{command.name, {after}}}};
  co_return co_await with_loss_of(step, plan, context);
}

Plan with_losses(Differences plan, const Context& context) {
  const Question& command = context.command;
  if (plan.differences.empty()) co_return plan;
  const Difference last = plan.differences.back();
  if (const auto* role = command.get_if<SetRole>()) {
    for (const std::string& warning : auth::rule_warnings(role->rules))
      plan.notes.push_back("role " + role->name + ": " + warning);
  }
  if (command.is<DeleteTenant>() && last.action == "delete" && context.is_dry_run()) {
    const setup::Step step{{setup::Kind::tenant, {}, last.name}, config::Definition{}, {}};
    plan = co_await with_loss_of(step, plan, context);
    plan.needs_yes = false;  // that loss is its purpose
    co_return plan;
  }
  if (command.is<DisableTenant>())
    co_return co_await with_closed(clients_of(last.name), plan, context);
  const auto* ban = command.get_if<Ban>();
  if (closes_user(command) || (ban != nullptr && ban->kind == "user"))
    co_return co_await with_closed(clients_of(last.tenant, last.name), plan, context);
  if (ban == nullptr) co_return plan;
  if (ban->kind == "address") co_return co_await with_banned(ban->name, plan, context);
  ListClients one = clients_of(last.tenant);
  one.prefix = last.name;
  co_return co_await with_closed(one, plan, context);
}

Plan plan(const TestLogin&, const Context&) { co_return {}; }

}  // namespace skald::admin
