// The part of the monitor that serves HTTP: the page and the API for operators.
#include <spdlog/spdlog.h>

#include <caf/send.hpp>
#include <utility>

#include "actors/api/page.h"
#include "actors/monitor/monitor.h"
#include "actors/operations/topics.h"
#include "actors/process/clock.h"
#include "actors/state/known_tenants.h"
#include "mqtt/auth/confinement.h"

namespace skald::actors {

std::optional<http::Response> Monitor::answer(std::uint64_t number, const http::Request& request) {
  if (request.path.starts_with(api::kRoot)) return ask(number, request);
  if (request.method != "GET" && request.method != "HEAD") {
    return http::Response{.status = 405,
                          .text = std::make_shared<const std::string>("GET and HEAD only\n"),
                          .headers = "Allow: GET, HEAD\r\n"};
  }
  if (auto file = api::page_response(request.path)) return file;
  if (request.path == "/metrics" && !node_.options.admin.public_metrics) {
    follow_stored_tokens();
    if (auto refusal = api_handler_.refusal_of_metrics(request)) return refusal;
  }
  return metrics_or_health(request.path);
}

/// Handles an API request. Returns the response if it is known at once, or nullopt if a stream has
/// begun or the question was passed to the admin actor.
std::optional<http::Response> Monitor::ask(std::uint64_t number, const http::Request& request) {
  follow_stored_tokens();
  api::ApiHandler::Reply reply = api_handler_.take(request);
  if (reply.token) http_->trust(number);
  if (reply.response) return reply.response;
  const std::string& tenant = reply.token->tenant;
  if (!auth::has_place_for(tenant, questions_, kQuestionsMax)) {
    return api::error_response(503, "busy", "this node is busy with other requests; try again");
  }
  const std::string by = "the token \"" + reply.token->name + "\"" +
                         (tenant.empty() ? "" : " of the tenant " + tenant) + " from " +
                         request.from;
  if (reply.operation->role == config::Role::watch)
    spdlog::info("api: {} by {}", reply.operation->name, by);
  if (const auto* follow = reply.question->get_if<admin::FollowTopic>()) {
    return this->follow(number, *follow, *reply.token);
  }
  questions_[number] = {*reply.token, Clock::monotonic_us()};
  send(node_.admin, ApiAsked{number, std::move(*reply.question), by, tenant});
  return std::nullopt;
}

std::optional<http::Response> Monitor::follow(std::uint64_t number,
                                              const admin::FollowTopic& question,
                                              const config::ApiToken& token) {
  if (!node_.state().has_loops())
    return api::error_response(409, "refused", "this node does not serve yet");
  if (const Status known = check_tenant_exists(question.tenant, node_); !known) {
    return api::error_response(409, "refused", known.error().message);
  }
  if (!live_->has_room(token)) {
    return api::error_response(503, "busy", "too many topic streams are open; try again later");
  }
  live_->begin(number, node_.acceptor, question, token);
  return std::nullopt;
}

void Monitor::follow_stored_tokens() {
  // The records are known to be current only while this node holds its lease. Check the lease
  // first. In the opposite order, we could read stale records, then obtain the lease, and wrongly
  // trust them.
  const bool is_current = node_.state().has_loops() && node_.has_lease();
  api_handler_.set_records(*node_.records.newest(), is_current);
  if (live_) live_->end_revoked(api_handler_);
}

void Monitor::set_tokens(const std::vector<std::string>& tokens) {
  api_handler_.set_tokens(tokens);
  if (live_) live_->end_revoked(api_handler_);
}

}  // namespace skald::actors
