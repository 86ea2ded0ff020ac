#include "mqtt/operations/admin/dispatcher.h"

#include <algorithm>

#include "config/base/coding.h"
#include "mqtt/operations/admin/cluster_commands.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/admin/operations/edge.h"
#include "mqtt/operations/admin/own_parts.h"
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
  // The node's own commands are steps of an operator's, whose plan has them.
  const bool is_step = origin.way == Origin::own_thread && question &&
                       descriptor_of(*question).planned_by != PlannedBy::nobody;
  if (question && !is_step) request.audit = audit_.request(*question, origin.by, origin.tenant);
  // The journal only counts publishes, so they need no plan unless one is asked for.
  const bool plans = (request.audit && request.audit->kind == journal::Kind::command) ||
                     (question && question->consent.dry_run);
  const bool stays_here = origin.way == Origin::socket && is_edge();
  dispatch(std::move(question), {open(std::move(request)), origin.tenant,
                                 stays_here ? Reach::node : Reach::cluster, plans});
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
  dispatch(std::move(question),
           {.reply = open({reply, node_.monotonic_us(), {}, true}), .reach = Reach::part});
}

/// Also gives the question its defaults.
Status Dispatcher::check(Question& question, const Requester& by) {
  if (is_stopped_ && by.reach != Reach::part) return Error{"this node is stopping"};
  if (by.reach == Reach::node) {
    if (const Status own = check_concerns_edge(question, node_.id()); !own) return own;
  }
  const Handler& handler = descriptor_of(question).handler;
  const bool is_open = node_.state().has_stores();
  const bool is_ready = handler.needs == Handler::service ? node_.state().has_loops() : is_open;
  if (handler.needs != Handler::nothing && !is_ready) {
    return Error{is_open || handler.way == Handler::parts
                     ? "this node does not serve yet; `status` tells why"
                     : "this node has not started yet"};
  }
  if (const Status fits = prepare(question); !fits) return fits;
  if (by.tenant.empty()) return {};
  if (const Status own = check_is_tenants_own(question, node_); !own) return own;
  return set_up_room_.admit(question, node_);
}

void Dispatcher::dispatch(Result<Question> question, const Requester& by) {
  const Status fits = question ? check(*question, by) : question.error();
  if (!fits) return by.reply(Refused{fits.error().message});
  const Descriptor& descriptor = descriptor_of(*question);
  if (by.plans && descriptor.planned_by == PlannedBy::planning) {
    const auto then = [this, command = *question, by](Reply reply) {
      execute(command, by.with(std::move(reply)));
    };
    return make_plan(own_.planning(*question, by, then));
  }
  if (descriptor.effects == nullptr) return execute(std::move(*question), by);
  execute(*question, by.with([&descriptor, command = *question, reply = by.reply](Answer answer) {
    if (answer.type() == descriptor.answer.type())
      answer.effects =
          std::make_shared<std::vector<Difference>>(descriptor.effects(answer, command));
    reply(std::move(answer));
  }));
}

void Dispatcher::execute(Question question, const Requester& by) {
  const auto pass_to = [&](Executor one) { calls_.command(one, std::move(question), by.reply); };
  switch (descriptor_of(question).handler.way) {
    case Handler::admin:
      return own_.run(std::move(question), by);
    case Handler::records:
      return own_.use_records(std::move(question), by);
    case Handler::parts:
      return calls_.gather(question, by.reply, by.reach);
    case Handler::first_loop:
      return pass_to({Executor::loop, 0});
    case Handler::set_up:
      return pass_to(
          {descriptor_of(question).is_command() ? Executor::set_up : Executor::set_up_reader});
    case Handler::cluster:
      if (!node_.has_cluster()) return by.reply(Refused{kNoCluster});
      return pass_to({Executor::cluster});
    case Handler::store: {
      const std::vector<Executor> stores = calls_.executors_of(question);
      if (stores.empty()) return by.reply(Refused{"there is no store of that name"});
      return pass_to(stores.front());
    }
    case Handler::stream:
      return by.reply(Refused{"only the HTTP API follows topics"});
  }
}

void Dispatcher::tick() {
  status_.tick();
  own_.tick();
  calls_.tick();
  const std::uint64_t now_us = node_.monotonic_us();
  forget_requests(now_us - std::min(now_us, kForgetUs));
  write_journal();
}

void Dispatcher::stop() {
  forget_requests(UINT64_MAX);
  host_.journal().end_sums();
  host_.journal().add({journal::Kind::node, "it stops serving"}, node_.wall_ms());
  write_journal();
  is_stopped_ = true;
  own_.stop();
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
  if (is_stopped_ || !node_.state().has_loops()) return;
  if (journal::Batch batch = host_.journal().take(); !batch.empty())
    ready_.journal = std::move(batch);
}

}  // namespace skald::admin
