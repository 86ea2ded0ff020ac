#include "mqtt/operations/admin/dispatcher.h"

#include <algorithm>

#include "config/base/coding.h"
#include "mqtt/operations/admin/cluster_commands.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/edge.h"
#include "mqtt/operations/admin/own_operations.h"
#include "mqtt/operations/admin/own_parts.h"
#include "mqtt/operations/admin/plans/plans.h"
#include "mqtt/operations/admin/set_up_commands.h"

namespace skald::admin {

Dispatcher::Dispatcher(const Node& node, Host& host)
    : node_(node), host_(host), calls_(node, ready_, [this](const Question& question, Reach reach) {
        return own_part(question, reach, node_, host_);
      }) {
  host_.journal().written(false);  // the loops of an earlier epoch answer no more
}

/// Returns the function that ends the request.
Reply Dispatcher::open(Request request) {
  requests_[++last_request_] = std::move(request);
  return [this, number = last_request_](Answer answer) {
    const auto found = requests_.extract(number);
    if (found.empty()) return;
    if (const auto& audit = found.mapped().audit) {
      audit_.outcome(*audit, answer);
      if (audit->kind == journal::Kind::command) write_journal();
    }
    found.mapped().reply(std::move(answer));
  };
}

void Dispatcher::ask(Result<Question> question, const Origin& origin, Reply reply) {
  Request request{std::move(reply), node_.monotonic_us()};
  if (question) request.audit = audit_.request(*question, origin.by, origin.tenant);
  // The journal only counts publishes, so they need no plan unless one is asked for.
  const bool plans = (request.audit && request.audit->kind == journal::Kind::command) ||
                     (question && question->consent.dry_run);
  const bool stays_here = origin.way == Origin::socket && is_edge();
  const Reply answered = open(std::move(request));
  if (!question) return answered(Refused{question.error().message});
  running_.push_back(serve({node_, shared_, std::move(*question), origin.tenant,
                            stays_here ? Reach::node : Reach::cluster},
                           plans, answered));
}

bool Dispatcher::admits(const OpenClient& client) const {
  return node_.state().has_loops() && !is_edge() && may_be_tenant(client.tenant) &&
         client.subscription_id <= codec::kMaxVarint;
}

void Dispatcher::on_frame(NodeId from, std::string_view frame) {
  Reader in(frame);
  const auto kind = static_cast<FrameKind>(in.u8());
  const std::uint64_t number = in.varint();
  if (!in.ok()) return;
  if (kind == FrameKind::question) hear_question(from, number, in.rest());
  if (kind == FrameKind::answer) calls_.on_answer(from, number, in.rest());
}

void Dispatcher::hear_question(NodeId from, std::uint64_t number, std::string_view bytes) {
  const auto of_peers =
      std::ranges::count_if(requests_, [](const auto& one) { return one.second.is_of_peer; });
  if (static_cast<std::size_t>(of_peers) >= kFromPeersMax) return;
  Result<Question> question = decode_question(bytes);
  if (question && descriptor_of(*question).handler.nodes == Handler::asked)
    question = Error{"other nodes may not ask this"};
  if (question && is_dry_run(*question)) question = Error{"the asked node makes the plan"};
  const auto reply = [this, from, number](Answer part) {
    ready_.frames.push_back({from, frame_of(FrameKind::answer, number, encode(std::move(part)))});
  };
  if (!question) return reply(Refused{question.error().message});
  running_.push_back(serve({node_, shared_, std::move(*question), {}, Reach::part}, false,
                           open({reply, node_.monotonic_us(), {}, true})));
}

/// Also gives the question its defaults.
Status Dispatcher::check(Context& context) {
  Question& question = context.command;
  if (shared_.is_stopped && context.reach != Reach::part) return Error{"this node is stopping"};
  if (context.reach == Reach::node) {
    SKALD_RETURN_IF_ERROR(check_concerns_edge(question, node_.id()));
  }
  const Handler& handler = descriptor_of(question).handler;
  const bool is_open = node_.state().has_stores();
  const bool is_ready = handler.needs == Handler::service ? node_.state().has_loops() : is_open;
  if (handler.needs != Handler::nothing && !is_ready) {
    return Error{is_open || handler.way == Handler::parts
                     ? "this node does not serve yet; `status` tells why"
                     : "this node has not started yet"};
  }
  SKALD_RETURN_IF_ERROR(prepare(question));
  if (context.tenant.empty()) return {};
  SKALD_RETURN_IF_ERROR(check_is_tenants_own(question, node_));
  return set_up_room_.admit(question, node_);
}

Async<> Dispatcher::serve(Context context, bool plans, Reply reply) {
  Result<Answer> outcome = co_await attempt(answer(context, plans));
  Answer whole = outcome ? std::move(*outcome) : Refused{outcome.error().message};
  if (context.effects)
    whole.effects = std::make_shared<std::vector<Difference>>(std::move(*context.effects));
  reply(std::move(whole));
  co_return {};
}

Async<Answer> Dispatcher::answer(Context& context, bool plans) {
  co_await check(context);
  context.members = host_.members();
  const Descriptor& descriptor = descriptor_of(context.command);
  if (plans && descriptor.planned_by == PlannedBy::planning) {
    Differences plan = co_await make_plan(context);
    co_return co_await context.carry_out(std::move(plan), [&] { return execute(context); });
  }
  Answer done = co_await execute(context);
  if (descriptor.effects != nullptr && done.type() == descriptor.answer.type())
    context.effects = descriptor.effects(done, context.command);
  co_return done;
}

Async<Answer> execute(Context& context) {
  Calls& calls = context.shared.calls;
  const Question& question = context.command;
  switch (descriptor_of(question).handler.way) {
    case Handler::admin:
      co_return co_await run_own(context);
    case Handler::records:
      co_return co_await use_records(context);
    case Handler::set_up:
      co_return co_await run_set_up(context);
    case Handler::parts:
      co_return co_await answer_from([&](Reply reply) {
        calls.gather(question, std::move(reply), context.reach, context.members);
      });
    case Handler::first_loop:
      co_return co_await context.call(kFirstLoop, question);
    case Handler::cluster:
      if (!context.node.has_cluster()) co_return Error{kNoCluster};
      co_return co_await context.call({Executor::cluster}, question);
    case Handler::store: {
      const std::vector<Executor> stores = calls.executors_of(question);
      if (stores.empty()) co_return Error{"there is no store of that name"};
      co_return co_await context.call(stores.front(), question);
    }
    case Handler::stream:
      break;
  }
  co_return Error{"only the HTTP API follows topics"};
}

void Dispatcher::tick() {
  status_.tick();
  std::erase_if(shared_.clients, [](const auto& one) { return !one->tick(); });
  const std::uint64_t now_us = node_.monotonic_us();
  forget_requests(now_us - std::min(now_us, kForgetUs));
  calls_.tick();
  write_journal();
}

void Dispatcher::stop() {
  forget_requests(UINT64_MAX);
  host_.journal().end_sums();
  host_.journal().add({journal::Kind::node, "it stops serving"}, node_.wall_ms());
  write_journal();
  shared_.is_stopped = true;
  shared_.clients.clear();
}

Ready Dispatcher::take_ready() {
  running_.remove_if([](const Async<>& one) { return one.has_ended(); });
  return std::exchange(ready_, {});
}

void Dispatcher::forget_requests(std::uint64_t before_us) {
  std::erase_if(requests_, [&](const auto& one) {
    if (one.second.since_us >= before_us) return false;
    if (one.second.audit) audit_.outcome(*one.second.audit, Refused{});
    return true;
  });
}

void Dispatcher::on_journal_written(bool is_stored) {
  host_.journal().written(is_stored);
  if (is_stored) write_journal();
}

void Dispatcher::write_journal() {
  if (shared_.is_stopped || !node_.state().has_loops()) return;
  if (journal::Batch batch = host_.journal().take(); !batch.empty())
    ready_.journal = std::move(batch);
}

}  // namespace skald::admin
