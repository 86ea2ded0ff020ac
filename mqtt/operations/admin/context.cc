#include "mqtt/operations/admin/context.h"

#include "mqtt/access/records/state.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/set_up.h"
#include "mqtt/operations/admin/operations/users.h"

namespace skald::admin {

Async<Answer> answer_from(absl::FunctionRef<void(Reply)> begin) {
  struct {
    bool await_ready() const { return answer.has_value(); }
    void await_suspend(std::coroutine_handle<> caller) { waiter = caller; }
    void await_resume() const {}

    std::optional<Answer> answer;
    std::coroutine_handle<> waiter = std::noop_coroutine();
  } awaited;
  begin([&awaited](Answer answer) {
    awaited.answer = std::move(answer);
    awaited.waiter.resume();
  });
  co_await awaited;
  if (const auto* refused = awaited.answer->get_if<Refused>()) co_return Error{refused->reason};
  co_return std::move(*awaited.answer);
}

Async<Answer> Context::run(Question step) const {
  Context inner{node, shared, std::move(step), {}, reach};
  co_await prepare(inner.command);
  co_return co_await execute(inner);
}

Async<Answer> Context::call(Executor whom, Question wanted) const {
  return answer_from(
      [&](Reply reply) { shared.calls.command(whom, std::move(wanted), std::move(reply)); });
}

Async<Answer> Context::check_by(Executor whom, Question wanted) const {
  wanted.consent.dry_run = true;
  return call(whom, std::move(wanted));
}

Async<> Context::commit(records::Changes changes) const {
  co_await answer_from(
      [&](Reply reply) { shared.calls.commit(std::move(changes), std::move(reply)); });
  co_return {};
}

Async<bool> Context::await_nodes() const {
  const CountBehind question{records::revision_of(*node.records())};
  co_return co_await until([&]() -> Async<bool> {
    const Result<Count> behind = co_await attempt(ask(question));
    co_return behind && behind->count == 0;
  });
}

Async<> Context::offload(Executor::Kind to, absl::FunctionRef<Status()> work) const {
  Status outcome;
  co_await call({to}, Offloaded{[&] { outcome = work(); }});
  co_return co_await outcome;
}

Async<> Context::compute(absl::FunctionRef<Status()> work) const {
  if (thread) co_return co_await offload(*thread, work);
  co_return co_await work();
}

Async<Answer> Context::carry_out(Differences plan, absl::FunctionRef<Async<Answer>()> execute) {
  if (!tenant.empty()) hide_nodes(plan);
  if (auto instead = answer_instead(plan, command.consent)) co_return std::move(*instead);
  Answer answer = co_await execute();
  if (auto* done = answer.get_if<Done>()) done->text += gaps_in(plan);
  if (auto* saved = answer.get_if<Saved>()) saved->text += gaps_in(plan);
  if (!answer.is<Refused>()) effects = std::move(plan.differences);
  co_return answer;
}

}  // namespace skald::admin
