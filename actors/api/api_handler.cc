#include "actors/api/api_handler.h"

#include <jansson.h>
#include <openssl/crypto.h>

#include <cstdlib>
#include <memory>
#include <utility>

#include "actors/api/arguments.h"
#include "actors/api/openapi.h"
#include "actors/api/token_hash.h"
#include "actors/operations/json.h"
#include "config/base/text.h"
#include "mqtt/records/state.h"

namespace skald::api {

namespace {

constexpr const char* kJson = "application/json";
constexpr std::string_view kBytes = "application/octet-stream";
constexpr std::string_view kBearer = "bearer ";
/// Maximum size of an answer in bytes; larger ones are refused. This bounds memory use, because
/// each HTTP connection may buffer a whole answer for a slow reader.
constexpr std::size_t kAnswerMax = 4 << 20;

Response json_response(int status, std::string text) {
  return {.status = status,
          .type = kJson,
          .text = std::make_shared<const std::string>(std::move(text))};
}

Response unauthorized(std::string_view message) {
  Response response = error_response(401, "unauthorized", message);
  response.headers = "WWW-Authenticate: Bearer realm=\"skald\"\r\n";
  return response;
}

Response wrong_method(std::string_view allowed) {
  Response response = error_response(405, "method_not_allowed",
                                     "this operation takes " + std::string(allowed) + " only");
  response.headers = "Allow: " + std::string(allowed) + "\r\n";
  return response;
}

/// Parses the request into a question, or returns why it is invalid.
Result<admin::Question> read(const admin::Descriptor& operation, const Request& request) {
  Arguments arguments;
  if (const Status query = add_query(request.query, arguments); !query) return query.error();
  if (request.content_type.starts_with(kBytes)) {
    arguments.insert_or_assign("payload", request.body);
  } else if (!request.body.empty()) {
    if (const Status body = add_json(request.body, arguments); !body) return body.error();
  }
  Result<admin::Question> question = question_of(operation, arguments);
  if (question &&
      // The admin actor normally validates requests. Stream requests bypass it, so validate them
      // here.
      operation.handler.way == admin::Handler::stream) {
    if (const Status fits = operation.check(*question); !fits) return fits.error();
  }
  return question;
}

Response forbidden(const config::ApiToken& token, const admin::Descriptor& operation) {
  return error_response(403, "forbidden",
                        "the token \"" + token.name + "\" has the role " +
                            std::string(config::name_of(token.role)) + "; this needs " +
                            std::string(config::name_of(*operation.role)));
}

/// Clears all admin::kPayloadFields in an answer, at any depth. This is generic so that answer types
/// added later cannot leak payloads.
void drop_payloads(const admin::FieldRef& value) {
  if (std::ranges::count(admin::kPayloadFields, value.name) > 0) {
    SKALD_ASSERT(value.kind == admin::FieldRef::Kind::text);
    value.text().clear();
  }
  for (const admin::FieldRef& item : value.items()) drop_payloads(item);
}

}  // namespace

void ApiHandler::set_tokens(const std::vector<std::string>& tokens) {
  tokens_.clear();
  for (const std::string& entry : tokens) {
    if (auto token = config::read_api_token(entry)) tokens_.push_back(std::move(*token));
  }
}

void ApiHandler::set_records(const records::Table& table, bool is_current) {
  const std::pair as_of(records::revision_of(table), is_current);
  if (std::exchange(stored_as_of_, as_of) == as_of) return;
  stored_.clear();
  for (const auto& [name, value] : table.all(records::Kind::token)) {
    auto token = config::read_api_token(name + " " + value);
    if (!token) continue;  // the token is disabled
    if (!is_current) token->role = config::Role::read;
    stored_.push_back(std::move(*token));
  }
}

const config::ApiToken* ApiHandler::token_of(const Request& request) const {
  const std::string_view header = request.authorization;
  if (!equal_ignoring_case(header.substr(0, kBearer.size()), kBearer)) return nullptr;
  return find(hash_of(header.substr(kBearer.size())));
}

/// Returns the token with this hash, or null. To resist timing attacks, it checks all tokens and
/// compares hashes in constant time.
const config::ApiToken* ApiHandler::find(std::string_view hash) const {
  const config::ApiToken* found = nullptr;
  for (const auto* list : {&stored_, &tokens_}) {
    for (const config::ApiToken& token : *list) {
      if (CRYPTO_memcmp(token.hash.data(), hash.data(), hash.size()) == 0) found = &token;
    }
  }
  return found;
}

ApiHandler::Reply ApiHandler::take(const Request& request) const {
  const auto now = [](Response response, std::optional<config::ApiToken> token = std::nullopt) {
    return Reply{std::move(response), {}, nullptr, std::move(token)};
  };
  const std::string_view id = std::string_view(request.path).substr(kRoot.size());
  const bool is_get = request.method == "GET" || request.method == "HEAD";
  if (id == "openapi.json") {
    return now(is_get ? json_response(200, openapi_document()) : wrong_method("GET"));
  }
  if (tokens_.empty() && stored_.empty()) {
    return now(error_response(
        403, "no_tokens",
        "this node has no API tokens. Run `skald ctl token add`; or run `skald token`, add the "
        "line that it prints to the configuration, and reload the node"));
  }
  const config::ApiToken* const token = token_of(request);
  if (token == nullptr) {
    return now(unauthorized(request.authorization.empty()
                                ? "send a token: Authorization: Bearer TOKEN"
                                : "this node does not know the token"));
  }
  const admin::Descriptor* const operation = admin::find_descriptor(id);
  if (operation == nullptr || !operation->role) {
    return now(error_response(404, "not_found", "no such operation; see /api/openapi.json"),
               *token);
  }
  if (is_get ? operation->method() != "GET" : operation->method() != request.method) {
    return now(wrong_method(operation->method()), *token);
  }
  const bool is_lowered = !stored_as_of_.second &&
                          std::ranges::count(stored_, token->hash, &config::ApiToken::hash) > 0;
  if (token->role < *operation->role && is_lowered) {
    return now(error_response(
                   503, "no_majority",
                   "this node reaches no majority of its cluster, so stored tokens may only read"),
               *token);
  }
  if (token->role < *operation->role) return now(forbidden(*token, *operation), *token);
  Result<admin::Question> question = read(*operation, request);
  if (!question) return now(error_response(400, "bad_request", question.error().message), *token);
  return {{}, std::move(*question), operation, *token};
}

bool ApiHandler::grants(std::string_view hash, config::Role role) const {
  const config::ApiToken* const token = find(hash);
  return token != nullptr && token->role >= role;
}

Response response_to(admin::Answer answer, config::Role role) {
  if (const auto* refused = answer.get_if<admin::Refused>()) {
    return error_response(409, "refused", refused->reason);
  }
  if (role < config::Role::watch) drop_payloads(answer.record());
  std::string text = admin::json_of(std::move(answer));
  if (text.size() > kAnswerMax) {
    return error_response(409, "too_large",
                          "the answer is too large; ask for fewer rows by `limit`");
  }
  Response response = json_response(200, std::move(text));
  response.headers = role_header(role);
  return response;
}

std::string role_header(config::Role role) {
  return "Skald-Role: " + std::string(config::name_of(role)) + "\r\n";
}

Response error_response(int status, std::string_view code, std::string_view message) {
  json_t* const words = json_stringn(message.data(), message.size());
  json_t* const error = json_pack("{s:{s:s%,s:o}}", "error", "code", code.data(), code.size(),
                                  "message", words != nullptr ? words : json_string("(not UTF-8)"));
  const std::unique_ptr<char, decltype(&std::free)> text(json_dumps(error, JSON_INDENT(2)),
                                                         &std::free);
  json_decref(error);
  return json_response(status, std::string(text.get()) + "\n");
}

}  // namespace skald::api
