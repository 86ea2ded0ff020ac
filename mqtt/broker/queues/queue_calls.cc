#include "mqtt/broker/queues/queue_calls.h"

#include "config/base/assert.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

using queue::Answer;

void QueueCalls::call(std::string_view tenant, std::string_view id, queue::Operation operation,
                      Answered answered) {
  inbox::QueueCall call{{std::string(tenant), queue::inbox_of(id)}, std::move(operation)};
  if (!answered) return inbox_.submit(std::move(call));
  auto decode = [answered = std::move(answered)](const inbox::OperationResult& result) {
    const bool is_fenced = result.result == inbox::Result::fenced;
    Answer answer{.result = is_fenced ? Answer::Result::fenced : Answer::Result::invalid};
    if (result.result == inbox::Result::done) SKALD_ASSERT(queue::decode(result.answer, answer));
    answered(answer);
  };
  inbox_.submit(std::move(call), QueueWait{std::move(decode)});
}

void QueueCalls::call_to_found(const std::string& tenant, const std::string& id,
                               const Founding& make, const Answered& answered, bool is_last) {
  constexpr auto kTotal = config::TenantKey::total_queues;
  const bool is_reserved = loop_.node.usage.reserve(tenant, kTotal);
  std::optional<queue::Operation> operation = make(is_reserved);
  const bool may_repeat = operation && !is_reserved && !is_last;
  const auto finish = [this, tenant, id, make, answered, is_reserved,
                       may_repeat](const Answer& answer) {
    if (is_reserved) loop_.node.usage.release(tenant, kTotal);
    if (!may_repeat || answer.result != Answer::Result::full) return answered(answer);
    call_to_found(tenant, id, make, answered, loop_.node.usage.exhausted(tenant, kTotal));
  };
  operation ? call(tenant, id, std::move(*operation), finish)
            : finish({.result = Answer::Result::full});
}

void QueueCalls::resign(const inbox::Name& session, std::string_view filter,
                        inbox::Incarnation incarnation, Done done) {
  call(session.tenant, queue::id_of(filter),
       queue::Resign{queue::member_of(session.client_id, filter, incarnation)},
       [done = std::move(done)](const Answer& answer) {
         if (answer.result != Answer::Result::fenced) done();
       });
}

void QueueCalls::manage(const std::string& tenant, const std::string& id,
                        queue::Operation operation, Answered answered) {
  const auto routed = [this, tenant, id, answered](const Answer& answer) {
    if (answer.route.incarnation == 0) return answered(answer);
    reroute(tenant, id, answer.route, [answered, answer] { answered(answer); });
  };
  const auto* declare = std::get_if<queue::Declare>(&operation);
  if (declare == nullptr || declare->may_found)
    return call(tenant, id, std::move(operation), routed);
  const auto make = [wanted = *declare](bool may_found) -> std::optional<queue::Operation> {
    return queue::Declare{wanted.settings, may_found, wanted.filter, wanted.expected};
  };
  call_to_found(tenant, id, make, routed);
}

void QueueCalls::change_route(RouteRequest request, Done done) {
  request.tenant = loop_.stats.intern(request.tenant);
  if (done) routes_.emplace(request.token = ++last_token_, std::move(done));
  loop_.request_route(std::move(request));
}

/// Removing the route leaves a tombstone. Every node with a member of the group adds the same
/// route, and a delayed add must not bring it back.
void QueueCalls::change_route(RouteRequest::Kind kind, std::string_view tenant, std::string_view id,
                              queue::Route route, Done done) {
  change_route({.kind = kind,
                .tenant = tenant,
                .filter = std::string(queue::filter_of(id, route.filter)),
                .receiver =
                    dist::QueueReceiver{
                        std::string(id), route.incarnation, route.declared, {}, {}, route.filter},
                .leaves_tombstone = kind == RouteRequest::Kind::remove},
               std::move(done));
}

/// The route of the previous filter goes last, so that no publish misses both.
void QueueCalls::reroute(std::string_view tenant, const std::string& id, const queue::Route& route,
                         Done done) {
  using Kind = RouteRequest::Kind;
  if (!route.previous.empty()) {
    done = [this, tenant = std::string(tenant), id, route, done] {
      change_route(Kind::remove, tenant, id,
                   {.incarnation = route.incarnation, .filter = route.previous}, done);
    };
  }
  change_route(Kind::add, tenant, id, route);
  change_route(
      {.kind = route.declared ? Kind::add : Kind::remove,
       .tenant = tenant,
       .filter = queue::alias_of(topic::parse_filter(id).group),
       .receiver =
           dist::QueueReceiver{id, route.incarnation, true, route.dead_letters, {}, route.filter},
       .leaves_tombstone = !route.declared},
      std::move(done));
}

void QueueCalls::on_answers(const RouteAnswers& answers) {
  for (const RouteAnswer& answer : answers.answers) {
    if (const auto waiting = routes_.extract(answer.token)) waiting.mapped()();
  }
}

}  // namespace skald::broker
