#include "actors/admin/admin_actor.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "actors/admin/spawn.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/loop.h"
#include "actors/messages/sockets.h"
#include "actors/process/log.h"
#include "actors/process/logging.h"
#include "actors/sink/sinks.h"
#include "balancers/cluster/levels.h"
#include "config/base/assert.h"
#include "config/base/duration.h"
#include "config/base/release.h"
#include "mqtt/admin/audit_log.h"
#include "mqtt/admin/health.h"
#include "mqtt/admin/known_tenants.h"
#include "mqtt/admin/operations/accounts.h"
#include "mqtt/admin/operations/admin_codec.h"
#include "mqtt/admin/operations/catalog.h"
#include "mqtt/admin/operations/descriptor.h"
#include "mqtt/admin/operations/edge.h"
#include "mqtt/admin/room_answers.h"
#include "mqtt/admin/tenant_limits.h"
#include "mqtt/auth/explain.h"
#include "mqtt/dist/route_snapshot.h"
#include "mqtt/problems/mutes.h"
#include "mqtt/problems/watch.h"
#include "mqtt/records/notes.h"

namespace skald::actors {

namespace {

constexpr std::uint64_t kTimeoutUs = 2'000'000;
// Time after which the actor forgets a question or command that is still unanswered.
constexpr std::uint64_t kForgetUs = 60'000'000;
constexpr const char* kByConsole = "skald console on this machine";
constexpr std::uint64_t kUsPerS = 1'000'000;

/// True if `name` is a well-formed tenant name, or is empty, which means the default tenant.
bool may_be_tenant(const std::string& name) { return name.empty() || auth::is_tenant_name(name); }

}  // namespace

AdminActor::AdminActor(caf::actor_config& config, NodeState& node, int fd)
    : Pinned(config),
      node_(node),
      started_us_(Clock::monotonic_us()),
      fd_(fd),
      gatherings_(node.epoch.node),
      own_(node) {}

void AdminActor::open() {
  node_.journal->written(false);  // the loops of an earlier epoch answer no more
  ticker_.emplace(loop().base(), 1000, [this] {
    enter();
    tick();
  });
  publishers_.emplace(loop().base());
  const auto asking_as = [self = address()](const char* by) {
    return [self, by](std::string question, std::function<void(std::string)> answer) {
      send_to(caf::actor_cast<caf::actor>(self),
              ConsoleAsked{std::move(question), std::move(answer), by});
    };
  };
  backups_.emplace(node_, asking_as("the schedule of [backup]"));
  set_up_.emplace(node_, asking_as("a change of the set-up"));
  if (fd_ >= 0) {
    socket_ = std::make_unique<admin::Socket>(
        loop().base(), fd_, node_.ctl, [this](std::uint64_t requester, const std::string& bytes) {
          enter();
          const Result<admin::Question> question = admin::decode_question(bytes);
          if (lend(requester, question)) return;
          asked(question, "skald ctl on this machine", true,
                [this, requester](const std::string& bytes) {
                  if (socket_) socket_->answer(requester, bytes);
                });
        });
  }
}

Handlers AdminActor::make_handlers() {
  open();
  return {
      [this](JournalWritten written) {
        node_.journal->written(written.is_stored);
        if (written.is_stored) write_journal();
      },
      [this](ClusterInfo& info) { take_cluster(info); },
      [this](RangesInfo& info) {
        if (info.round != round_) return;
        std::ranges::move(info.ranges, std::back_inserter(status_.ranges));
        std::ranges::move(info.epochs, std::back_inserter(epochs_));
        if (--awaited_ == 0) complete();
      },
      [this](Commanded& done) { answer(done.requester, std::move(done.answer)); },
      [this](const PartWanted& wanted) {
        return PartInfo{wanted.question, wanted.actor,
                        own_.query(*wanted.what, is_peer(wanted.question))};
      },
      [this](PartInfo& info) {
        gatherings_.heard(info.question, info.actor, std::move(info.part));
        carry_out_gatherings();
      },
      [this](ApiAsked& asked) {
        const auto who = caf::actor_cast<caf::actor>(current_sender());
        const auto reply = [this, who, number = asked.number](admin::Answer answer) {
          send(who, ApiAnswered{number, std::move(answer)});
        };
        const std::uint64_t requester = add(reply);
        requesters_.at(requester).tenant = asked.tenant;
        requesters_.at(requester).by_http = true;
        requesters_.at(requester).audit =
            audit_request(*node_.journal, asked.question, asked.by, asked.tenant);
        carry_out(requester, std::move(asked.question));
      },
      [this](OperatorCommand& hashed) { use_records(hashed.requester, std::move(hashed.command)); },
      [this](ConsoleAsked& question) {
        asked(admin::decode_question(question.question), question.by,
              std::string_view(question.by) == kByConsole, std::move(question.answer));
      },
      [this](ConsoleOpened& opened) { console_opened(std::move(opened.answer)); },
      [this](const PeerFrames& frames) { hear(frames); },
      [this](const PeerChanged& change) {
        if (change.connected) {
          connected_.insert(change.node);
        } else if (connected_.erase(change.node) > 0) {
          gatherings_.lost(change.node);
          carry_out_gatherings();
        }
      },
      [this](Stop) {
        forget_requesters(UINT64_MAX);
        node_.journal->end_sums();
        node_.journal->add({journal::Kind::node, "it stops serving"}, Clock::wall_ms());
        write_journal();
        close();
        return Stopped{name()};
      }};
}

void AdminActor::close() {
  hasher_.reset();
  sink_tester_.reset();
  console_.reset();
  internal_clients_.clear();
  publishers_.reset();
  backups_.reset();
  set_up_.reset();
  requesters_.clear();
  socket_.reset();
  ticker_.reset();
}

void AdminActor::tick() {
  const std::uint64_t now_us = Clock::monotonic_us();
  if (socket_) socket_->tick();
  if (awaited_ > 0 && now_us - round_us_ > kTimeoutUs) complete();
  if (!listening_) listen();
  std::erase_if(internal_clients_, [](const auto& one) { return !one->tick(); });
  publishers_->tick();
  backups_->tick();
  if (console_ && console_->ended()) {
    console_.reset();
    console_open_.reset();
  }
  own_.tick(now_us);
  gatherings_.tick(Clock::cluster_us());
  carry_out_gatherings();
  forget_requesters(now_us - std::min(now_us, kForgetUs));
  write_journal();
}

/// Turns an admin socket connection into an MQTT connection, by handing it to the acceptor. Returns
/// false and does nothing unless the question is a valid OpenClient.
bool AdminActor::lend(std::uint64_t requester, const Result<admin::Question>& question) {
  const auto* open = question ? question->get_if<admin::OpenClient>() : nullptr;
  if (open == nullptr || !node_.state().has_loops() || !may_be_tenant(open->tenant)) return false;
  if (is_edge()) return false;
  if (open->subscription_id > codec::kMaxVarint) return false;
  const int fd = socket_->hand_over(requester, admin::encode(admin::Done{"speak MQTT"}));
  OwnClient own{fd, auth::own_identity(auth::ClientKind::importer, open->tenant, open->user)};
  const auto id = static_cast<std::uint32_t>(open->subscription_id);
  if (!open->queue.empty()) own.queue = dist::InboxMatches::named(open->queue, id);
  if (fd >= 0) send(node_.acceptor, std::move(own));
  return true;
}

/// Handles a question from `skald ctl` or `skald console`. `by` names the sender for the audit log.
/// `answer_bytes` is called with the encoded Answer, now or later.
void AdminActor::asked(const Result<admin::Question>& question, const char* by, bool by_socket,
                       std::function<void(std::string)> answer_bytes) {
  const std::uint64_t requester =
      add([answer_bytes = std::move(answer_bytes)](admin::Answer answer) {
        answer_bytes(admin::encode(std::move(answer)));
      });
  if (question) requesters_.at(requester).audit = audit_request(*node_.journal, *question, by, {});
  if (question && by_socket && is_edge()) {
    if (const Status own = admin::check_concerns_edge(*question, node_.epoch.node); !own)
      return answer(requester, admin::Refused{own.error().message});
    requesters_.at(requester).is_local = true;
  }
  carry_out(requester, question);
}

void AdminActor::write_journal() {
  if (!ticker_ || !node_.state().has_loops()) return;
  journal::Batch batch = node_.journal->take();
  if (!batch.empty()) send(node_.loop_actors.front(), WriteJournal{std::move(batch)});
}

void AdminActor::forget_requesters(std::uint64_t before_us) {
  std::erase_if(requesters_, [&](const auto& one) {
    if (one.second.since_us >= before_us) return false;
    if (one.second.audit) audit_outcome(*node_.journal, *one.second.audit, false);
    return true;
  });
}

std::uint64_t AdminActor::add(std::function<void(admin::Answer)> reply, bool is_peer) {
  requesters_[++last_requester_] = {std::move(reply), Clock::monotonic_us(), is_peer};
  return last_requester_;
}

// -- the questions that the admin actor answers itself

template <>
void AdminActor::handle(std::uint64_t requester, admin::ShowStatus&) {
  waiting_.push_back(requester);
  if (asking_.empty()) begin_status();
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::CheckHealth& question) {
  std::string why = !question.live ? why_not_ready(node_) : node_.is_alive() ? "" : kPartIsSilent;
  if (why.empty()) {
    const auto worst = admin::ListProblems{.limit = 1}.answer(*node_.problems).problems;
    const bool is_fine = question.live || worst.empty() || !worst.front().alarms();
    return answer(requester,
                  admin::Done{is_fine ? "ok" : "ready, but " + admin::line_of(worst.front())});
  }
  why.pop_back();
  answer(requester, admin::Refused{std::move(why)});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::ListProblems& question) {
  answer(requester, question.answer(*node_.problems));
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::ExplainProblem& question) {
  answer(requester, question.answer());
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::ListKeys& question) {
  answer(requester, question.answer());
}

/// 0 seconds end the mute.
void AdminActor::mute(std::uint64_t requester, const admin::SomeProblems& which,
                      std::uint32_t seconds) {
  const std::uint64_t now_ms = node_.clock.now_ms(),
                      until_ms = seconds == 0 ? 0 : now_ms + 1000ULL * seconds;
  auto changes = problem::mute(*node_.records.newest(),
                               {problem::find_kind(which.kind)->kind, which.tenant, which.subject},
                               until_ms, now_ms);
  if (!changes) return answer(requester, admin::Refused{changes.error().message});
  const std::string state =
      seconds == 0 ? "no longer muted"
                   : "muted until " + admin::time_text(Clock::wall_time().of(until_ms)) + " UTC";
  commit(
      requester, std::move(*changes),
      admin::Done{which.kind + (which.subject.empty() ? "" : " " + config::quoted(which.subject)) +
                  " is " + state});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::MuteProblem& command) {
  mute(requester, command, *seconds_in(command.duration));
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::UnmuteProblem& command) {
  mute(requester, command, 0);
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::ReloadFiles&) {
  if (node_.state().is_leaving) return answer(requester, admin::Refused{"this node is stopping"});
  const auto tell = [self = address(), requester](const ReloadStatus::Outcome& outcome) {
    Commanded done{requester, admin::Refused{"the old configuration is kept: " + outcome.error}};
    if (outcome.error.empty()) {
      std::string text = "reloaded";
      for (const std::string& key : outcome.needs_restart) text += "; needs a restart: " + key;
      done.answer = admin::Done{text};
      if (!outcome.skipped.empty())
        done.answer = admin::Refused{text + ", except for:" + outcome.skipped};
    }
    send_to(caf::actor_cast<caf::actor>(self), std::move(done));
  };
  if (!node_.reloads.ask(tell))
    answer(requester, admin::Refused{"too many reloads are waiting; try again later"});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::RaiseLevel& command) {
  if (node_.cluster) return send(node_.cluster, OperatorCommand{requester, command});
  const auto verdict =
      cluster::judge_level(command.to, node_.level, {{node_.options.node.name, kRelease.level}});
  if (!verdict) return answer(requester, admin::Refused{verdict.error().message});
  if (!verdict->raises) return answer(requester, admin::Done{verdict->answer});
  send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
       OperatorCommand{requester, command});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::Scrub&) {
  if (node_.options.node.data_dir.empty())
    return answer(requester, admin::Refused{"this node has no data directory"});
  const std::uint64_t since_ms = node_.disk.with(
      [this](host::DiskHealth& health) { return health.ask_now(node_.clock.now_ms()); });
  answer(requester, admin::ScrubBegun{Clock::wall_time().of(since_ms)});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::ConfirmSalvage&) {
  if (!records::is_unconfirmed(*node_.records.newest()))
    return answer(requester, admin::Done{"nothing waits to be confirmed"});
  commit(requester, {{records::unconfirmed_key()}},
         admin::Done{"all clients and tokens are admitted again"});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::OpenClient&) {
  answer(requester, admin::Refused{"this needs a tenant, and a program on the node's own machine"});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::Publish& command) {
  admin::Message& message = command.message;
  const bool clears = message.retain && message.payload.empty();
  std::uint64_t any = 0;
  const auto retained = clears ? node_.retained.newer(any) : nullptr;
  const mqtt::PublicationRef* old =
      retained ? retained->find(command.tenant, message.topic) : nullptr;
  const mqtt::TimeMs expiry_ms = old != nullptr ? (*old)->info().expiry_ms : 0;
  const bool replaces = old != nullptr && (expiry_ms == 0 || expiry_ms > node_.clock.now_ms());
  publish(requester, command.tenant, {&message, 1}, [clears, replaces](const auto& outcomes) {
    return admin::answer_to_publish(outcomes.front(), clears, replaces);
  });
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::PublishBatch& command) {
  publish(requester, command.tenant, command.messages, admin::answer_to_batch);
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::EndSession& command) {
  // The look-up only chooses the answer. It misses a session whose range has no leader just now.
  const auto looked_up = [this, requester, name = command.name](const admin::Answer& found) {
    const auto* detail = found.get_if<admin::ClientDetail>();
    const bool is_unknown =
        detail != nullptr && detail->client.empty() && detail->scope.silent.empty();
    const auto ended = [this, requester, name, is_unknown](admin::Answer done) {
      if (is_unknown && done.is<admin::Done>())
        done = admin::Refused{"there is no session " + config::quoted(name.id) + " in the tenant " +
                              name.tenant};
      answer(requester, std::move(done));
    };
    run_internal_client(add(ended), name.tenant, client::OperatorTask::EndSession{name.id});
  };
  gather(add(looked_up), admin::ShowClient{command.name, {}, 1});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::EraseData& command) {
  const auto erased = [this, requester, command](const admin::Answer& found) {
    const auto* done = found.get_if<admin::Erased>();
    if (done == nullptr || done->more || done->dry_run) return answer(requester, found);
    gather(add([this, requester, found](const admin::Answer&) { answer(requester, found); }),
           admin::ForgetClients{done->tenant, done->clients, command.user, command.filters});
  };
  send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
       OperatorCommand{add(erased), command});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::PurgeTenant& command) {
  if (!command.dry_run)
    gather(add([](const admin::Answer&) {}), admin::ForgetClients{command.tenant});
  send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
       OperatorCommand{requester, command});
}

