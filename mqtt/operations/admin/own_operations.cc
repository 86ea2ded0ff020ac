#include "mqtt/operations/admin/own_operations.h"

#include <utility>

#include "config/base/duration.h"
#include "config/base/release.h"
#include "mqtt/access/records/cost.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/access/records/state.h"
#include "mqtt/connectors/bridge/local_session.h"
#include "mqtt/operations/admin/bridge_changes.h"
#include "mqtt/operations/admin/cluster_commands.h"
#include "mqtt/operations/admin/health.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/operations/accounts.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/trial.h"
#include "mqtt/operations/admin/shared_users.h"
#include "mqtt/operations/admin/tenant_limits.h"
#include "mqtt/operations/problems/mutes.h"

namespace skald::admin {

namespace {

constexpr Executor kFirstLoop{Executor::loop, 0};
const Executor kDist = Executor::of(StoreKind::dist);

}  // namespace

bool may_be_tenant(const std::string& name) { return name.empty() || auth::is_tenant_name(name); }

Answer hash_of_password(Question command, const Node& node) {
  UserFields& user = *with_password(command);
  const Status hashed = hash_password(user, [&node] { return node.random(); });
  return hashed ? Answer(Done{user.hash}) : Refused{hashed.error().message};
}

// -- the node and its problems

template <>
void OwnOperations::handle(ShowStatus&, const Requester& by) {
  status_.ask(by.reply);
}

template <>
void OwnOperations::handle(CheckHealth& question, const Requester& by) {
  std::string why = !question.live ? why_not_ready(node_) : is_alive(node_) ? "" : kPartIsSilent;
  if (why.empty()) {
    const auto worst = ListProblems{.limit = 1}.answer(host_.problems()).problems;
    const bool is_fine = question.live || worst.empty() || !worst.front().alarms();
    return by.reply(Done{is_fine ? "ok" : "ready, but " + line_of(worst.front())});
  }
  why.pop_back();
  by.reply(Refused{std::move(why)});
}

template <>
void OwnOperations::handle(ListProblems& question, const Requester& by) {
  by.reply(question.answer(host_.problems()));
}

template <>
void OwnOperations::handle(ExplainProblem& question, const Requester& by) {
  by.reply(question.answer());
}

template <>
void OwnOperations::handle(ListKeys& question, const Requester& by) {
  by.reply(question.answer());
}

/// 0 seconds end the mute.
void OwnOperations::mute(const SomeProblems& which, std::uint32_t seconds, const Reply& reply) {
  const std::uint64_t now_ms = node_.now_ms();
  const std::uint64_t until_ms = seconds == 0 ? 0 : now_ms + 1000ULL * seconds;
  auto changes = problem::mute(*node_.records(),
                               {problem::find_kind(which.kind)->kind, which.tenant, which.subject},
                               until_ms, now_ms);
  if (!changes) return reply(Refused{changes.error().message});
  const std::string subject = which.subject.empty() ? "" : " " + config::quoted(which.subject);
  const std::string state =
      seconds == 0 ? "no longer muted"
                   : "muted until " + time_text(node_.wall_time().of(until_ms)) + " UTC";
  calls_.commit(std::move(*changes), Done{which.kind + subject + " is " + state}, reply);
}

template <>
void OwnOperations::handle(MuteProblem& command, const Requester& by) {
  mute(command, *seconds_in(command.duration), by.reply);
}

template <>
void OwnOperations::handle(UnmuteProblem& command, const Requester& by) {
  mute(command, 0, by.reply);
}

// -- maintenance

template <>
void OwnOperations::handle(ReloadFiles& command, const Requester& by) {
  if (node_.state().is_leaving) return by.reply(Refused{"this node is stopping"});
  calls_.command({Executor::process}, command, by.reply);
}

template <>
void OwnOperations::handle(OpenConsole& command, const Requester& by) {
  calls_.command({Executor::process}, command, by.reply);
}

template <>
void OwnOperations::handle(RaiseLevel& command, const Requester& by) {
  const auto judged = [this, command, reply = by.reply](Answer verdict) {
    if (!verdict.is<LevelMayRise>()) return reply(std::move(verdict));
    // The first loop stores this, too, but perhaps not before the raise.
    const auth::DirectoryRef users = node_.users();
    records::Changes kept;
    users->default_roles().store(*users->records(), kept);
    const auto raise = [this, command, reply](const Answer& stored) {
      if (!stored.is<Done>()) return reply(stored);
      calls_.command(kDist, command, reply);
    };
    kept.empty() ? raise(Done{}) : calls_.commit(std::move(kept), Done{}, raise);
  };
  if (!node_.has_cluster()) return judged(host_.judge_level(command.to));
  calls_.command({Executor::cluster}, command, judged);
}

template <>
void OwnOperations::handle(Scrub&, const Requester& by) {
  if (node_.options().node.data_dir.empty())
    return by.reply(Refused{"this node has no data directory"});
  by.reply(ScrubBegun{node_.wall_time().of(host_.begin_scrub())});
}

template <>
void OwnOperations::handle(ConfirmSalvage&, const Requester& by) {
  if (std::ranges::any_of(host_.problems().problems(), [](const problem::Problem& one) {
        return one.key.kind == problem::Kind::data_missing;
      }))
    return calls_.commit({records::note(records::own_data_key(), 1)},
                         Done{"backups go on with the new data, and the earlier ones stay"},
                         by.reply);
  if (!records::is_unconfirmed(*node_.records()))
    return by.reply(Done{"nothing waits to be confirmed"});
  calls_.commit({{records::unconfirmed_key()}}, Done{"all clients and tokens are admitted again"},
                by.reply);
}

template <>
void OwnOperations::handle(SinkCommand& command, const Requester& by) {
  if (command.action == "skip") return calls_.gather(SkipBlockingMessage{command.name}, by.reply);
  if (calls_.is_open(sink_test_)) return by.reply(Refused{"another test of a sink is under way"});
  sink_test_ = calls_.command({Executor::process}, command, by.reply);
}

template <>
void OwnOperations::handle(TestLogin& command, const Requester& by) {
  calls_.command({Executor::hasher}, command, by.reply);
}

template <>
void OwnOperations::handle(ShowChart& question, const Requester& by) {
  calls_.command(kFirstLoop, question, [this, question, reply = by.reply](Answer found) {
    if (!found.is<ChartMessages>()) return reply(std::move(found));
    calls_.command({Executor::charts}, DrawChart{question, std::move(found.get<ChartMessages>())},
                   reply);
  });
}

// -- through own clients

/// True if an own client may connect to the tenant. Otherwise refuses the request.
bool OwnOperations::admits(const std::string& tenant, const Reply& reply) const {
  const Status known = is_stopped_             ? Error{"this node is stopping"}
                       : may_be_tenant(tenant) ? check_tenant_may_exist(tenant, node_)
                                               : Error{"invalid tenant name"};
  if (!known) reply(Refused{known.error().message});
  return known.ok();
}

template <>
void OwnOperations::handle(OpenClient&, const Requester& by) {
  by.reply(Refused{"this needs a tenant, and a program on the node's own machine"});
}

void OwnOperations::end_session(const ClientName& name, bool is_known, const Reply& reply) {
  if (!admits(name.tenant, reply)) return;
  const auto done = [name, is_known, reply](const Result<std::string>& text) {
    if (!text) return reply(Refused{text.error().message});
    if (is_known) return reply(Done{*text});
    reply(Refused{"there is no session " + config::quoted(name.id) + " in the tenant " +
                  name.tenant});
  };
  const std::string note(is_only_emptied(name, node_) ? bridge::kReleaseNote : "");
  clients_.push_back(std::make_unique<client::OperatorClient>(
      host_.streams(), name.tenant, client::OperatorTask::EndSession{name.id, note}, done));
}

template <>
void OwnOperations::handle(EndSession& command, const Requester& by) {
  // The look-up only chooses the answer. It misses a session whose range has no leader just now.
  const auto looked_up = [this, name = command.name, reply = by.reply](const Answer& found) {
    const auto* detail = found.get_if<ClientDetail>();
    end_session(name, detail == nullptr || !detail->client.empty() || !detail->scope.silent.empty(),
                reply);
  };
  calls_.gather(ShowClient{command.name, {}, 1}, looked_up);
}

// -- for many clients

template <>
void OwnOperations::handle(EraseData& command, const Requester& by) {
  command.is_by_tenant = !by.tenant.empty();
  // Below that level, the search on another node would not learn what it must spare.
  if (command.is_by_tenant && node_.has_cluster() &&
      !allows(node_.level(), Feature::tenant_erasure))
    return by.reply(Refused{rule_of(Feature::tenant_erasure).refusal});
  calls_.command(kDist, command, [this, command, reply = by.reply](const Answer& found) {
    const auto* done = found.get_if<Erased>();
    if (done == nullptr || done->more || done->dry_run) return reply(found);
    calls_.gather(ForgetClients{done->tenant, done->clients, command.user, command.filters,
                                command.is_by_tenant},
                  [reply, found](const Answer&) { reply(found); });
  });
}

template <>
void OwnOperations::handle(PurgeTenant& command, const Requester& by) {
  if (!command.dry_run) calls_.gather(ForgetClients{command.tenant}, [](const Answer&) {});
  calls_.command(kDist, command, by.reply);
}

/// Looks up the next clients of a command to many, and passes it to the first loop.
template <class Command>
void OwnOperations::with_next_clients(Command command, const Reply& reply) {
  calls_.gather(command.next_clients(), [this, command, reply](const Answer& found) mutable {
    const auto sum = expect<ReceiptSum>(found);
    const Status taken = sum ? command.take(*sum) : sum.error();
    if (!taken) return reply(Refused{taken.error().message});
    calls_.command(kFirstLoop, std::move(command), reply);
  });
}

template <>
void OwnOperations::handle(SendToMany& command, const Requester& by) {
  if (!command.prefix.empty()) return with_next_clients(command, by.reply);
  calls_.command(kFirstLoop, command, by.reply);
}

template <>
void OwnOperations::handle(CancelForAll& command, const Requester& by) {
  with_next_clients(command, by.reply);
}

// -- records

template <>
void OwnOperations::handle(SetLimit& command, const Requester& by) {
  const std::string name = tenant::record_name(command.tenant, command.name);
  const std::string now =
      command.value.empty() ? "again what the configuration says" : command.value + " on all nodes";
  calls_.commit({{records::key_of(records::Kind::limit, name), command.value}},
                Done{command.name + " of the tenant " + command.tenant + " is " + now}, by.reply);
}

/// Calls `use` with the accounts as they are now.
static auto with_accounts(const Node& node, const std::string& tenant, auto use) {
  const setup::RulesRef files = node.rules();
  const auth::DirectoryRef users = files->users->with(node.records());
  return use(Accounts{*users, *files->options, node.now_ms(), node.wall_time(), node.level(),
                      tenant, [&node] { return node.random(); }, node.state().clock_in_doubt});
}

/// Holds the room for the changes of a tenant's token until `by` is answered. Only new users need a
/// part of the tenant's share: bans and changes may use its allowance, and taking away needs none.
Status OwnOperations::reserve_records(const Question& command, const records::Changes& changes,
                                      Requester& by) {
  const auto* const change = command.get_if<ChangeUser>();
  const bool takes_away = command.is<DeleteUser>() ||
                          (change != nullptr && change->roles == "-" && change->keep_old.empty() &&
                           (change->client_id + change->hash + change->certificate).empty() &&
                           !change->generate && !change->access_token);
  if (by.tenant.empty() || takes_away) return {};
  const auto growth =
      std::make_shared<const tenant::Amount>(records::growth_by(changes, *node_.records()));
  if (*growth == tenant::Amount{}) return {};
  std::erase_if(reserved_, [](const auto& one) { return one.second.expired(); });
  tenant::Amount wanted = *growth;
  for (auto [at, end] = reserved_.equal_range(by.tenant); at != end; ++at)
    wanted += *at->second.lock();
  const tenant::Room room = node_.budgets().room(by.tenant, tenant::Place::everywhere);
  const bool adds_users = command.is<AddUser>() || command.is<ImportUsers>();
  if (!wanted.fits(adds_users ? room.share : room.share + room.allowance)) {
    return Error{"the tenant " + by.tenant +
                 " has no room for this in its share of disk or memory (node.queue_memory_bytes); "
                 "see `usage`"};
  }
  reserved_.emplace(by.tenant, growth);
  by.reply = [held = growth, reply = by.reply](Answer answer) { reply(std::move(answer)); };
  return {};
}

void OwnOperations::use_records(Question question, const Requester& by) {
  if (with_password(question) != nullptr) {
    calls_.command({Executor::hasher}, question, [this, question, by](const Answer& hash) mutable {
      if (!hash.is<Done>()) return by.reply(hash);
      UserFields& user = *with_password(question);
      user.hash = hash.get<Done>().text;
      user.password.clear();
      use_records(std::move(question), by);
    });
    return;
  }
  with_accounts(node_, by.tenant, [&](const Accounts& accounts) {
    if (auto listed = list_accounts(question, accounts)) return by.reply(std::move(*listed));
    records::Changes changes;
    Answer done = edit_accounts(question, accounts, changes);
    if (done.is<Refused>()) return by.reply(std::move(done));
    Requester advised = by;
    advised.reply = advising_on_shared_users(calls_, question, changes, by.reply);
    if (const Status room = reserve_records(question, changes, advised); !room)
      return by.reply(Refused{room.error().message});
    const auto commit = [this, question, changes, done, tenant = by.tenant,
                         version = records::version_of(*node_.records())](Reply reply) mutable {
      // The trial takes time, in which a user may have got the role that this deletes.
      if (version != records::version_of(*node_.records())) {
        Answer again = with_accounts(node_, tenant, [&question](const Accounts& now) {
          records::Changes unused;
          return edit_accounts(question, now, unused);
        });
        if (again.is<Refused>()) return reply(std::move(again));
      }
      calls_.commit(changes, done, std::move(reply));
    };
    add_losses(plan_of(changes, accounts), planning(question, advised, commit).trying(changes));
  });
}

Planning OwnOperations::planning(const Question& command, const Requester& by,
                                 std::function<void(Reply)> execute) {
  const auto planned = [consent = command.consent, reply = by.reply,
                        is_confined = !by.tenant.empty(),
                        execute = std::move(execute)](Result<Differences> plan) {
    if (!plan) return reply(Refused{plan.error().message});
    if (is_confined) hide_nodes(*plan);
    if (auto answer = answer_instead(*plan, consent)) return reply(std::move(*answer));
    const auto effects = std::make_shared<std::vector<Difference>>(std::move(plan->differences));
    execute([reply, effects, gaps = gaps_in(*plan)](Answer answer) {
      if (auto* done = answer.get_if<Done>()) done->text += gaps;
      if (auto* saved = answer.get_if<Saved>()) saved->text += gaps;
      if (!answer.is<Refused>()) answer.effects = effects;
      reply(std::move(answer));
    });
  };
  return {node_, host_, calls_, status_, command, by.reach, planned};
}

void OwnOperations::run(Question question, const Requester& by) {
  with_operation(question, [&]<class Q>(Q& one) {
    if constexpr (Q::kInfo.handler.way == Handler::admin) handle(one, by);
  });
}

void OwnOperations::stop() {
  is_stopped_ = true;
  clients_.clear();
}

void OwnOperations::tick() {
  std::erase_if(clients_, [](const auto& one) { return !one->tick(); });
}

}  // namespace skald::admin
