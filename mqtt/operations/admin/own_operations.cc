#include "mqtt/operations/admin/own_operations.h"

#include <absl/cleanup/cleanup.h>

#include <utility>

#include "config/base/duration.h"
#include "config/base/release.h"
#include "mqtt/access/records/cost.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/connectors/bridge/local_session.h"
#include "mqtt/operations/admin/bridge_changes.h"
#include "mqtt/operations/admin/cluster_commands.h"
#include "mqtt/operations/admin/health.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/operations/accounts.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/plans/plans.h"
#include "mqtt/operations/admin/shared_users.h"
#include "mqtt/operations/admin/steps.h"
#include "mqtt/operations/admin/tenant_limits.h"
#include "mqtt/operations/problems/mutes.h"

namespace skald::admin {

namespace {

const Executor kDist = Executor::of(StoreKind::dist);

// -- the node and its problems

Async<Answer> handle(const ShowStatus&, Context& context) {
  return answer_from([&](Reply reply) { context.shared.status.ask(std::move(reply)); });
}

Async<Answer> handle(const CheckHealth& question, Context& context) {
  const Node& node = context.node;
  std::string why = !question.live ? why_not_ready(node) : is_alive(node) ? "" : kPartIsSilent;
  if (why.empty()) {
    const auto worst = ListProblems{.limit = 1}.answer(context.shared.host.problems()).problems;
    const bool is_fine = question.live || worst.empty() || !worst.front().alarms();
    co_return Done{is_fine ? "ok" : "ready, but " + line_of(worst.front())};
  }
  why.pop_back();
  co_return Error{std::move(why)};
}

Async<Answer> handle(const ListProblems& question, Context& context) {
  co_return question.answer(context.shared.host.problems());
}

Async<Answer> handle(const ExplainProblem& question, Context&) { co_return question.answer(); }

Async<Answer> handle(const ListKeys& question, Context&) { co_return question.answer(); }

/// 0 seconds end the mute.
Async<Answer> mute(const SomeProblems& which, std::uint32_t seconds, const Context& context) {
  const Node& node = context.node;
  const std::uint64_t now_ms = node.now_ms();
  const std::uint64_t until_ms = seconds == 0 ? 0 : now_ms + 1000ULL * seconds;
  const records::Changes changes = co_await problem::mute(
      *node.records(), {problem::find_kind(which.kind)->kind, which.tenant, which.subject},
      until_ms, now_ms);
  if (!changes.empty()) co_await context.commit(changes);
  const std::string subject = which.subject.empty() ? "" : " " + config::quoted(which.subject);
  const std::string state =
      seconds == 0 ? "no longer muted"
                   : "muted until " + time_text(node.wall_time().of(until_ms)) + " UTC";
  co_return Done{which.kind + subject + " is " + state};
}

Async<Answer> handle(const MuteProblem& command, Context& context) {
  return mute(command, *seconds_in(command.duration), context);
}

Async<Answer> handle(const UnmuteProblem& command, Context& context) {
  return mute(command, 0, context);
}

// -- maintenance

Async<Answer> handle(const ReloadFiles& command, Context& context) {
  return context.call({Executor::process}, command);
}

Async<Answer> handle(const OpenConsole& command, Context& context) {
  return context.call({Executor::process}, command);
}

Async<Answer> handle(const RaiseLevel& command, Context& context) {
  const Answer verdict = co_await judge_level(command, context);
  if (!verdict.is<LevelMayRise>()) co_return verdict;
  // The first loop stores this, too, but perhaps not before the raise.
  const auth::DirectoryRef users = context.node.users();
  records::Changes kept;
  users->default_roles().store(*users->records(), kept);
  if (!kept.empty()) co_await context.commit(kept);
  co_return co_await context.call(kDist, command);
}

Async<Answer> handle(const Scrub&, Context& context) {
  if (context.node.options().node.data_dir.empty())
    co_return Error{"this node has no data directory"};
  co_return ScrubBegun{context.node.wall_time().of(context.shared.host.begin_scrub())};
}

Async<Answer> handle(const ConfirmSalvage&, Context& context) {
  const bool is_missing = std::ranges::any_of(
      context.shared.host.problems().problems(),
      [](const problem::Problem& one) { return one.key.kind == problem::Kind::data_missing; });
  if (!is_missing && !records::is_unconfirmed(*context.node.records()))
    co_return Done{"nothing waits to be confirmed"};
  const records::Changes changes{is_missing ? records::note(records::own_data_key(), 1)
                                            : records::Change{records::unconfirmed_key()}};
  co_await context.commit(changes);
  co_return Done{is_missing ? "backups go on with the new data, and the earlier ones stay"
                            : "all clients and tokens are admitted again"};
}

Async<Answer> handle(const SinkCommand& command, Context& context) {
  if (command.action == "skip") co_return co_await context.run(SkipBlockingMessage{command.name});
  if (std::exchange(context.shared.tests_sink, true))
    co_return Error{"another test of a sink is under way"};
  const absl::Cleanup end = [&context] { context.shared.tests_sink = false; };
  co_return co_await context.call({Executor::process}, command);
}

Async<Answer> handle(const TestLogin& command, Context& context) {
  return context.call({Executor::hasher}, command);
}

Async<Answer> handle(const ShowChart& question, Context& context) {
  Answer found = co_await context.call(kFirstLoop, question);
  co_await context.offload(Executor::charts, [&] {
    found = draw_chart(question, found.get<ChartMessages>());
    return Status();
  });
  co_return found;
}

// -- through own clients

Async<Answer> handle(const OpenClient&, Context&) {
  co_return Error{"this needs a tenant, and a program on the node's own machine"};
}

Async<Answer> handle(const EndSession& command, Context& context) {
  const ClientName& name = command.name;
  // The look-up only chooses the answer. It misses a session whose range has no leader just now.
  const Result<ClientDetail> found = co_await attempt(context.ask(ShowClient{name, {}, 1}));
  Shared& shared = context.shared;
  if (shared.is_stopped) co_return Error{"this node is stopping"};
  if (!may_be_tenant(name.tenant)) co_return Error{"invalid tenant name"};
  co_await check_tenant_may_exist(name.tenant, context.node);
  const std::string note(is_only_emptied(name, context.node) ? bridge::kReleaseNote : "");
  const Answer done = co_await answer_from([&](const Reply& reply) {
    shared.clients.push_back(std::make_unique<client::OperatorClient>(
        shared.host.streams(), name.tenant, client::OperatorTask::EndSession{name.id, note},
        [reply](const Result<std::string>& text) {
          text ? reply(Done{*text}) : reply(Refused{text.error().message});
        }));
  });
  if (!found || !found->client.empty() || !found->scope.silent.empty()) co_return done;
  co_return Error{"there is no session " + config::quoted(name.id) + " in the tenant " +
                  name.tenant};
}

// -- for many clients

Async<Answer> handle(EraseData command, Context& context) {
  command.is_by_tenant = !context.tenant.empty();
  // Below that level, the search on another node would not learn what it must spare.
  if (command.is_by_tenant && context.node.has_cluster() &&
      !allows(context.node.level(), Feature::tenant_erasure))
    co_return Error{rule_of(Feature::tenant_erasure).refusal};
  const Answer found = co_await context.call(kDist, command);
  if (const auto* done = found.get_if<Erased>(); done && !done->more && !done->dry_run) {
    const ForgetClients forget{done->tenant, done->clients, command.user, command.filters,
                               command.is_by_tenant};
    std::ignore = co_await attempt(context.run(forget));
  }
  co_return found;
}

Async<Answer> handle(const PurgeTenant& command, Context& context) {
  if (!command.dry_run)
    context.shared.calls.gather(ForgetClients{command.tenant}, [](const Answer&) {});
  return context.call(kDist, command);
}

/// Looks up the next clients of a command to many, and passes it to the first loop.
template <class Command>
Async<Answer> with_next_clients(Command command, const Context& context) {
  co_await command.take(co_await context.ask(command.next_clients()));
  co_return co_await context.call(kFirstLoop, std::move(command));
}

Async<Answer> handle(const SendToMany& command, Context& context) {
  if (!command.prefix.empty()) return with_next_clients(command, context);
  return context.call(kFirstLoop, command);
}

Async<Answer> handle(const CancelForAll& command, Context& context) {
  return with_next_clients(command, context);
}

// -- records

Async<Answer> handle(const SetLimit& command, Context& context) {
  const std::string key =
      records::key_of(records::Kind::limit, tenant::record_name(command.tenant, command.name));
  records::Changes changes{{key, command.value}};
  if (!command.seen.empty()) {
    changes.front().expected = context.node.records()->find(key);
    co_await change_of(command, context.node);  // again, because the plan has taken time
  }
  co_await context.commit(changes);
  const bool is_obeyed = co_await context.await_nodes();
  const std::string now =
      command.value.empty() ? "again what the configuration says" : command.value + " on all nodes";
  co_return Done{command.name + " of the tenant " + command.tenant + " is " + now +
                 (is_obeyed ? "" : std::string("; ") + kNotObeyedYet)};
}

/// Holds the room for the changes of a tenant's token while the result lives. Only new users need a
/// part of the tenant's share: bans and changes may use its allowance, and taking away needs none.
Result<std::shared_ptr<const tenant::Amount>> reserve_records(const records::Changes& changes,
                                                              const Context& context) {
  const Question& command = context.command;
  const auto* const change = command.get_if<ChangeUser>();
  const bool takes_away = command.is<DeleteUser>() ||
                          (change != nullptr && change->roles == "-" && change->keep_old.empty() &&
                           (change->client_id + change->hash + change->certificate).empty() &&
                           !change->generate && !change->access_token);
  const auto growth = std::make_shared<const tenant::Amount>(
      context.tenant.empty() || takes_away ? tenant::Amount{}
                                           : records::growth_by(changes, *context.node.records()));
  if (*growth == tenant::Amount{}) return growth;
  auto& reserved = context.shared.reserved;
  std::erase_if(reserved, [](const auto& one) { return one.second.expired(); });
  tenant::Amount wanted = *growth;
  for (auto [at, end] = reserved.equal_range(context.tenant); at != end; ++at)
    wanted += *at->second.lock();
  const tenant::Room room = context.node.budgets().room(context.tenant, tenant::Place::everywhere);
  const bool adds_users = command.is<AddUser>() || command.is<ImportUsers>();
  if (!wanted.fits(adds_users ? room.share : room.share + room.allowance)) {
    return Error{"the tenant " + context.tenant +
                 " has no room for this in its share of disk or memory (node.queue_memory_bytes); "
                 "see `usage`"};
  }
  reserved.emplace(context.tenant, growth);
  return growth;
}

}  // namespace

bool may_be_tenant(const std::string& name) { return name.empty() || auth::is_tenant_name(name); }

Async<Answer> run_own(Context& context) {
  std::optional<Async<Answer>> running;
  with_operation(context.command, [&]<class Q>(const Q& one) {
    if constexpr (Q::kInfo.handler.way == Handler::admin) running.emplace(handle(one, context));
  });
  return std::move(*running);
}

Async<Answer> use_records(Context& context) {
  const Node& node = context.node;
  const RandomBits random = [&node] { return node.random(); };
  if (UserFields* user = with_password(context.command))
    co_await context.offload(Executor::hasher, [&] { return hash_password(*user, random); });
  const setup::RulesRef files = node.rules();
  const auth::DirectoryRef users = files->users->with(node.records());
  const Accounts accounts{
      *users,       *files->options, node.now_ms(), node.wall_time(),
      node.level(), context.tenant,  random,        node.state().clock_in_doubt};
  if (auto listed = list_accounts(context.command, accounts)) co_return std::move(*listed);
  records::Changes changes;
  const Answer done = edit_accounts(context.command, accounts, changes);
  if (done.is<Refused>()) co_return done;
  const auto room = co_await reserve_records(changes, context);
  Differences plan = co_await with_losses(plan_of(changes, accounts), context);
  TryOnTraffic tried;
  tried.add(changes, *users);
  co_await try_on_traffic(tried, plan, context);
  Answer answer = co_await context.carry_out(std::move(plan), [&]() -> Async<Answer> {
    if (!changes.empty()) co_await context.commit(changes);
    if (context.command.is<DeleteTenant>()) co_await context.await_nodes();  // its limits end
    co_return done;
  });
  co_await advise_on_shared_users(changes, answer, context);
  co_return answer;
}

}  // namespace skald::admin