/// Looks up the next clients of a command to many, and passes it to the first loop.
template <class Command>
void AdminActor::with_next_clients(std::uint64_t requester, Command command) {
  const auto listed = [this, requester, command](const admin::Answer& found) mutable {
    const auto sum = admin::expect<admin::ReceiptSum>(found);
    const Status taken = sum ? command.take(*sum) : sum.error();
    if (!taken) return answer(requester, admin::Refused{taken.error().message});
    send(node_.loop_actors.front(), OperatorCommand{requester, std::move(command)});
  };
  gather(add(listed), command.next_clients());
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::SendToMany& command) {
  if (!command.prefix.empty()) return with_next_clients(requester, command);
  send(node_.loop_actors.front(), OperatorCommand{requester, command});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::CancelForAll& command) {
  with_next_clients(requester, command);
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::SetLimit& command) {
  if (const Status checked = check_limit(command, node_); !checked) {
    return answer(requester, admin::Refused{checked.error().message});
  }
  const std::string name = tenant::record_name(command.tenant, command.name);
  const std::string now =
      command.value.empty() ? "again what the configuration says" : command.value + " on all nodes";
  commit(requester, {{records::key_of(records::Kind::limit, name), command.value}},
         admin::Done{command.name + " of the tenant " + command.tenant + " is " + now});
}

