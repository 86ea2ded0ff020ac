#include "mqtt/broker/direct/direct_messages.h"

#include <algorithm>

#include "config/base/coding.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/session/correlations.h"

namespace skald::broker {

namespace {

using Fate = inbox::Receipt::Outcome;
using codec::Property;
using session::find_property;

}  // namespace

std::string request_properties(std::string_view response_topic, std::string_view id) {
  std::string properties;
  for (const auto& [property, value] :
       {std::pair(Property::response_topic, response_topic), {Property::correlation_data, id}}) {
    put_u8(properties, static_cast<std::uint8_t>(property));
    put_be16(properties, static_cast<std::uint16_t>(value.size()));
    properties.append(value);
  }
  return properties;
}

DirectMessages::Client& DirectMessages::enter(Connection& client) {
  begin_to_serve(client);
  return clients_.try_emplace(client.session_id, Client{&client}).first->second;
}

void DirectMessages::report(const Connection& client, std::uint64_t number,
                            std::optional<Fate> outcome,
                            std::optional<inbox::Receipt::Answer> answer) {
  inbox_.submit(inbox::ReportDirect{{client.identity()->tenant, client.session().client_id()},
                                    number,
                                    outcome,
                                    std::move(answer)});
}

// -- transient sessions

void DirectMessages::deliver(Connection& connection, const mqtt::PublicationRef& message) {
  if (!inbox::is_direct(message->info())) return;
  Client& client = enter(connection);
  tenant::Pool::Holder& memory = memory_.of(message->tenant());
  if (client.unsent.size() + client.unacknowledged.size() >= kOpenMax || memory.room() == 0)
    return report(connection, message->info().sequence, Fate::no_room);
  memory.add(message->size_bytes());
  client.unsent.push_back(message);
  send(connection);
}

void DirectMessages::pop_unsent(Client& client) {
  memory_.of(client.unsent.front()->tenant()).remove(client.unsent.front()->size_bytes());
  client.unsent.pop_front();
}

/// Returns nullopt if the message has to wait.
std::optional<Fate> DirectMessages::send_one(Connection& client,
                                             const mqtt::PublicationRef& message) {
  using Offer = session::Session::Offer;
  session::Session& session = client.session();
  inbox::DirectMatch match{*message};
  if (const auto* all = session.subscriptions()) {
    for (const auto& [filter, one] : *all) match.add(filter, one.options, one.id);
  }
  match.qos = session.allowed_qos(message->topic(), match.qos);
  if (match.qos == codec::QoS::at_most_once) return Fate::no_subscription;
  mqtt::PublicationView view = mqtt::PublicationView::of(message);
  const Offer judged = session.judge_read(view, 0, loop_.now_ms);
  if (judged == Offer::expired) return Fate::expired;
  if (judged == Offer::unwanted) return Fate::not_authorized;
  // Without its lease, this node may have missed a change of rights, or a takeover.
  if (judged == Offer::later || !loop_.node.shared.leases().may_act()) return std::nullopt;
  forms_.reset(view, loop_.now_ms);
  const Offer offer =
      session.send_claim(forms_, {.granted = match.qos, .subscription_ids = match.subscription_ids},
                         {session::Source::direct, 0, view.info.sequence});
  if (offer == Offer::later) return std::nullopt;
  return offer == Offer::taken ? Fate::in_flight : Fate::too_large;
}

void DirectMessages::send(Connection& connection) {
  Client& client = clients_.at(connection.session_id);
  while (!client.unsent.empty()) {
    const mqtt::PublicationRef message = client.unsent.front();
    const std::optional<Fate> outcome = send_one(connection, message);
    if (!outcome) return;
    pop_unsent(client);
    if (outcome != Fate::in_flight) {
      report(connection, message->info().sequence, outcome);
      continue;
    }
    client.unacknowledged.insert(message->info().sequence);
    await_answer(connection, *message);
    loop_.dispatch.mark_dirty(connection.session());
  }
}

void DirectMessages::acknowledged(Connection& client, const session::Claim& claim,
                                  bool negatively) {
  if (clients_.at(client.session_id).unacknowledged.erase(claim.number) > 0)
    report(client, claim.number, negatively ? Fate::rejected : Fate::acknowledged);
}

void DirectMessages::drop(Connection& connection) {
  cease_to_serve(connection);
  Client client = std::move(clients_.extract(connection.session_id).mapped());
  for (const std::uint64_t number : client.unacknowledged)
    report(connection, number, Fate::in_doubt);
  for (; !client.unsent.empty(); pop_unsent(client))
    report(connection, client.unsent.front()->info().sequence, Fate::session_ended);
}

// -- answers

void DirectMessages::await_answer(Connection& connection, const mqtt::Publication& message) {
  const auto topic = find_property(message.properties(), Property::response_topic);
  if (!topic) return;
  std::deque<Awaited>& awaited = enter(connection).awaited;
  if (awaited.size() == kOpenMax) awaited.pop_front();
  std::string answer_topic = std::string(connection.session().mount_point()).append(*topic);
  awaited.push_back({message.info().sequence, std::move(answer_topic), loop_.now_ms + kAnswerMs,
                     message.info().expiry_ms});
}

void DirectMessages::published(Connection& connection, const mqtt::PublicationView& publish) {
  std::deque<Awaited>& awaited = clients_.at(connection.session_id).awaited;
  const auto id = find_property(publish.properties, Property::correlation_data);
  const std::uint64_t number = id ? inbox::receipt_number(*id) : 0;
  const auto found = std::ranges::find_if(awaited, [&](const Awaited& one) {
    return one.topic == publish.topic &&
           (id ? one.number == number : one.expiry_ms == 0 || loop_.now_ms < one.expiry_ms);
  });
  if (found == awaited.end()) return;
  std::string_view kept = publish.payload.substr(0, inbox::Receipt::kMaxAnswerBytes);
  if (!loop_.accounts.reserve(publish.tenant, tenant::kResidentByte * kept.size(),
                              tenant::Place::inboxes))
    kept = {};
  report(connection, found->number, {},
         inbox::Receipt::Answer{std::string(kept), publish.payload.size()});
  awaited.erase(found);
}

void DirectMessages::tick() {
  for (auto next = clients_.begin(); next != clients_.end();) {
    Client& client = next++->second;
    send(*client.connection);
    while (!client.awaited.empty() && client.awaited.front().until_ms <= loop_.now_ms)
      client.awaited.pop_front();
    if (client.unsent.empty() && client.unacknowledged.empty() && client.awaited.empty())
      drop(*client.connection);
  }
}

}  // namespace skald::broker
