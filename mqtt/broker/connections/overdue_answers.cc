#include "mqtt/broker/connections/overdue_answers.h"

#include <algorithm>

#include "mqtt/broker/connections/connection.h"

namespace skald::broker {

void OverdueAnswers::tick() {
  ++ticks_;
  sweep_.tick(connections_, [this](Connection& client) { look_at(client); });
}

void OverdueAnswers::look_at(Connection& client) {
  if (client.session().state() != session::Session::State::connected) return;
  Connection::Owed& owed = client.owed;
  const auto other = owed.asked == owed.answered ? std::nullopt : std::optional(owed.answered);
  const std::uint32_t ticks =
      std::max(owed.publishes.look(client.session().first_deferred(), ticks_),
               owed.others.look(other, ticks_));
  const std::uint64_t timeout_ms =
      std::max<std::uint64_t>(kTimeoutMs, 2ULL * loop_.node.options.mqtt.slow_receiver_timeout_ms);
  if (ticks * TimingWheel::kTickMs < timeout_ms) return;
  client.close(codec::ReasonCode::server_busy, session::End::server_busy,
               "an ack is overdue: a range has no quorum, or its disk does not respond");
}

}  // namespace skald::broker