template <>
void AdminActor::handle(std::uint64_t requester, admin::SinkCommand& command) {
  if (command.action == "skip") return gather(requester, admin::SkipBlockingMessage{command.name});
  if (requesters_.contains(sink_test_))
    return answer(requester, admin::Refused{"another test of a sink is under way"});
  sink_test_ = requester;
  if (!sink_tester_) sink_tester_.emplace().start();
  sink_tester_->submit([self = caf::actor_cast<caf::actor>(ctrl()), requester, command,
                        options = node_.tenant_rules.newest()->options] {
    const Result<std::string> words = test_sink(*options, command);
    send_to(self, words ? Commanded{requester, admin::Done{*words}}
                        : Commanded{requester, admin::Refused{words.error().message}});
  });
}

/// Opens the gateway on a separate thread, because that takes tens of milliseconds.
template <>
void AdminActor::handle(std::uint64_t requester, admin::OpenConsole&) {
  if (!ticker_) return;  // close() has been called
  if (console_open_ && !console_->ended()) return answer(requester, *console_open_);
  console_requesters_.push_back(requester);
  if (console_ && !console_->ended()) return;
  console_open_.reset();
  console_.reset();
  const auto self = caf::actor_cast<caf::actor>(ctrl());
  console_ = std::make_unique<ConsoleGateway>(
      node_.options.node.data_dir, node_.ctl,
      [self](std::string question, std::function<void(std::string)> answer) {
        send_to(self, ConsoleAsked{std::move(question), std::move(answer), kByConsole});
      },
      [self](admin::Answer answer) { send_to(self, ConsoleOpened{std::move(answer)}); });
}

