// The actor that checks JSON Web Tokens. It also fetches the issuer's keys whenever the key cache
// (mqtt/access/auth/jwks_cache.h) needs them.
//
// It has its own thread, because checking a token takes up to half a millisecond and must not wait
// behind password checks. The authenticator starts it.
#pragma once

#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <memory>

#include "actors/http/client.h"
#include "actors/messages/logins.h"
#include "actors/state/node_state.h"
#include "mqtt/access/auth/jwks_cache.h"
#include "mqtt/access/tenant/fair_queue.h"

namespace skald::actors {

/// The state of the token checker actor. The actor handles TokenPassed, KeysFetched, NewRules and
/// Tick.
struct TokenCheckerState {
  static inline const char* name = "token checker";

  /// While this has entries, a message in the mailbox triggers the next check.
  tenant::FairQueue<std::pair<TokenCheck, caf::actor_addr>> waiting;
  auth::JwksCache keys;
  bool ticks = false;
  // True if the last attempt to fetch the keys failed. Used to log a run of failures only once.
  bool failing = false;
  http::Counters counters;
  /// The HTTP client that fetches the keys. The authenticator's client is not used for this,
  /// because its `auth.http_headers` may hold credentials that must not reach the token issuer.
  std::unique_ptr<http::Client> http;
};
using TokenCheckerActor = caf::stateful_actor<TokenCheckerState>;
caf::behavior token_checker(TokenCheckerActor* self, NodeState* node);

}  // namespace skald::actors
