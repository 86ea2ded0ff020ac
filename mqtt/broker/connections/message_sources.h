// The one way out: offers each client's free window and output to the sources that have messages
// for it, and passes the acks back. session::SendScheduler decides whose turn it is.
//
// A part of the loop's broker.
#pragma once

#include <array>

#include "mqtt/broker/connections/message_source.h"
#include "mqtt/broker/loop/loop_state.h"

namespace skald::broker {

class MessageSources final : private session::ClaimAcks {
 public:
  /// One for each session::Source after `own`, in that order. They must outlive this object.
  using All = std::array<MessageSource*, session::kSources - 1>;

  MessageSources(LoopState& loop, const All& all);

  /// Call this when the client has read output or sent acks.
  void send(Connection& client) {
    if (client.sources != 0) take_turns(client);
  }
  // See MessageSource.
  void resume(Connection& client);
  void review(Connection& client);
  void drop(Connection& client);
  void tick();

 private:
  void acknowledged(session::Session& session, const session::Claim& claim,
                    bool negatively) override;
  void take_turns(Connection& client);

  LoopState& loop_;
  const All all_;
};

}  // namespace skald::broker