/// Dispatches the question to the actors that its descriptor names.
void AdminActor::carry_out(std::uint64_t requester, Result<admin::Question> question) {
  using admin::Handler;
  const auto refuse = [&](std::string why) { answer(requester, admin::Refused{std::move(why)}); };
  if (!question) return refuse(question.error().message);
  const Handler& handler = admin::descriptor_of(*question).handler;
  const bool is_open = node_.state().has_stores();
  const bool is_ready = handler.needs == Handler::service ? node_.state().has_loops() : is_open;
  if (handler.needs != Handler::nothing && !is_ready) {
    return refuse(is_open || handler.way == Handler::parts
                      ? "this node does not serve yet; `status` tells why"
                      : "this node has not started yet");
  }
  if (const Status fits = admin::prepare(*question); !fits) return refuse(fits.error().message);
  if (const auto by = requesters_.find(requester);
      by != requesters_.end() && !by->second.tenant.empty()) {
    if (const Status own = check_is_tenants_own(*question, node_); !own)
      return refuse(own.error().message);
  }
  switch (handler.way) {
    case Handler::admin:
      return admin::with_operation(*question, [&]<class Q>(Q& one) {
        if constexpr (Q::kInfo.handler.way == Handler::admin) handle(requester, one);
      });
    case Handler::cluster:
      if (!node_.cluster) return refuse("this node is in no cluster");
      return send(node_.cluster, OperatorCommand{requester, std::move(*question)});
    case Handler::store: {
      const std::vector<caf::actor> stores = actors_for(*question);
      if (stores.empty()) return refuse("there is no store of that name");
      return send(stores.front(), OperatorCommand{requester, std::move(*question)});
    }
    case Handler::first_loop:
      return send(node_.loop_actors.front(), OperatorCommand{requester, std::move(*question)});
    case Handler::parts:
      return gather(requester, *question);
    case Handler::records:
      return use_records(requester, std::move(*question));
    case Handler::set_up:
      if (!set_up_) return refuse("this node is stopping");
      return set_up_->submit(
          std::move(*question), [self = address(), requester](admin::Answer done) {
            send_to(caf::actor_cast<caf::actor>(self), Commanded{requester, std::move(done)});
          });
    case Handler::stream:
      return refuse("only the HTTP API follows topics");
  }
}

