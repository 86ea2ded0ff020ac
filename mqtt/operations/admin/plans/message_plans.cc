// The plans of commands that publish or send messages, or take them back. They hold no payload.
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/plans/plans.h"

namespace skald::admin {
namespace {

std::vector<std::string> keys_of(std::uint64_t qos, const std::string& payload) {
  return {"qos = " + std::to_string(qos), "bytes = " + std::to_string(payload.size())};
}

void plan_in(const std::string& tenant, Differences plan, const Planning& planning) {
  const Status known = check_tenant_may_exist(tenant, planning.node);
  known ? planning.done(std::move(plan)) : planning.done(known.error());
}

void plan_publishes(const std::string& tenant, std::span<const Message> messages,
                    const Planning& planning) {
  Differences plan;
  for (const Message& one : messages) {
    plan.differences.push_back(
        {"topic", tenant, one.topic, "publish to", keys_of(one.qos, one.payload)});
    if (!one.retain) continue;
    plan.differences.back().loss =
        one.payload.empty() ? "erases its retained message" : "replaces its retained message";
  }
  plan_in(tenant, std::move(plan), planning);
}

Difference sending(const std::string& tenant, const std::string& id, const DirectMessage& message) {
  Difference effect{"command", tenant, id, "send", keys_of(message.qos, message.payload)};
  effect.keys.push_back("topic = " + config::quoted(message.topic));
  return effect;
}

}  // namespace

void plan(const Publish& command, const Planning& planning) {
  plan_publishes(command.tenant, {&command.message, 1}, planning);
}

void plan(const PublishBatch& command, const Planning& planning) {
  plan_publishes(command.tenant, command.messages, planning);
}

void plan(const SendMessage& command, const Planning& planning) {
  Difference effect = sending(command.client.tenant, command.id, command);
  effect.keys.push_back("client = " + config::quoted(command.client.id));
  plan_in(command.client.tenant, {{std::move(effect)}}, planning);
}

void plan(const SendToMany& command, const Planning& planning) {
  Difference effect = sending(command.tenant, command.id, command);
  effect.keys.push_back(command.prefix.empty()
                            ? "clients = " + std::to_string(command.clients.size()) + " by a list"
                            : "prefix = " + config::quoted(command.prefix));
  if (command.prefix.empty() || !planning.is_dry_run())
    return plan_in(command.tenant, {{std::move(effect)}}, planning);
  const ListReceipts lacking = command.next_clients();
  planning.look_up(lacking, [effect, planning](const ReceiptSum& sum) {
    const std::string count = count_text(sum.clients.size(), "client");
    planning.done(
        Differences{{effect}, {(sum.more ? "more than " : "") + count + " would get it"}});
  });
}

void plan(const CancelMessage& command, const Planning& planning) {
  const std::string client = "client = " + config::quoted(command.client.id);
  plan_in(command.client.tenant,
          {{{"command", command.client.tenant, command.id, "cancel", {client}}}}, planning);
}

void plan(const CancelForAll& command, const Planning& planning) {
  plan_in(command.tenant, {{{"command", command.tenant, command.id, "cancel", {"clients = all"}}}},
          planning);
}

}  // namespace skald::admin
