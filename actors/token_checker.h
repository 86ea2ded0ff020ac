// Checks JSON Web Tokens, and fetches their issuer's keys when mqtt/auth/jwks_cache.h asks for
// them.
//
// It has its own thread, because checking a token takes up to half a millisecond and must not wait
// behind password checks. The authenticator starts it, and limits the number of pending checks.
#pragma once

#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <memory>

#include "actors/http/client.h"
#include "actors/messages.h"
#include "actors/node_state.h"
#include "mqtt/auth/jwks_cache.h"

namespace skald::actors {

inline const auth::LoginAnswer kTokensBusy{auth::ServiceResult::failed, "too many tokens to check"};

/// Handles TokenCheck, KeysFetched, NewRules and Tick. Sends the result of each check to the
/// requesting loop as a Vouched message.
struct TokenCheckerState {
  static inline const char* name = "token checker";

  auth::JwksCache keys;
  bool ticks = false;
  bool failing = false;  // so that a failure is logged only once
  http::Counters counters;
  /// Separate from the authenticator's HTTP client, whose `auth.http_headers` may hold credentials
  /// that must not reach the token issuer.
  std::unique_ptr<http::Client> http;
};
using TokenCheckerActor = caf::stateful_actor<TokenCheckerState>;
caf::behavior token_checker(TokenCheckerActor* self, NodeState* node);

}  // namespace skald::actors