void AdminActor::use_records(std::uint64_t requester, admin::Question question) {
  if (admin::with_password(question) != nullptr) {
    if (!hasher_) hasher_.emplace().start();
    return hasher_->submit(
        [self = caf::actor_cast<caf::actor>(ctrl()), requester, question]() mutable {
          const Status hashed = admin::hash_password(*admin::with_password(question));
          hashed ? send_to(self, OperatorCommand{requester, std::move(question)})
                 : send_to(self, Commanded{requester, admin::Refused{hashed.error().message}});
        });
  }
  const auto known = requesters_.find(requester);
  if (known == requesters_.end()) return;  // it has timed out, so its tenant is no longer known
  const auto files = node_.tenant_rules.newest();
  const auth::DirectoryRef users = files->users->with(node_.records.newest());
  const admin::Accounts accounts{
      *users,      *files->options,     node_.clock.now_ms(), Clock::wall_time(),
      node_.level, known->second.tenant};
  if (auto listed = admin::list_accounts(question, accounts))
    return answer(requester, std::move(*listed));
  records::Changes changes;
  admin::Answer done = admin::edit_accounts(question, accounts, changes);
  if (const auto* role = question.get_if<admin::SetRole>();
      role != nullptr && !role->yes && !changes.empty())
    return set_role_unless_it_closes(requester, *role);
  commit(requester, std::move(changes), std::move(done));
}

