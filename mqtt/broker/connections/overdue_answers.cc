#include "mqtt/broker/connections/overdue_answers.h"

#include <algorithm>

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/overdue.h"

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
      std::max<std::uint64_t>(kTimeoutMs, 2ULL * loop_.node.options.mqtt.receiver_timeout_ms());
  const std::uint64_t waited_ms = ticks * TimingWheel::kTickMs;
  if (waited_ms < timeout_ms || !is_overdue(loop_, loop_.now_ms + timeout_ms - waited_ms)) return;
  client.close(codec::ReasonCode::server_busy, session::End::server_busy,
               "an ack is overdue: a range has no quorum, or its disk or a link is too slow");
}

}  // namespace skald::broker
