#include "actors/broker/authenticator.h"

#include <sys/resource.h>
#include <unistd.h>

#include <atomic>
#include <string>
#include <thread>
#include <utility>

#include "actors/broker/spawn.h"
#include "actors/broker/token_checker.h"
#include "actors/loop/envelope.h"
#include "actors/messages/logins.h"
#include "actors/messages/rules.h"
#include "actors/process/log.h"
#include "actors/sql/sql_connection.h"
#include "config/base/assert.h"
#include "mqtt/access/auth/creations.h"
#include "mqtt/access/auth/owners.h"
#include "mqtt/access/auth/service.h"
#include "mqtt/broker/loop/login_options.h"

namespace skald::actors {

namespace {

using auth::LoginResult;
using Authenticator = AuthenticatorActor;

constexpr std::size_t kSecretBytes = 32;

void count(AuthCounters& counters, const auth::LoginScheduler::Answer& answer) {
  const LoginResult result = answer.result;
  const auto one_more = [](std::atomic<std::uint64_t>& counter) {
    counter.fetch_add(1, std::memory_order_relaxed);
  };
  if (result == LoginResult::no) one_more(counters.failures);
  if (result == LoginResult::limited) one_more(counters.limited);
  if (result == LoginResult::busy) one_more(counters.refused_busy);
  if (result == LoginResult::unavailable && !answer.found)
    log_error("cannot verify a password: out of memory?");
}

/// Records that an HTTP service gave no usable answer. Logs at most once per kLineMs in the whole
/// process.
void note_failure(NodeState& node, const char* key, const http::Client::Response& response) {
  constexpr std::uint64_t kLineMs = 10'000;
  static std::atomic<std::uint64_t> next_line_ms{0};
  // The HTTP client itself counts requests that got no answer.
  if (response.status != 0) ++node.auth_counters.http.failures;
  const std::uint64_t now_ms = node.clock.now_ms();
  if (now_ms < next_line_ms.load(std::memory_order_relaxed)) return;
  next_line_ms.store(now_ms + kLineMs, std::memory_order_relaxed);
  const std::string what = response.status == 0 ? std::string("no answer: ") + response.error
                           : response.status == 200
                               ? "the answer is not JSON with the result allow, deny or ignore"
                               : "the answer has the status " + std::to_string(response.status);
  log_warning("[auth] {}: {}", key, what);
}

/// Sends the request to the HTTP service. `request.done` is normally called on the HTTP client's
/// thread.
void post(AuthenticatorState& state, const NodeState& node, http::Client::Request request) {
  // A reload may have removed the service.
  if (request.url.empty()) return request.done({.error = "it is no longer configured"});
  const records::TableRef table = node.records.newest();
  request.scope = std::string(auth::newest_creation(*table)).append(auth::owners_news(*table));
  state.http->post(std::move(request));
}

void ask_about_login(Authenticator* self, NodeState& node, auth::Login login) {
  std::string question = login.question;
  std::string tenant = login.tenant, source = auth::network_of(login.address);
  auto done = [authenticator = caf::actor_cast<caf::actor>(self), &node,
               null_is_absent = self->state.options.http_null_is_absent,
               login = std::move(login)](const http::Client::Response& response) {
    const auth::LoginAnswer answer = auth::read_login_answer(
        response.status, response.body, login.user_name, Clock::wall_ms(), null_is_absent);
    if (answer.result == auth::ServiceResult::failed) note_failure(node, "http_url", response);
    send_to(authenticator, LoginResponse{login, answer});
  };
  post(self->state, node,
       {http::Client::Kind::login, self->state.options.http_url, std::move(question),
        std::move(done), std::move(tenant), std::move(source)});
}

void ask_about_rights(Authenticator* self, NodeState& node, const ServiceQuestion& question) {
  using Kind = http::Client::Kind;
  auto done = [&node, requester = node.loop_actors[broker::asking_loop(question.id)],
               token = broker::token_of(question.id),
               use = question.use](const http::Client::Response& response) {
    const auth::ServiceResult result = auth::read_rights_answer(response.status, response.body);
    if (result == auth::ServiceResult::failed) note_failure(node, "http_rights_url", response);
    send_to(requester, RightsResponse{token, use, result, response.lasts_ms});
  };
  post(self->state, node,
       {question.use.renewal ? Kind::renewal : Kind::packet, self->state.options.http_rights_url,
        question.body, std::move(done), question.tenant, question.source});
}

/// The actor of one connection to the database. It answers Credentials with LookupDone.
caf::behavior database_reader(caf::event_based_actor* self, AuthCounters* counters) {
  Handlers handlers{[counters,
                     connection = std::make_shared<sql::Connection>()](const Credentials& wanted) {
    auto found = std::make_shared<const auth::LookupResult>(connection->read(*wanted.login.lookup));
    ++counters->lookups;
    counters->lookup_failures += found->outcome == auth::LookupResult::failed;
    // Do not dial a server that is down for each waiting login. They stay in their queue meanwhile.
    constexpr std::chrono::milliseconds kRedial{250};
    if (connection->is_refused()) std::this_thread::sleep_for(kRedial);
    return LookupDone{wanted.login, std::move(found)};
  }};
  return behavior_of(*self, std::move(handlers));
}

void ask_database(Authenticator* self, auth::Login login) {
  self->send(self->state.idle_readers.back(), Credentials{std::move(login)});
  self->state.idle_readers.pop_back();
}

/// Hands waiting logins to the hashers, the HTTP service and the database. Sends verdicts to loops.
void go_on(Authenticator* self, NodeState& node) {
  AuthenticatorState& state = self->state;
  while (!state.idle.empty()) {
    std::optional<auth::Login> login = state.scheduler->next(node.clock.now_ms());
    if (!login) break;
    self->send(state.idle.back(), Credentials{std::move(*login)});
    state.idle.pop_back();
  }
  while (std::optional<auth::Login> login = state.scheduler->next_question(node.clock.now_ms())) {
    ask_about_login(self, node, std::move(*login));
  }
  while (!state.idle_readers.empty()) {
    std::optional<auth::Login> login = state.scheduler->next_lookup(node.clock.now_ms());
    if (!login) break;
    ask_database(self, std::move(*login));
  }
  for (const auth::LoginScheduler::Answer& answer : state.scheduler->answers()) {
    count(node.auth_counters, answer);
    self->send(node.loop_actors[broker::asking_loop(answer.id)],
               CredentialVerdict{broker::token_of(answer.id), answer.result, answer.found});
  }
  node.auth_counters.waiting.store(state.scheduler->waiting(), std::memory_order_relaxed);
  node.auth_counters.remembered.store(state.scheduler->remembered(), std::memory_order_relaxed);
}

void take_answer(Authenticator* self, NodeState& node, const LoginResponse& told) {
  const std::uint64_t id = told.login.id;
  if (self->state.scheduler->told(told.login, told.answer.result, node.clock.now_ms())) {
    if (told.answer.result == auth::ServiceResult::deny) ++node.auth_counters.failures;
    self->send(node.loop_actors[broker::asking_loop(id)],
               LoginVerdict{broker::token_of(id), told.answer});
  }
  go_on(self, node);
}

void take_rows(Authenticator* self, NodeState& node, LookupDone& done) {
  AuthenticatorState& state = self->state;
  state.idle_readers.push_back(caf::actor_cast<caf::actor>(self->current_sender()));
  for (const Notice& line : state.database_watch.take(*done.found, Clock::monotonic_us() / 1000))
    log_notice(line);
  // A probe has no id.
  if (done.login.id != 0)
    state.scheduler->looked_up(std::move(done.login), done.found, node.clock.now_ms());
  go_on(self, node);
}

void watch_database(Authenticator* self, NodeState& node) {
  AuthenticatorState& state = self->state;
  auth::DatabaseWatch& watch = state.database_watch;
  const std::uint64_t now_ms = Clock::monotonic_us() / 1000;
  node.auth_counters.delayed_refreshes = state.scheduler->delayed_refreshes();
  watch.count_delayed_refreshes(state.scheduler->delayed_refreshes(), now_ms);
  if (auto probe = state.idle_readers.empty() ? std::nullopt : watch.probe(state.database, now_ms))
    ask_database(self, {.lookup = std::make_shared<const auth::Lookup>(std::move(*probe))});
  node.auth_counters.database_trouble.publish(std::make_shared<const std::string>(watch.trouble()));
  send_after(std::chrono::seconds(1), caf::actor_cast<caf::actor>(self), WatchDatabase{});
}

void set_database(Authenticator* self, NodeState& node, const auth::Directory& users) {
  self->state.database = users.database();
  if (!users.database() || std::exchange(self->state.has_readers, true)) return;
  for (std::uint32_t i = 0; i < node.options.auth.sql_connections; ++i) {
    self->state.idle_readers.push_back(
        self->spawn<caf::detached + caf::linked>(database_reader, &node.auth_counters));
  }
  watch_database(self, node);
}

void take_token(Authenticator* self, NodeState& node, const TokenCheck& wanted) {
  const caf::actor& requester = node.loop_actors[broker::asking_loop(wanted.id)];
  self->send(self->state.token_checker, TokenPassed{wanted, requester.address()});
}

void set_options(Authenticator* self, NodeState& node, const config::Options& options) {
  AuthenticatorState& state = self->state;
  state.options = options.auth;
  const http::Client::Options http{.timeout_ms = options.auth.http_timeout_ms,
                                   .requests = options.auth.http_requests,
                                   .remember_s = options.auth.http_remember_s,
                                   .ca_file = options.auth.http_ca_file,
                                   .headers = options.auth.http_headers};
  if (state.http) {
    state.http->set_options(http);
  } else if (!options.auth.http_url.empty() || !options.auth.http_rights_url.empty()) {
    state.http = std::make_unique<http::Client>(http, state.secret, node.auth_counters.http);
  }
}

}  // namespace

caf::behavior hasher(caf::event_based_actor* self, AuthCounters* counters) {
  // Lower this thread's priority, so that a login storm cannot starve the store and RPC threads,
  // which must renew leases in time.
  setpriority(PRIO_PROCESS, 0, getpriority(PRIO_PROCESS, 0) + 5);
  Handlers handlers{[counters](const Credentials& wanted) {
    ++counters->running;
    HashDone done{wanted.login, wanted.login.hash.matches(wanted.login.password)};
    --counters->running;
    return done;
  }};
  return behavior_of(*self, std::move(handlers));
}

caf::behavior authenticator(Authenticator* self, NodeState* node) {
  std::string& secret = self->state.secret;
  secret.resize(kSecretBytes);
  SKALD_ASSERT(getentropy(secret.data(), secret.size()) == 0);
  self->state.scheduler = std::make_unique<auth::LoginScheduler>(
      broker::login_options(node->options), node->seed, secret, [node](std::string_view tenant) {
        // Spending 0 only checks the tenant's connect rate limit. The connection is counted later,
        // when the client is admitted.
        return node->usage.spend(tenant, config::TenantKey::total_connect_per_second, 0,
                                 node->clock.now_ms());
      });
  set_options(self, *node, node->options);
  set_database(self, *node, *node->users);
  self->state.token_checker = self->spawn<caf::detached + caf::linked>(token_checker, node);
  const std::size_t hashers = node->hash_threads;
  for (std::size_t i = 0; i < hashers; ++i) {
    self->state.idle.push_back(
        self->spawn<caf::detached + caf::linked>(hasher, &node->auth_counters));
  }
  Handlers handlers{
      [self, node](const Credentials& wanted) {
        self->state.scheduler->take(wanted.login, node->clock.now_ms());
        go_on(self, *node);
      },
      [self, node](const TokenCheck& wanted) { take_token(self, *node, wanted); },
      [self, node](const ServiceQuestion& question) { ask_about_rights(self, *node, question); },
      [self, node](const LoginResponse& told) { take_answer(self, *node, told); },
      [self, node](LookupDone& done) { take_rows(self, *node, done); },
      [self, node](WatchDatabase) { watch_database(self, *node); },
      [self, node](const ClientLeft& left) {
        if (left.ended) {
          self->state.scheduler->drop(left.id);
        } else {
          self->state.scheduler->postpone(left.id);
        }
        node->auth_counters.waiting.store(self->state.scheduler->waiting(),
                                          std::memory_order_relaxed);
      },
      [self, node](const HashDone& done) {
        self->state.idle.push_back(caf::actor_cast<caf::actor>(self->current_sender()));
        self->state.scheduler->compared(done.login, done.match, node->clock.now_ms());
        go_on(self, *node);
      },
      [self, node](const NewRules& rules) {
        self->state.scheduler->set_options(broker::login_options(*rules.options));
        set_options(self, *node, *rules.options);
        set_database(self, *node, *rules.users);
        self->send(self->state.token_checker, rules);
        go_on(self, *node);
      }};
  return behavior_of(*self, std::move(handlers));
}

caf::actor spawn_authenticator(caf::actor_system& system, NodeState& node) {
  return system.spawn(authenticator, &node);
}

}  // namespace skald::actors