void AdminActor::set_role_unless_it_closes(std::uint64_t requester, admin::SetRole role) {
  role.yes = true;
  const auto counted = [this, requester, role](const admin::Answer& found) {
    const auto* barred = found.get_if<admin::Count>();
    if (barred == nullptr || barred->count == 0) return use_records(requester, role);
    answer(requester, admin::Refused{"this closes " + std::to_string(barred->count) +
                                     " clients, whose ids the new rules do not allow\n" +
                                     admin::Refused::kNeedsYes});
  };
  gather(add(counted), admin::CountBarred{{}, {role.name}, {role.rules}});
}

void AdminActor::commit(std::uint64_t requester, records::Changes changes, admin::Answer done) {
  if (changes.empty()) return answer(requester, std::move(done));
  send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
       RecordsWanted{std::move(changes), address(), {requester, std::move(done)}});
}

void AdminActor::begin_status() {
  asking_ = std::exchange(waiting_, {});
  ++round_;
  round_us_ = Clock::monotonic_us();
  status_ = {};
  epochs_.clear();
  // The addresses of the other actors are not safe to read until the stores are open. Until then,
  // answer without asking those actors.
  if (!node_.state().has_stores()) return complete();
  std::vector<caf::actor> whom;
  if (node_.cluster) whom.push_back(node_.cluster);
  for (const StoreKind kind : kStoreKinds) {
    whom.push_back(node_.stores[static_cast<std::size_t>(kind)]);
  }
  awaited_ = whom.size();
  for (const caf::actor& actor : whom) send(actor, StatusWanted{round_});
}

void AdminActor::take_cluster(ClusterInfo& info) {
  if (info.round != round_) return;
  status_.cluster = info.cluster;
  status_.nodes = std::move(info.nodes);
  status_.balancers_off = std::move(info.balancers_off);
  status_.balancer_settings = std::move(info.balancer_settings);
  range_states_ = std::move(info.ranges);
  if (--awaited_ == 0) complete();
}

