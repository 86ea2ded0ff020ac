// The interface of each part that has messages for clients besides their sessions' own: direct
// messages, groups, streams and retained messages. MessageSources calls it.
#pragma once

#include "mqtt/broker/connections/connection.h"

namespace skald::broker {

class MessageSource {
 public:
  session::Source kind() const { return kind_; }
  bool serves(const Connection& client) const { return (client.sources & bit_of(kind_)) != 0; }

  /// Goes on with the subscriptions of a persistent session that has reconnected.
  virtual void resume(Connection&) {}
  virtual void tick() = 0;

  // The others are called only for a client that it serves().

  /// Sends as many messages as the session allows (Session::request_turn()).
  virtual void send(Connection& client) = 0;
  /// See session::ClaimAcks.
  virtual void acknowledged(Connection&, const session::Claim&, bool /*negatively*/) {}
  /// The client's rights may have changed.
  virtual void review(Connection&) {}
  /// The connection has ended. Its session is not detached yet.
  virtual void drop(Connection& client) = 0;

 protected:
  explicit MessageSource(session::Source kind) : kind_(kind) {}
  ~MessageSource() = default;

  void begin_to_serve(Connection& client) const {
    client.sources = static_cast<std::uint8_t>(client.sources | bit_of(kind_));
  }
  void cease_to_serve(Connection& client) const {
    client.sources = static_cast<std::uint8_t>(client.sources & ~bit_of(kind_));
    client.session().end_wait(kind_);
  }

 private:
  const session::Source kind_;
};

}  // namespace skald::broker
