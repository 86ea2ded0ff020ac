#include "actors/broker/token_checker.h"

#include <chrono>
#include <utility>

#include "actors/loop/envelope.h"
#include "actors/messages/lifecycle.h"
#include "actors/messages/rules.h"
#include "actors/process/log.h"

namespace skald::actors {

namespace {

/// Token checker -> itself: check the next waiting token.
struct CheckNextToken {};

const auth::LoginAnswer kTokensBusy{auth::ServiceResult::failed, "too many tokens to check"};

void fetch_keys_if_due(TokenCheckerActor* self, NodeState& node) {
  TokenCheckerState& state = self->state;
  node.auth_counters.keys_failing_ms = state.keys.failing_ms();
  if (state.keys.url().empty()) return;
  if (!std::exchange(state.ticks, true)) send_after(std::chrono::seconds(1), self, Tick{});
  if (!state.keys.take_fetch(node.clock.now_ms())) return;
  ++node.auth_counters.key_fetches;
  auto done = [checker =
                   caf::actor_cast<caf::actor>(self)](const http::Client::Response& response) {
    send_to(checker, KeysFetched{response.status, response.body});
  };
  state.http->post({.url = state.keys.url(), .body = {}, .done = std::move(done)});
}

void set_issuer(TokenCheckerActor* self, NodeState& node, const config::AuthOptions& options) {
  TokenCheckerState& state = self->state;
  const http::Client::Options http{.timeout_ms = options.http_timeout_ms,
                                   .ca_file = options.http_ca_file};
  if (state.http) {
    state.http->set_options(http);
  } else if (!options.token_jwks_url.empty()) {
    state.http = std::make_unique<http::Client>(http, "", state.counters);
  }
  state.keys.set_url(options.token_jwks_url);
  fetch_keys_if_due(self, node);
}

void take_keys(TokenCheckerState& state, NodeState& node, const KeysFetched& fetched) {
  const std::size_t before = state.keys.size();
  const Status taken = state.keys.fetched(fetched.status, fetched.body, node.clock.now_ms());
  const bool has_failed = std::exchange(state.failing, !taken);
  const auth::KeyDigests* const keys = state.keys.digests();
  if (const auto known = node.issuer_keys.newest(); !known || !keys || *known != *keys)
    node.issuer_keys.publish(keys ? std::make_shared<const auth::KeyDigests>(*keys) : nullptr);
  if (!taken) ++node.auth_counters.key_fetch_failures;
  if (!taken && !has_failed) {
    log_warning("[auth] token_jwks_url: cannot fetch keys: {}; the {} known keys stay",
                taken.error().message, before);
  } else if (taken && (has_failed || before != state.keys.size() || before == 0)) {
    log_info("[auth] token_jwks_url: {} usable keys", state.keys.size());
  }
}

void send_verdict(TokenCheckerActor* self, const TokenCheck& wanted,
                  const caf::actor_addr& requester, auth::LoginAnswer answer) {
  // Do not look the loop up by its number. A backlog can outlast a liveness epoch, and the next
  // epoch's loops use the same request numbers for other clients.
  if (const auto loop = caf::actor_cast<caf::actor>(requester)) {
    send_from(*self, loop, LoginVerdict{broker::token_of(wanted.id), std::move(answer)});
  }
}

void queue_token(TokenCheckerActor* self, NodeState& node, const TokenCheck& wanted,
                 const caf::actor_addr& requester) {
  auto& waiting = self->state.waiting;
  const bool was_idle = waiting.size() == 0;
  for (const auto& [refused, loop] :
       waiting.push(wanted.tenant, wanted.source, wanted.token.size(), {wanted, requester})) {
    ++node.auth_counters.refused_busy;
    send_verdict(self, refused, loop, kTokensBusy);
  }
  if (was_idle && waiting.size() > 0) send_from(*self, self, CheckNextToken{});
}

void check_next_token(TokenCheckerActor* self, NodeState& node) {
  auto& waiting = self->state.waiting;
  const auto [wanted, requester] = waiting.start().value();
  waiting.finished(wanted.tenant);
  if (waiting.size() > 0) send_from(*self, self, CheckNextToken{});
  node.auth_counters.token_bytes = waiting.waiting_bytes();
  AuthCounters& counters = node.auth_counters;
  const std::uint64_t now_ms = node.clock.now_ms();
  auth::LoginAnswer answer = kTokensBusy;
  if (now_ms < wanted.until_ms) {
    answer = self->state.keys.check(*wanted.rules, wanted.token, now_ms, Clock::wall_ms());
  } else {
    ++counters.refused_busy;
  }
  if (answer.result == auth::ServiceResult::allow) ++counters.tokens;
  if (answer.result == auth::ServiceResult::deny) ++counters.failures;
  send_verdict(self, wanted, requester, std::move(answer));
  fetch_keys_if_due(self, node);
}

}  // namespace

caf::behavior token_checker(TokenCheckerActor* self, NodeState* node) {
  set_issuer(self, *node, node->options.auth);
  Handlers handlers{
      [self, node](const TokenPassed& passed) {
        queue_token(self, *node, passed.check, passed.requester);
      },
      [self, node](CheckNextToken) { check_next_token(self, *node); },
      [self, node](const KeysFetched& fetched) { take_keys(self->state, *node, fetched); },
      [self, node](const NewRules& rules) { set_issuer(self, *node, rules.options->auth); },
      [self, node](Tick) {
        self->state.ticks = false;
        fetch_keys_if_due(self, *node);
      }};
  return behavior_of(*self, std::move(handlers));
}

}  // namespace skald::actors
