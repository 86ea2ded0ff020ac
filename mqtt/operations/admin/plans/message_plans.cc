// The plans of commands that publish or send messages, or take them back. They hold no payload.
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/plans/plans.h"

namespace skald::admin {
namespace {

std::vector<std::string> keys_of(std::uint64_t qos, const std::string& payload) {
  return {"qos = " + std::to_string(qos), "bytes = " + std::to_string(payload.size())};
}

Plan plan_in(const std::string& tenant, Differences plan, const Context& context) {
  co_await check_tenant_may_exist(tenant, context.node);
  co_return plan;
}

Plan plan_publishes(const std::string& tenant, std::span<const Message> messages,
                    const Context& context) {
  Differences plan;
  for (const Message& one : messages) {
    plan.differences.push_back(
        {"topic", tenant, one.topic, "publish to", keys_of(one.qos, one.payload)});
    if (!one.retain) continue;
    plan.differences.back().loss =
        one.payload.empty() ? "erases its retained message" : "replaces its retained message";
  }
  return plan_in(tenant, std::move(plan), context);
}

Difference sending(const std::string& tenant, const std::string& id, const DirectMessage& message) {
  Difference effect{"command", tenant, id, "send", keys_of(message.qos, message.payload)};
  effect.keys.push_back("topic = " + config::quoted(message.topic));
  return effect;
}

}  // namespace

Plan plan(const Publish& command, const Context& context) {
  return plan_publishes(command.tenant, {&command.message, 1}, context);
}

Plan plan(const PublishBatch& command, const Context& context) {
  return plan_publishes(command.tenant, command.messages, context);
}

Plan plan(const SendMessage& command, const Context& context) {
  Difference effect = sending(command.client.tenant, command.id, command);
  effect.keys.push_back("client = " + config::quoted(command.client.id));
  return plan_in(command.client.tenant, only(effect), context);
}

Plan plan(const SendToMany& command, const Context& context) {
  Difference effect = sending(command.tenant, command.id, command);
  effect.keys.push_back(command.prefix.empty()
                            ? "clients = " + std::to_string(command.clients.size()) + " by a list"
                            : "prefix = " + config::quoted(command.prefix));
  if (command.prefix.empty() || !context.is_dry_run())
    co_return co_await plan_in(command.tenant, only(effect), context);
  const ReceiptSum sum = co_await context.ask(command.next_clients());
  Differences plan = only(effect);
  plan.notes = {(sum.more ? "more than " : "") + count_text(sum.clients.size(), "client") +
                " would get it"};
  co_return plan;
}

Plan plan(const CancelMessage& command, const Context& context) {
  const std::string client = "client = " + config::quoted(command.client.id);
  return plan_in(command.client.tenant,
                 {{{"command", command.client.tenant, command.id, "cancel", {client}}}}, context);
}

Plan plan(const CancelForAll& command, const Context& context) {
  return plan_in(command.tenant,
                 {{{"command", command.tenant, command.id, "cancel", {"clients = all"}}}}, context);
}

}  // namespace skald::admin
