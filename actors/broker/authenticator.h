// Verifies passwords as scheduled by mqtt/access/auth/login_scheduler.h. Also dispatches token
// checks, requests to HTTP services, and lookups in the database.
//
// The authenticator runs on CAF's worker threads and does no slow work itself. Each hasher has its
// own thread, because verifying a password takes tens of milliseconds and would delay other actors
// on a worker. The token checker (token_checker.h) has its own thread, too, and so has each
// connection to the database. Loops never block on a check. They get the result in a
// CredentialVerdict, LoginVerdict or RightsResponse message.
#pragma once

#include <caf/actor.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/stateful_actor.hpp>
#include <memory>
#include <vector>

#include "actors/http/client.h"
#include "actors/loop/actor_stats.h"
#include "actors/state/auth_counters.h"
#include "actors/state/node_state.h"
#include "mqtt/access/auth/database_watch.h"
#include "mqtt/access/auth/login_scheduler.h"

namespace skald::actors {

/// The state of the authenticator actor, which handles the messages Credentials, TokenCheck,
/// ServiceQuestion, ClientLeft, HashDone, LoginResponse, LookupDone, WatchDatabase and NewRules.
struct AuthenticatorState {
  static inline const char* name = "authenticator";

  explicit AuthenticatorState(caf::event_based_actor*) {}

  std::unique_ptr<auth::LoginScheduler> scheduler;
  std::vector<caf::actor> idle;
  config::DatabaseRef database;
  std::vector<caf::actor> idle_readers;
  bool has_readers = false;
  auth::DatabaseWatch database_watch;
  caf::actor token_checker;
  config::AuthOptions options;
  std::string secret;
  std::unique_ptr<http::Client> http;  // made when it is first needed
};
using AuthenticatorActor = WithStats<caf::stateful_actor<AuthenticatorState>>;
caf::behavior authenticator(AuthenticatorActor* self, NodeState* node);

/// The actor that verifies the password in a Credentials message, and answers with HashDone. Keep
/// at least one parameter after `self`: without one, CAF 0.17 dereferences a null pointer when it
/// starts the actor, and UBSan reports that.
caf::behavior hasher(caf::event_based_actor* self, AuthCounters* counters);

}  // namespace skald::actors
