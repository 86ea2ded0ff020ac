// The front end of the HTTP API: authorizes requests and builds responses.
//
// Pure. A request yields either an immediate response or a question for the admin actor;
// response_to() converts that actor's answer. Every request needs a token, except for the OpenAPI
// document.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/api_token.h"
#include "mqtt/access/auth/creations.h"
#include "mqtt/access/auth/operator_logins.h"
#include "mqtt/access/records/table.h"
#include "mqtt/operations/admin/operations/descriptor.h"
#include "mqtt/operations/api/arguments.h"
#include "mqtt/operations/api/exchange.h"

namespace skald::api {

inline constexpr std::string_view kRoot = "/api/";
/// The content type of `skald ctl --url`. Its requests are POSTs whose body is a query string, so
/// values may be long and binary. Their answers are encoded as on the admin socket.
inline constexpr std::string_view kCtlType = "application/vnd.skald.ctl";
/// True for the operations without a role that only such requests may use.
inline bool is_step_of_ctl(std::string_view name) {
  return name == "copy_range" || name == "restart_node";
}
/// The answer to such a request for kRoot itself, if the token may not read the cluster's status.
inline constexpr std::string_view kNoStatus = "no status";

class ApiHandler {
 public:
  struct Reply {
    /// The response to send at once. If unset, the caller responds when `question` is answered.
    std::optional<Response> response;
    std::optional<admin::Question> question;       ///< for the admin actor
    const admin::Descriptor* operation = nullptr;  ///< the question's descriptor
    std::optional<config::ApiToken> token;         ///< the request's token, if it is valid
  };

  /// Requires: `tokens` are valid entries of `[admin] tokens`. A tenant's token works only while
  /// `is_active` returns true for its tenant.
  ApiHandler(const std::vector<std::string>& tokens,
             std::function<bool(const std::string&)> is_active)
      : is_active_(std::move(is_active)) {
    set_tokens(tokens);
  }
  void set_tokens(const std::vector<std::string>& tokens);
  /// Loads the API tokens from `table`. If `is_current` is false, the table may still list revoked
  /// tokens and deleted tenants, so stored tokens and tenants' tokens may at most read.
  void set_records(const records::Table& table, bool is_current);

  /// `now_ms` is monotonic. Tokens expire by `wall_ms`.
  void set_time(std::uint64_t now_ms, std::uint64_t wall_ms) {
    now_ms_ = now_ms;
    wall_ms_ = wall_ms;
  }
  void trust_network(bool trusts) { trusts_network_ = trusts; }
  /// True if the request is refused whatever its token, because others could read that.
  bool distrusts(const Request& request) const { return request.is_exposed && !trusts_network_; }
  auth::OperatorLogins& logins() { return logins_; }

  /// Checks only the token: the reply has either that, or a response. Requires: the path begins
  /// with kRoot.
  Reply identify(const Request& request) const;
  /// Authorizes and parses an API request. Requires: the path begins with kRoot. If `parsed`
  /// is set, it stands for the query and the body.
  Reply take(const Request& request, const Result<Arguments>* parsed = nullptr) const;
  /// True if a token with this hash may see the payloads of `tenant`, or of all tenants if that is
  /// empty. Used to recheck open streams after the tokens have changed.
  bool may_watch(std::string_view hash, std::string_view tenant) const;
  /// True if the token of a request may be for an earlier tenant of that name.
  bool is_outdated(const config::ApiToken& token) const {
    return token.signed_ms < creations_.since_ms(token.tenant);
  }
  /// The reply has a refusal, unless the request's token may read all tenants.
  Reply identify_for_metrics(const Request& request) const;

 private:
  Reply token_of(const Request& request) const;
  const config::ApiToken* find(std::string_view hash) const;
  bool is_in_doubt(const config::ApiToken& token) const;
  Reply take_with(config::ApiToken token, const Request& request,
                  const Result<Arguments>* parsed) const;

  std::function<bool(const std::string&)> is_active_;
  std::vector<config::ApiToken> tokens_;
  std::vector<config::ApiToken> stored_;
  std::vector<std::string> revoked_;  // hashes of tokens in files
  auth::CreationWatch creations_;
  // The revision of the records from which stored_ was loaded, and whether they were up to date.
  std::pair<std::uint64_t, bool> stored_as_of_;
  mutable auth::OperatorLogins logins_;  // remembers the tokens that it has checked
  std::uint64_t now_ms_ = 0;
  std::uint64_t wall_ms_ = 0;
  bool trusts_network_ = false;
  bool awaits_records_ = false;  // it has none, but the cluster may
};

/// The refusal of a token for which ApiHandler::is_outdated() holds.
Response outdated_response();
/// Parses the query and the body. Any thread may call it.
Result<Arguments> arguments_of(const Request& request);
/// True if this is a `diff` or `apply` that the token may ask. Only those take a body of many MiB.
bool may_send_set_up(const config::ApiToken& token, const Request& head);
/// True for an export or a plan. They have no pages, so they are sent whatever their size.
bool has_set_up(const admin::Answer& answer);
/// Builds the response for this token. It has payloads only if the token's role includes `watch`.
Response response_to(admin::Answer answer, const config::ApiToken& token, bool is_ctl = false);
/// The HTTP headers, including line breaks, that tell the operators' page the role and tenant of
/// its token.
std::string token_headers(const config::ApiToken& token);
/// Names the sender of a request for the audit log. `from` is its address.
std::string holder_of(const config::ApiToken& token, const std::string& from);
/// Builds a response with the body {"error": {"code": ..., "message": ...}}.
Response error_response(int status, std::string_view code, std::string_view message);

}  // namespace skald::api
