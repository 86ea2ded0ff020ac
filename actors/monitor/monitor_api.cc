// The part of the monitor that serves HTTP: the page and the API for operators.

#include <utility>

#include "actors/api/page.h"
#include "actors/loop/envelope.h"
#include "actors/messages/admin.h"
#include "actors/messages/logins.h"
#include "actors/messages/rules.h"
#include "actors/monitor/monitor.h"
#include "actors/process/clock.h"
#include "actors/process/log.h"
#include "actors/process/logging.h"
#include "config/toml_scan.h"
#include "mqtt/operations/admin/audit_log.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/operations/receipts.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/admin/set_up_room.h"
#include "mqtt/operations/api/exposure.h"

namespace skald::actors {

namespace {

/// After this time, the connection of a question has ended, and the admin actor has forgotten it.
constexpr std::uint64_t kQuestionUs = 60'000'000 + api::Turns::kWaitUs;
/// By this much, the body of a reader's `diff` may exceed what the present set-up needs.
constexpr std::size_t kReaderBytes = 8 << 20;

/// Each lesser role shares its connections like a tenant, so that it cannot take all of them.
std::string owner_of_connection(const config::ApiToken& token) {
  if (!token.tenant.empty() || token.role == config::Role::operate) return token.tenant;
  return "(" + std::string(config::name_of(token.role)) + ")";
}

std::optional<http::Response> refusal_of_method(const http::Request& request) {
  if (request.method == "GET" || request.method == "HEAD") return std::nullopt;
  return http::Response{.status = 405,
                        .text = std::make_shared<const std::string>("GET and HEAD only\n"),
                        .headers = "Allow: GET, HEAD\r\n"};
}

}  // namespace

/// Only requests with a valid token have use for a body.
std::optional<http::Response> Monitor::screen(std::uint64_t number, const http::Request& head) {
  if (!head.path.starts_with(api::kRoot)) return answer(number, head);
  http_->set_headers(number, cross_origin_.headers_for(head));
  follow_stored_tokens();
  const api::ApiHandler::Reply reply = api_handler_.identify(head);
  if (reply.token) http_->trust(number, owner_of_connection(*reply.token));
  if (reply.token && api::may_send_set_up(*reply.token, head)) {
    // Escapes can triple a text. Readers have their own place, so that none keeps `apply` out.
    const std::size_t most = 3 * config::kMaxSetUpBytes + http::Server::kSmallBody;
    if (config::includes(reply.token->role, config::Role::operate)) {
      http_->admit_longer(number, most, "operators");
    } else {
      const std::size_t present = admin::set_up_bytes_at_most(view_) * 4 / 3;  // %5Cu0001
      http_->admit_longer(number, std::min(most, present + kReaderBytes), "readers");
    }
  }
  note_refusal(head, reply.response, reply.token);
  return reply.response;
}

/// Strangers can cause these lines, so each is logged once a minute, and only the first few are.
void Monitor::note_refusal(const http::Request& request,
                           const std::optional<http::Response>& response,
                           const std::optional<config::ApiToken>& token) {
  if (!response || (response->status != 401 && response->status != 403)) return;
  // With a token, the path is that of an operation. A stranger's path might hold a secret.
  const std::string what =
      "refused with " + std::to_string(response->status) +
      (token                             ? " for " + request.path
       : api_handler_.distrusts(request) ? " for plain HTTP without [admin] trusted_network"
       : request.authorization.empty()   ? " for a request without a token"
                                         : " for a token that is not accepted");
  const std::string by = token ? api::holder_of(*token, request.from) : request.from;
  const journal::Event event{journal::Kind::refusal, what, by, token ? token->tenant : ""};
  if (node_.journal->sum(event, node_.clock.time_of_day_ms()) == journal::Buffer::Summed::first)
    log_warning("api: {} by {}; the journal counts its repeats in this minute", what, by);
}

std::optional<http::Response> Monitor::answer(std::uint64_t number, const http::Request& request) {
  http_->set_headers(number, cross_origin_.headers_for(request));
  if (auto preflight = cross_origin_.preflight(request)) return preflight;
  if (request.body.size() > http::Server::kBodyMax) {
    ask_large(number, request);
    return std::nullopt;
  }
  if (request.path.starts_with(api::kRoot)) return ask(number, request);
  if (auto refusal = refusal_of_method(request)) return refusal;
  if (auto file = api::page_response(request.path)) return file;
  const auto body = [&] { return metrics_or_health(request.path); };
  if (request.path == "/metrics" &&
      !api::has_public_metrics(node_.options.admin, *view_.users(), body)) {
    follow_stored_tokens();
    const api::ApiHandler::Reply reply = api_handler_.identify_for_metrics(request);
    note_refusal(request, reply.response);
    if (reply.response) return reply.response;
    token_uses_.used(*reply.token, node_.clock.time_of_day_ms());
  }
  return body();
}

/// Runs `work` on another thread, and then here what it returns. A set-up can take a second to
/// decode or encode, and this loop also answers the gossip of other nodes.
void Monitor::in_background(std::function<std::function<void()>()> work) {
  if (!coder_) coder_.emplace().start();
  coder_->submit([self = address(), work = std::move(work)] {
    send_to(caf::actor_cast<caf::actor>(self), Coded{work()});
  });
}

void Monitor::ask_large(std::uint64_t number, http::Request request) {
  in_background([this, number, request = std::move(request)]() mutable {
    Result<api::Arguments> parsed = api::arguments_of(request);
    std::string().swap(request.body);
    return [this, number, request, parsed = std::move(parsed)] {
      if (const auto response = ask(number, request, &parsed)) http_->answer(number, *response);
    };
  });
}

/// Handles an API request. Returns the response if it is known at once, or nullopt if a stream has
/// begun or the question was passed to the admin actor.
std::optional<http::Response> Monitor::ask(std::uint64_t number, const http::Request& request,
                                           const Result<api::Arguments>* parsed) {
  follow_stored_tokens();
  api::ApiHandler::Reply reply = api_handler_.take(request, parsed);
  if (reply.token) token_uses_.used(*reply.token, node_.clock.time_of_day_ms());
  if (reply.token) http_->trust(number, owner_of_connection(*reply.token));
  note_refusal(request, reply.response, reply.token);
  if (reply.response) return reply.response;
  const std::string& tenant = reply.token->tenant;
  const std::string by = api::holder_of(*reply.token, request.from);
  if (const auto* follow = reply.question->get_if<admin::FollowTopic>()) {
    std::vector<std::string> lines;
    admin::AuditLog(view_, *node_.journal, lines).request(*reply.question, by, tenant);
    for (const std::string& line : lines) log_audit(line);
    return this->follow(number, *follow, *reply.token);
  }
  api::Turns& turns = turns_of(*reply.question);
  const std::uint64_t now_us = Clock::monotonic_us();
  // Tokens that only look share their places like a tenant, so that they cannot take all of them.
  const bool only_looks =
      reply.token->role == config::Role::read || reply.token->role == config::Role::watch;
  const std::string line = tenant.empty() && only_looks ? "(readers)" : tenant;
  questions_[number] = {*reply.token, line,
                        &turns,       {number, std::move(*reply.question), by, tenant},
                        now_us,       request.content_type == api::kCtlType};
  turns.add(number, line, now_us);
  begin_turns(turns);
  return std::nullopt;
}

api::Turns& Monitor::turns_of(const admin::Question& question) {
  const auto* const receipt = question.get_if<admin::ShowReceipt>();
  if (question.is<admin::SendMessage>() || (receipt != nullptr && !receipt->id.empty()))
    return receipt_turns_;
  return admin::messages_of(question).empty() ? question_turns_ : publish_turns_;
}

std::size_t Monitor::waiting_questions() const {
  return question_turns_.waiting() + publish_turns_.waiting() + receipt_turns_.waiting();
}

void Monitor::begin_turns(api::Turns& turns) {
  enter();
  while (const std::optional<std::uint64_t> number = turns.next()) {
    OpenQuestion& question = questions_.at(*number);
    api_handler_.is_outdated(question.token)
        ? send(caf::actor_cast<caf::actor>(address()), ApiAnswered{*number, admin::Refused{}})
        : send(node_.admin, std::move(question.asked));
  }
}

/// The request keeps its place until its response has left. That bounds the memory of the responses
/// that peers do not read.
void Monitor::answered(ApiAnswered& answered) {
  const auto found = questions_.extract(answered.number);
  if (found.empty() || !http_) return;
  const OpenQuestion& question = found.mapped();
  const auto respond = [this, number = answered.number, question](const http::Response& response) {
    follow_stored_tokens();
    http_->answer(number,
                  api_handler_.is_outdated(question.token) ? api::outdated_response() : response,
                  [this, turns = question.turns, line = question.line] {
                    turns->finish(line);
                    if (http_) begin_turns(*turns);
                  });
  };
  admin::Answer& answer = answered.answer;
  if (!api::has_set_up(answer) || admin::bytes_in(answer.record()) <= http::Server::kBodyMax)
    return respond(api::response_to(std::move(answer), question.token, question.is_ctl));
  in_background([respond, question, answer = std::move(answer)]() mutable {
    return std::bind_front(respond,
                           api::response_to(std::move(answer), question.token, question.is_ctl));
  });
}

void Monitor::drop_overdue_questions() {
  const auto all = {&question_turns_, &publish_turns_, &receipt_turns_};
  const std::uint64_t now_us = Clock::monotonic_us();
  for (api::Turns* turns : all) {
    for (const std::uint64_t number : turns->take_overdue(now_us)) {
      ++busy_;
      questions_.erase(number);
      http_->answer(number, api::error_response(503, "busy",
                                                "this node is busy with other requests, and has "
                                                "not begun this one; try again"));
    }
  }
  std::erase_if(questions_, [now_us](const auto& one) {
    const OpenQuestion& question = one.second;
    if (now_us - question.since_us <= kQuestionUs) return false;
    question.turns->finish(question.line);
    return true;
  });
  for (api::Turns* turns : all) begin_turns(*turns);
}

std::optional<http::Response> Monitor::follow(std::uint64_t number,
                                              const admin::FollowTopic& question,
                                              const config::ApiToken& token) {
  if (!node_.state().has_loops())
    return api::error_response(409, "refused", "this node does not serve yet");
  if (const Status known = admin::check_tenant_exists(question.tenant, view_); !known) {
    return api::error_response(409, "refused", known.error().message);
  }
  if (!live_->has_room(token)) {
    return api::error_response(503, "busy", "too many topic streams are open; try again later");
  }
  live_->begin(number, question, token);
  return std::nullopt;
}

void Monitor::follow_stored_tokens() {
  // The records are known to be current only while this node holds its lease. Check the lease
  // first. In the opposite order, we could read stale records, then obtain the lease, and wrongly
  // trust them.
  const bool is_current = node_.state().has_loops() && node_.has_lease();
  api_handler_.set_time(Clock::monotonic_us() / 1000, Clock::wall_ms());
  api_handler_.set_records(*node_.records.newest(), is_current);
  api_handler_.trust_network(api::trusts_network(node_.options.admin, *node_.records.newest()));
  if (live_) live_->end_revoked(api_handler_);
}

void Monitor::set_tokens(const NewRules& rules) {
  const config::Options& options = *rules.options;
  api_handler_.set_tokens(options.admin.tokens);
  cross_origin_ = {options.admin.origins};
  api_handler_.logins().configure(options, rules.users->operator_tokens());
  const http::Client::Options http{.timeout_ms = options.auth.http_timeout_ms,
                                   .ca_file = options.auth.http_ca_file};
  if (key_client_) {
    key_client_->set_options(http);
  } else if (!options.admin.login_jwks_url.empty()) {
    key_client_ = std::make_unique<http::Client>(http, "", key_counters_);
  }
  tick_tokens();
}

void Monitor::tick_tokens() {
  follow_stored_tokens();
  if (node_.state().has_loops() && node_.has_lease()) {
    if (auto notes = token_uses_.take_notes(*node_.records.newest()); !notes.empty())
      send(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
           RecordsWanted{std::move(notes), {}, {}});
  }
  auth::JwksCache& keys = api_handler_.logins().keys();
  if (!key_client_ || !keys.take_fetch(Clock::monotonic_us() / 1000)) return;
  const auto done = [self = address()](const http::Client::Response& response) {
    send_to(caf::actor_cast<caf::actor>(self), KeysFetched{response.status, response.body});
  };
  key_client_->post({.url = keys.url(), .body = {}, .done = done});
}

void Monitor::take_keys(const KeysFetched& fetched) {
  const Status taken =
      api_handler_.logins().fetched(fetched.status, fetched.body, Clock::monotonic_us() / 1000);
  if (!std::exchange(lacks_keys_, !taken) && !taken)
    log_warning("[admin] login_jwks_url: cannot fetch keys: {}", taken.error().message);
}

}  // namespace skald::actors