void AdminActor::complete() {
  status_.self = node_.epoch.node;
  status_.version = kRelease.version;
  status_.level = node_.level;
  status_.supported_level = kRelease.level;
  status_.uptime_s = (Clock::monotonic_us() - started_us_) / kUsPerS;
  status_.reload_error = node_.reloads.outcome().error;
  status_.denied_publishes = node_.denied_publishes;
  status_.denied_subscriptions = node_.denied_subscriptions;
  if (node_.state().has_loops())
    status_.role_warnings =
        auth::role_warnings(*node_.tenant_rules.newest()->users->with(node_.records.newest()));
  const node::ExpiryWarnings expiries = node_.expiry_warnings();
  status_.expired = expiries.expired;
  status_.expiring = expiries.expiring;
  if (status_.nodes.empty()) {
    status_.nodes.push_back({status_.self, node_.options.node.name, {}, true, 0, {}});
    admin::NodeInfo& own = status_.nodes.back();
    const host::DiskHealth health = node_.disk.get();
    own.zone = node_.options.node.zone;
    own.scrubs = !node_.options.node.data_dir.empty();
    own.scrubbed_ms = health.verified_ms;
    own.scrub_percent = health.percent;
    own.damage = health.damage;
  }
  add_epochs(epochs_);
  for (admin::RangeInfo& range : status_.ranges) {
    const cluster::RangeState& state = range_states_[range.id];
    range.stored_bytes = state.weight.size.disk;
    range.operations_per_s = state.weight.operations_per_s;
    range.incoming = state.incoming;
    range.outgoing = state.outgoing;
    range.compared = state.compared;
    range.differs = state.differs;
  }
  admin::drop_lost_leaders(status_);
  admin::sort_rows(status_.ranges, &admin::RangeInfo::store);
  status_.may_fail = static_cast<std::uint64_t>(std::max<std::int64_t>(0, node_.margin));
  admin::add_problems(*node_.problems, status_);
  status_.waits = waits();
  status_.room = list_bottlenecks(node_);
  status_.bridge_troubles = node_.bridges.troubles();
  awaited_ = 0;
  ++round_;  // so that late answers are ignored
  for (const std::uint64_t requester : std::exchange(asking_, {})) answer(requester, status_);
  if (!waiting_.empty()) begin_status();
}

/// Records in status_ when each node began to serve (its liveness epoch). Also adds any voters and
/// learners that are missing from the list of nodes.
void AdminActor::add_epochs(const std::vector<LivenessEpoch>& epochs) {
  auto& nodes = status_.nodes;
  const auto find = [&nodes](NodeId node) -> admin::NodeInfo& {
    admin::NodeInfo fresh;
    fresh.id = node;
    const auto found = std::ranges::find(nodes, node, &admin::NodeInfo::id);
    return found != nodes.end() ? *found : nodes.emplace_back(fresh);
  };
  for (const admin::RangeInfo& range : status_.ranges) {
    for (const NodeId node : range.voters) find(node);
    for (const NodeId node : range.learners) find(node);
  }
  for (const LivenessEpoch& epoch : epochs) {
    EpochNumber& number = find(epoch.node).epoch;
    number = std::max(number, epoch.number);
  }
  if (node_.state().has_loops()) find(status_.self).epoch = node_.epoch.number;
  const records::TableRef notes = node_.records.newest();
  status_.rewrites = records::noted(*notes, records::rewrite_key());
  for (admin::NodeInfo& one : status_.nodes) {
    one.rewritten = records::noted(*notes, records::rewritten_key(one.id));
    one.epoch.value = Clock::wall_time().of(one.epoch.value);
    one.scrubbed_ms = Clock::wall_time().of(one.scrubbed_ms);
  }
  admin::sort_rows(nodes, [](const admin::NodeInfo& node) {
    return std::pair(node.name.empty(), std::pair(node.name, node.id));
  });
}

