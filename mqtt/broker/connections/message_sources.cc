#include "mqtt/broker/connections/message_sources.h"

#include "config/base/assert.h"

namespace skald::broker {

MessageSources::MessageSources(LoopState& loop, const All& all) : loop_(loop), all_(all) {
  for (std::size_t i = 0; i < all_.size(); ++i)
    SKALD_ASSERT(all_[i] != nullptr && all_[i]->kind() == static_cast<session::Source>(i + 1));
  loop_.workspace.claim_acks = this;
}

/// Each source gets one offer. A source that was refused a slot gets another if those before it
/// have left one. This ends, because such a source either takes the slot or stops waiting.
void MessageSources::take_turns(Connection& client) {
  session::Session& session = client.session();
  for (unsigned due = client.sources; due != 0;) {
    for (MessageSource* source : all_) {
      if ((due & client.sources & bit_of(source->kind())) == 0) continue;
      session.end_wait(source->kind());
      source->send(client);
    }
    if (session.drained(loop_.now_ms)) loop_.dispatch.mark_dirty(session);
    due = 0;
    for (const MessageSource* source : all_) {
      if (source->serves(client) && session.is_due(source->kind())) due |= bit_of(source->kind());
    }
  }
}

void MessageSources::acknowledged(session::Session& session, const session::Claim& claim,
                                  bool negatively) {
  MessageSource& source = *all_[static_cast<std::size_t>(claim.source) - 1];
  Connection& client = Connection::of(session);
  if (source.serves(client)) source.acknowledged(client, claim, negatively);
}

void MessageSources::resume(Connection& client) {
  for (MessageSource* source : all_) source->resume(client);
}

void MessageSources::review(Connection& client) {
  for (MessageSource* source : all_) {
    if (source->serves(client)) source->review(client);
  }
}

void MessageSources::drop(Connection& client) {
  for (MessageSource* source : all_) {
    if (source->serves(client)) source->drop(client);
  }
  client.sources = 0;
}

void MessageSources::tick() {
  for (MessageSource* source : all_) source->tick();
}

}  // namespace skald::broker
