#include "actors/admin/admin_jobs.h"

#include <caf/actor_cast.hpp>
#include <utility>

#include "actors/loop/envelope.h"
#include "actors/messages/admin.h"
#include "actors/sink/sinks.h"
#include "actors/sql/sql_connection.h"
#include "mqtt/operations/admin/login_trial.h"
#include "mqtt/operations/admin/operations/debugging.h"
#include "mqtt/operations/admin/operations/integrations.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/permissions.h"

namespace skald::actors {

BlockingAsk::Send asking_as(caf::actor_addr admin, admin::Origin origin) {
  return [admin, origin](std::string question, std::function<void(std::string)> answer) {
    send_to(caf::actor_cast<caf::actor>(admin),
            ConsoleAsked{std::move(question), std::move(answer), origin});
  };
}

void AdminJobs::submit(admin::Executor::Kind thread, std::function<void()> task) {
  const auto [at, is_new] = threads_.try_emplace(thread);
  if (is_new) at->second.start();
  at->second.submit(std::move(task));
}

void AdminJobs::run(admin::Executor::Kind kind, admin::OperatorCommand job) {
  const admin::Reply reply = [to = admin_, number = job.requester](admin::Answer answer) {
    send_to(caf::actor_cast<caf::actor>(to), Commanded{number, std::move(answer)});
  };
  if (const auto* offloaded = job.command.get_if<admin::Offloaded>()) {
    return submit(kind, [work = offloaded->work, reply] {
      work();
      reply(admin::Done{});
    });
  }
  if (const auto* test = job.command.get_if<admin::TestLogin>()) {
    return submit(kind, [&node = node_, test = *test, reply] {
      const setup::RulesRef rules = node.tenant_rules.newest();
      const auto users = rules->users->with(node.records.newest());
      reply(admin::try_login(
          test, *users, rules->options->listeners, node.clock.now_ms(),
          [](const auth::Lookup& lookup) { return sql::Connection().read(lookup); }));
    });
  }
  if (const auto* test = job.command.get_if<admin::SinkCommand>()) {
    return submit(kind, [test = *test, rules = node_.tenant_rules.newest(), reply] {
      const Result<std::string> words = test_sink(*rules->options, test);
      words ? reply(admin::Done{*words}) : reply(admin::Refused{words.error().message});
    });
  }
  if (job.command.is<admin::OpenConsole>()) return open_console(reply);
  if (!node_.reloads.ask({std::move(job.command), reply}))
    reply(admin::Refused{"too many reloads are waiting; try again later"});
}

/// The gateway opens on a thread of its own, because that takes tens of milliseconds.
void AdminJobs::open_console(admin::Reply reply) {
  if (console_open_ && !console_->ended()) return reply(*console_open_);
  console_requesters_.push_back(std::move(reply));
  if (console_ && !console_->ended()) return;
  console_open_.reset();
  console_.reset();
  console_ = std::make_unique<ConsoleGateway>(
      node_.options.node.data_dir, node_.ctl,
      asking_as(admin_, {admin::Origin::socket, "skald console on this machine"}),
      [to = admin_](admin::Answer answer) {
        send_to(caf::actor_cast<caf::actor>(to), ConsoleOpened{std::move(answer)});
      });
}

void AdminJobs::console_opened(const admin::Answer& answer) {
  if (answer.is<admin::ConsoleOpen>()) console_open_ = answer;
  for (const admin::Reply& reply : std::exchange(console_requesters_, {})) reply(answer);
}

void AdminJobs::tick() {
  if (!console_ || !console_->ended()) return;
  console_.reset();
  console_open_.reset();
}

}  // namespace skald::actors