/// The reasons why this node does not serve clients, worded for operators.
std::vector<std::string> AdminActor::waits() const {
  std::vector<std::string> what;
  if (awaited_ > 0) {
    what.emplace_back("a store does not answer");
  }
  if (!node_.state().has_loops()) {
    const std::string why = node_.waits_for.get();
    what.push_back(why.empty() ? "starting" : why);
  } else if (!node_.has_lease()) {
    what.emplace_back("this node does not reach the leaders of the dist and retain ranges");
  }
  if (node_.state().is_drained()) {
    const std::string why = node_.state().why_drained();
    what.push_back(why +
                   "; connections that are left: " + std::to_string(node_.open_connections()));
  }
  const auto leaderless = std::ranges::count(status_.ranges, NodeId{}, &admin::RangeInfo::leader);
  if (leaderless > 0) {
    what.push_back(
        "ranges without a leader: " + std::to_string(leaderless) +
        (admin::ranges_without_quorum(status_).empty()
             ? " (`ranges` names them)"
             : " (`ranges` names them; if most of their nodes are lost for good, see `recover`)"));
  }
  if (node_.state().cannot_commit) what.emplace_back("the disk refuses writes");
  return what;
}

/// Sends the answer to the requester. An unknown requester is ignored, because late answers may
/// still arrive while this node stops.
void AdminActor::answer(std::uint64_t requester, admin::Answer answer) {
  auto found = requesters_.extract(requester);
  if (found.empty()) return;
  if (const auto& request = found.mapped().audit) {
    audit_outcome(*node_.journal, *request, !answer.is<admin::Refused>());
    if (request->kind == journal::Kind::command) write_journal();
  }
  found.mapped().reply(std::move(answer));
}

/// True if an internal client may connect to the tenant. Otherwise refuses the request.
bool AdminActor::admits_tenant(std::uint64_t requester, const std::string& tenant) {
  const Status known =
      may_be_tenant(tenant) ? check_tenant_may_exist(tenant, node_) : Error{"invalid tenant name"};
  if (!known) answer(requester, admin::Refused{known.error().message});
  return known.ok();
}

/// The connection lingers after a request by HTTP, because a backend soon sends the next one.
void AdminActor::publish(
    std::uint64_t requester, const std::string& tenant, std::span<admin::Message> messages,
    std::function<admin::Answer(const std::vector<client::Publisher::Outcome>&)> answer_of) {
  if (!publishers_) return answer(requester, admin::Refused{"this node is stopping"});
  if (!admits_tenant(requester, tenant)) return;
  std::vector<client::Publisher::Message> outgoing;
  outgoing.reserve(messages.size());
  for (admin::Message& one : messages) outgoing.push_back(std::move(one).outgoing());
  publishers_->publish(node_.acceptor, tenant, std::move(outgoing),
                       requesters_.at(requester).by_http,
                       [this, requester, answer_of = std::move(answer_of)](const auto& outcomes) {
                         enter();
                         answer(requester, answer_of(outcomes));
                       });
}

void AdminActor::run_internal_client(std::uint64_t requester, const std::string& tenant,
                                     client::OperatorTask::Request request) {
  if (!admits_tenant(requester, tenant)) return;
  const auto done = [this, requester](const Result<std::string>& result) {
    enter();
    result ? answer(requester, admin::Done{*result})
           : answer(requester, admin::Refused{result.error().message});
  };
  internal_clients_.push_back(std::make_unique<OperatorClient>(loop().base(), node_.acceptor,
                                                               tenant, std::move(request), done));
}

void AdminActor::console_opened(admin::Answer opened) {
  if (opened.is<admin::ConsoleOpen>()) console_open_ = opened;
  for (const std::uint64_t requester : std::exchange(console_requesters_, {}))
    answer(requester, opened);
}

caf::actor spawn_admin(Loop& control, NodeState& node) {
  if (node.options.node.data_dir.empty()) return spawn_pinned<AdminActor>(control, node, -1);
  const Result<int> fd = admin::Socket::listen_in(node.options.node.data_dir);
  if (!fd) log_warning("`skald ctl` cannot reach this node: {}", fd.error().message);
  return spawn_pinned<AdminActor>(control, node, fd ? *fd : -1);
}

}  // namespace skald::actors
