#include "mqtt/broker/queues/sink_calls.h"

#include "mqtt/broker/connections/connection.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/sink_state.h"

namespace skald::broker {
namespace {

/// The sink connects again, and its queue repeats the unacknowledged messages.
void restart_sink(session::Session& session) {
  Connection::of(session).close(codec::ReasonCode::implementation_specific_error,
                                session::End::administrative, "its state is not available");
}

}  // namespace

void SinkCalls::receive(Connection& from, const mqtt::PublicationView& request) {
  session::Session& session = from.session();
  session.acknowledge(codec::ReasonCode::success);
  Consumer* const consumer = consumers_.first_of(session.number);
  if (consumer == nullptr) return restart_sink(session);
  const std::string id = queue::id_of(consumer->subscription().filter);
  if (queue::PutState entry;
      request.topic == queue::kPutStateTopic && queue::decode(request.payload, entry)) {
    consumer->settle_all();
    calls_.call(session.tenant(), id, std::move(entry));
    return;
  }
  queue::ReadState read;
  if (!queue::decode(request.payload, read)) return restart_sink(session);
  calls_.call(
      session.tenant(), id, std::move(read),
      [this, number = session.number](const queue::Answer& answer) { answered(number, answer); });
}

void SinkCalls::answered(std::uint64_t session, const queue::Answer& answer) {
  if (answer.result == queue::Answer::Result::done) {
    unsent_[session] = queue::encoded(answer.state, kNoLevel);
    tick();
  } else if (session::Session* const sink = loop_.dispatch.find(session)) {
    restart_sink(*sink);
  }
}

void SinkCalls::tick() {
  std::erase_if(unsent_, [this](const auto& one) { return send(one.first, one.second); });
}

/// Returns false if the answer has to wait.
bool SinkCalls::send(std::uint64_t number, std::string_view payload) {
  session::Session* const session = loop_.dispatch.find(number);
  if (session == nullptr) return true;
  if (feeds_.owes(number) || !session->takes_retained(codec::QoS::at_most_once, payload.size()))
    return false;
  mqtt::PublicationView answer;
  answer.tenant = session->tenant();
  answer.topic = queue::kReadStateTopic;
  answer.payload = payload;
  forms_.reset(answer, loop_.now_ms);
  const auto outcome = session->deliver(
      forms_, {.granted = codec::QoS::at_most_once, .subscription_ids = {}, .owed = true});
  loop_.dispatch.mark_dirty(*session);
  if (outcome == session::Session::Outcome::dropped) restart_sink(*session);
  return true;
}

}  // namespace skald::broker
