// The connections' part in direct messages (mqtt/state/inbox/receipt.h): it sends those of
// transient sessions and reports their outcomes, and it catches the answers of all clients.
//
// A part of the loop's broker. An answer is a publish on the message's Response Topic, on the
// connection that was sent the message. So no other client can forge it, and
// session::Correlations tells it from the answers to other publishers.
//
// Bounds: a connection has at most kOpenMax unfinished messages; further ones get no_room. They
// count in LoopState::transit_memory until they are sent. It awaits as many answers; then it
// forgets the oldest.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>

#include "mqtt/broker/connections/message_source.h"
#include "mqtt/broker/loop/inbox_calls.h"

namespace skald::broker {

class DirectMessages final : public MessageSource {
 public:
  static constexpr std::size_t kOpenMax = 256;
  /// Without Correlation Data, a later publish could not be told from a late answer.
  static constexpr mqtt::TimeMs kAnswerMs = 60'000;

  DirectMessages(LoopState& loop, InboxCalls& inbox)
      : MessageSource(session::Source::direct), loop_(loop), inbox_(inbox) {}

  /// Takes a message for a transient session. It ignores any but a direct one.
  void deliver(Connection& client, const mqtt::PublicationRef& message);
  /// Call this for each message that a persistent session has been sent.
  void sent(Connection& client, const mqtt::Publication& message) {
    if (inbox::is_direct(message.info())) [[unlikely]]
      await_answer(client, message);
  }

  /// Call this for each publish of a client that it serves(), unless that is refused at once, or
  /// may answer another message.
  void published(Connection& client, const mqtt::PublicationView& publish);

  void send(Connection& client) override;
  void acknowledged(Connection& client, const session::Claim& claim, bool negatively) override;
  void drop(Connection& client) override;

  void tick() override;

 private:
  struct Awaited {
    std::uint64_t number = 0;
    std::string topic;
    mqtt::TimeMs until_ms = 0;
    mqtt::TimeMs expiry_ms = 0;  // of the message; from then on, an answer must name it
  };
  struct Client {
    Connection* connection = nullptr;
    std::deque<mqtt::PublicationRef> unsent{};
    std::set<std::uint64_t> unacknowledged{};
    std::deque<Awaited> awaited{};
  };

  Client& enter(Connection& client);
  void await_answer(Connection& client, const mqtt::Publication& message);
  std::optional<inbox::Receipt::Outcome> send_one(Connection& client,
                                                  const mqtt::PublicationRef& message);
  void pop_unsent(Client& client);
  void report(const Connection& client, std::uint64_t number,
              std::optional<inbox::Receipt::Outcome> outcome,
              std::optional<inbox::Receipt::Answer> answer = {});

  LoopState& loop_;
  InboxCalls& inbox_;
  tenant::Pool memory_{loop_.transit_memory};
  std::map<std::uint64_t, Client> clients_;  // by session
  session::WireForms forms_;
};

/// The properties of a direct message that asks for an answer. Its Correlation Data is `id`.
std::string request_properties(std::string_view response_topic, std::string_view id);

}  // namespace skald::broker
