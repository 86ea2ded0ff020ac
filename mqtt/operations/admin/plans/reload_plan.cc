// The plan of a reload: the edits in the node's files.
#include <array>
#include <utility>

#include "config/changes.h"
#include "config/listener_changes.h"
#include "mqtt/operations/admin/file_reads.h"
#include "mqtt/operations/admin/plans/plans.h"
#include "mqtt/operations/admin/steps.h"
#include "mqtt/setup/edits.h"

namespace skald::admin {
namespace {

Plan plan_definitions(const setup::File& file, setup::Author author, Context context) {
  const records::TableRef table = context.node.records();
  author.level = context.node.level();
  const auto edited = setup::edited_in(file, *table, author);
  if (edited.empty() || file.options.node.role == config::NodeRole::edge) co_return {};
  if (!context.node.has_lease()) co_return Error{"it does not reach its cluster"};
  context.thread = Executor::set_up_reader;
  Declared declared;
  if (std::ranges::any_of(edited, [](const auto& one) { return one.first.holds_messages(); }))
    declared = co_await list_declared(false, context);
  std::vector<std::string> notes;
  std::vector<setup::Step> steps;
  co_await context.compute([&] {
    steps = setup::steps_of(file, *table, author, declared.definitions, notes);
    return Status();
  });
  // Unlike a command, a file that removes a bridge leaves its messages.
  const auto spared = std::ranges::stable_partition(steps, [](const setup::Step& one) {
    return one.after || one.id.kind != setup::Kind::bridge;
  });
  const std::vector<setup::Step> tried(steps.begin(), spared.begin());
  Differences plan = co_await plan_steps(tried, context, declared);
  for (const setup::Step& one : spared) {
    if (one.changes()) plan.differences.push_back(effect_of(one));
  }
  plan.notes.append_range(notes);
  co_return plan;
}

Plan plan_listeners(const config::Options& before, const config::Options& after, Context context) {
  constexpr std::array kActions = {"", "change", "open", "close"};
  Differences plan;
  TryOnTraffic tried;
  for (const auto& one : config::listener_changes(before.listeners, after.listeners)) {
    if (one.kind == config::ListenerChange::Kind::kept) continue;
    plan.differences.push_back(
        {"listener", {}, address_of(one.listener), kActions[std::to_underlying(one.kind)]});
    if (one.why_closed != nullptr) tried.listeners.push_back(before.listeners[one.running]);
  }
  context.reach = Reach::node;
  co_await try_on_traffic(tried, plan, context);
  plan.notes.clear();  // they are about samples and other nodes
  co_return plan;
}

}  // namespace

Plan plan(const ReloadFiles& /*command*/, const Context& context) {
  const config::Options& at_start = context.node.options();
  if (context.node.state().is_leaving) co_return Error{"this node is stopping"};
  FilesRead read = co_await expect<FilesRead>(
      co_await context.call({Executor::process}, ReadFiles{context.is_dry_run()}));
  const auto restarts = config::waiting_for_restart(at_start, read.options);
  read.options.node.role = at_start.node.role;
  const setup::File file(std::move(read.options), *read.users);
  const setup::FileRef before = context.node.rules()->file;
  Difference own = effect_of(setup::own_edits(*before, file), context.node);
  Differences plan;
  const auto add = [&](Result<Differences> part) {
    // A reload must stay possible, because it may be what repairs the node.
    if (!part) return own.add_loss("has edits that were not tried: " + part.error().message);
    plan.differences.append_range(part->differences);
    plan.needs_yes |= part->needs_yes;
    plan.notes.append_range(part->notes);
  };
  add(co_await attempt(plan_definitions(file, read.author, context)));
  add(co_await attempt(plan_listeners(before->options, file.options, context)));
  if (at_start.node.watch_files && plan.needs_yes && context.is_dry_run())
    plan.notes.emplace_back("with node.watch_files, the node takes these edits without asking");
  if (!own.keys.empty()) plan.notes.emplace_back("the node's own settings were not tried");
  for (const auto& [key, digest] : read.digests) {
    if (key.starts_with("the content of") && read.old_digests[key] != digest)
      plan.notes.push_back(key + " has changed, and was not tried");
  }
  for (const auto& one : restarts) plan.notes.push_back("needs a restart: " + one);
  plan.needs_yes |= !own.loss.empty();
  plan.differences.push_back(std::move(own));
  co_return plan;
}

}  // namespace skald::admin
