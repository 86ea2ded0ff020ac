#include "mqtt/broker/connections/evacuation.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "mqtt/broker/connections/connection.h"

namespace skald::broker {

using codec::ReasonCode;
using session::End;
using session::Session;

/// At a stop, subscribers stay at most this long for the wills of the other clients.
constexpr mqtt::TimeMs kStayForWillsMs = 2000;

void Evacuation::tick(bool awaits_wills) {
  if (stopped_ms_) return end_subscribers(awaits_wills);
  send_away(drain_.due(loop_.now_ms), drain_.why());
  if (lease_.sends_clients_away())
    send_away(SIZE_MAX, "this node reaches no majority of its cluster");
}

static bool may_be_sent_away(const Connection& client) {
  const bool is_connected = client.session().state() == Session::State::connected;
  return is_connected && !client.peer().own && !client.has_left();
}

/// The disconnected clients can resume their persistent sessions on other nodes. Their wills are
/// handled just as in a shutdown of the node.
void Evacuation::send_away(std::size_t count, const char* why) {
  const ReasonCode reason = lease_.sends_clients_away() ? ReasonCode::server_shutting_down
                                                        : ReasonCode::use_another_server;
  for (std::size_t left = connections_.size(); left > 0 && count > 0;) {
    Connection& client = connections_.at(--left);
    if (!may_be_sent_away(client)) continue;
    client.close(reason, End::shutting_down, why);
    --count;
  }
}

MovedClients Evacuation::move_clients(std::size_t count, std::string_view server) {
  std::vector<std::pair<std::uint64_t, Connection*>> by_age;
  for (Connection* client : connections_.all()) {
    if (may_be_sent_away(*client)) by_age.emplace_back(client->session_id, client);
  }
  count = std::min(count, by_age.size());
  std::ranges::partial_sort(by_age, by_age.begin() + static_cast<std::ptrdiff_t>(count));
  for (std::size_t i = 0; i < count; ++i) {
    by_age[i].second->close(ReasonCode::use_another_server, End::shutting_down,
                            "an operator rebalances the cluster", server);
  }
  return {count, by_age.size() - count};
}

static bool has_subscriptions(const Connection& client) {
  return client.session().subscriptions() != nullptr ||
         (client.persistent && !client.persistent->subscriptions.empty());
}

/// Subscribers go last, so that they get the wills that the stop publishes, as on Mosquitto.
void Evacuation::stop() {
  loop_.accounts.stop();
  stopped_ms_ = loop_.now_ms;
  bool has_wills = false;
  for (Connection* client : connections_.all()) {
    const bool has_will = client->will && !client->may_cancel_will();
    has_wills |= has_will;
    if (client->has_left()) {  // the client has left by itself, so its will is due
      client->lost();
    } else if (has_will || !may_be_sent_away(*client) || !has_subscriptions(*client)) {
      client->close(ReasonCode::server_shutting_down, End::shutting_down);
    }
  }
  end_subscribers(has_wills);
}

void Evacuation::end_subscribers(bool awaits_wills) {
  const bool passes = !awaits_wills && !std::exchange(is_past_wills_, true);
  const bool may_stay = loop_.now_ms < *stopped_ms_ + kStayForWillsMs;
  if (loop_.node.shared.add_loops_past_wills(passes ? 1 : 0) < loop_.node.loops && may_stay) return;
  for (Connection* client : connections_.all()) {
    if (client->session().state() != Session::State::connected) continue;
    // Wills may wait for its send window, and would end with the connection.
    if (may_stay && client->session().queued() > 0 && !client->has_left()) continue;
    client->has_left() ? client->lost()
                       : client->close(ReasonCode::server_shutting_down, End::shutting_down);
  }
}

}  // namespace skald::broker
