#include "mqtt/operations/api/api_handler.h"

#include <jansson.h>
#include <openssl/crypto.h>

#include <cstdlib>
#include <memory>
#include <utility>

#include "config/base/text.h"
#include "config/sinks.h"
#include "mqtt/access/auth/confinement.h"
#include "mqtt/access/auth/listed_names.h"
#include "mqtt/access/records/state.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/ranges.h"
#include "mqtt/operations/admin/operations/receipts.h"
#include "mqtt/operations/admin/operations/set_up.h"
#include "mqtt/operations/admin/operations/streams.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/api/arguments.h"
#include "mqtt/operations/api/openapi.h"
#include "mqtt/operations/api/token_hash.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/queue/names.h"

namespace skald::api {

namespace {

constexpr const char* kJson = "application/json";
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

/// Makes the question, or returns why it is invalid.
Result<admin::Question> read(const admin::Descriptor& operation,
                             const Result<Arguments>& arguments) {
  SKALD_RETURN_IF_ERROR(arguments);
  Result<admin::Question> question = question_of(operation, *arguments);
  if (question &&
      // The admin actor normally validates requests. Stream requests bypass it, so validate them
      // here.
      operation.handler.way == admin::Handler::stream) {
    SKALD_RETURN_IF_ERROR(admin::check_bounds(operation.parameters(*question)));
    SKALD_RETURN_IF_ERROR(operation.check(*question));
  }
  return question;
}

Response forbidden(const config::ApiToken& token, const std::string& why) {
  return error_response(403, "forbidden",
                        (token.is_person ? "\"" : "the token \"") + token.name + "\" " + why);
}

Response lacks_role(const config::ApiToken& token, config::Role needed) {
  return forbidden(token, "has the role " + std::string(config::name_of(token.role)) +
                              "; this needs " + std::string(config::name_of(needed)));
}

Response beyond_tenant(const config::ApiToken& token) {
  return forbidden(token, "is confined to the tenant \"" + token.tenant + "\"");
}

Response unknown_token(const Request& request) {
  return unauthorized(request.authorization.empty() ? "send a token: Authorization: Bearer TOKEN"
                                                    : "this node does not know the token");
}

bool is_get(const Request& request) { return request.method == "GET" || request.method == "HEAD"; }

bool is_bearer(std::string_view header) {
  return equal_ignoring_case(header.substr(0, kBearer.size()), kBearer);
}
std::string_view without_bearer(std::string_view header) {
  return header.substr(is_bearer(header) ? kBearer.size() : 0);
}

/// A proxy logs a person in by a cookie, which the browser also sends for the pages of other sites
/// (cross-site request forgery).
bool is_from_other_site(const Request& request) {
  const std::string_view site = request.header("Sec-Fetch-Site"), origin = request.header("Origin");
  if (!site.empty()) return site != "same-origin" && site != "none";
  return !origin.empty() && !origin.ends_with("://" + std::string(request.header("Host")));
}

bool is_within_topics(const config::ApiToken& token, const admin::Question& question) {
  const std::span<const admin::Message> messages = admin::messages_of(question);
  const auto is_within = [&token](const admin::Message& message) {
    return std::ranges::any_of(token.topics, [&](const auto& filter) {
      return topic::matches(filter, message.topic) ||
             topic::matches(filter, topic::destination_of(message.topic));
    });
  };
  return (!messages.empty() || question.is<admin::PublishBatch>()) &&
         std::ranges::all_of(messages, is_within);
}

/// They run in a tenant, but belong to the operator. A tenant may deal with a sink's dead letters.
bool changes_sink_or_bridge(const admin::Descriptor& operation, admin::Question& question) {
  if (operation.role != config::Role::operate && operation.role != config::Role::send) return false;
  const bool shapes_queue = std::string_view(operation.name).ends_with("declare");
  const auto is_operators = [shapes_queue](const admin::FieldRef& field) {
    if (field.kind != admin::FieldRef::Kind::text) return false;
    const std::string_view name = field.text();
    const std::string_view queue = topic::is_shared(name) ? queue::name_in(name) : name;
    return auth::is_operators_session(name) || auth::is_operators_queue(queue) ||
           (shapes_queue && queue.starts_with(config::kSinkDeadQueue));
  };
  return std::ranges::any_of(operation.parameters(question), [&](const admin::Parameter& one) {
    constexpr std::string_view kNames[] = {"id",      "client", "client_id",
                                           "clients", "name",   "dead_letters"};
    if (std::ranges::count(kNames, std::string_view(one.name)) == 0) return false;
    const admin::FieldRef field = one.field();
    if (field.kind != admin::FieldRef::Kind::list) return is_operators(field);
    return std::ranges::any_of(field.items(), is_operators);
  });
}

/// Clears admin::kPayloadFields in an answer, at any depth. This is generic so that answer types
/// added later cannot leak payloads.
void drop_payloads(const admin::FieldRef& value) {
  if (std::ranges::count(admin::kPayloadFields, value.name) > 0) {
    SKALD_ASSERT(value.kind == admin::FieldRef::Kind::text);
    value.text().clear();
  }
  for (const admin::FieldRef& item : value.items()) drop_payloads(item);
}

Response response_of(admin::Answer answer) {
  if (const auto* refused = answer.get_if<admin::Refused>()) {
    return error_response(409, "refused", refused->reason);
  }
  if (const auto* page = answer.get_if<admin::History>();
      page != nullptr && page->format != "table") {
    Response response = json_response(200, admin::lines_of(*page, true));
    response.type = admin::kHistoryTypes[page->format == "csv" ? 2 : 1];
    if (page->more) response.headers = "Skald-Next: " + page->next + "\r\n";
    return response;
  }
  const bool is_whole = has_set_up(answer);
  std::string text = admin::json_of(std::move(answer));
  if (!is_whole && text.size() > kAnswerMax) {
    return error_response(409, "too_large",
                          "the answer is too large; ask for fewer rows by `limit`");
  }
  return json_response(200, std::move(text));
}

Response ctl_response(std::string bytes) {
  Response response = json_response(200, std::move(bytes));
  response.type = kCtlType;
  return response;
}

/// The encoding takes more room than JSON. A page of a backup has at least one whole record.
Response ctl_response_of(admin::Answer answer) {
  const bool is_whole = answer.is<admin::RangeCopy>() || has_set_up(answer);
  std::string bytes = admin::encode(std::move(answer));
  if (is_whole || bytes.size() <= 4 * kAnswerMax) return ctl_response(std::move(bytes));
  return error_response(409, "too_large", "the answer is too large; ask for fewer rows by --limit");
}

/// `skald ctl` may also restart nodes, and copy ranges with all their payloads, password hashes and
/// stored secrets. That needs the highest role, and is forbidden to tenants.
const admin::Descriptor* operation_of(const Request& request) {
  static const std::vector<admin::Descriptor> kOfCtl = [] {
    std::vector<admin::Descriptor> all = admin::descriptors();
    for (admin::Descriptor& one : all) {
      if (is_step_of_ctl(one.name)) one.role = config::Role::operate;
    }
    return all;
  }();
  const admin::Descriptor* found = admin::find_descriptor(request.path.substr(kRoot.size()));
  if (found == nullptr || request.content_type != kCtlType) return found;
  return &kOfCtl[found - admin::descriptors().data()];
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
  awaits_records_ = !is_current && as_of.first == 0;
  if (std::exchange(stored_as_of_, as_of) == as_of) return;
  creations_.take_ended(table);
  stored_.clear();
  revoked_ = auth::revoked_tokens(table);
  if (records::is_unconfirmed(table)) return;
  for (const auto& [name, value] : table.all(records::Kind::token)) {
    auto token = config::read_api_token(name + " " + value);
    if (!token) continue;  // the token is disabled
    stored_.push_back(std::move(*token));
  }
}

/// The reply has the token, or a refusal, or neither if the request has no token that is known.
ApiHandler::Reply ApiHandler::token_of(const Request& request) const {
  const auto now = [](Response response) { return Reply{std::move(response), {}, nullptr, {}}; };
  if (distrusts(request)) {
    return now(error_response(403, "forbidden",
                              "tokens from other machines need HTTPS. Set [admin] "
                              "certificate_file, or `trusted_network = true` if nobody else can "
                              "read the network"));
  }
  const config::ApiToken* token = is_bearer(request.authorization)
                                      ? find(hash_of(without_bearer(request.authorization)))
                                      : nullptr;
  if (const std::string signed_token(token == nullptr && logins_.is_on()
                                         ? without_bearer(request.header(logins_.header()))
                                         : "");
      auth::TokenRules::looks_like_token(signed_token)) {
    if (is_from_other_site(request))
      return now(error_response(403, "forbidden", "a page of another site has sent this"));
    const std::string hash = hash_of(signed_token);
    const auth::LoginAnswer answer =
        logins_.check(signed_token, hash, request.from, now_ms_, wall_ms_);
    if (answer.result == auth::ServiceResult::failed)
      return now(error_response(503, "busy", answer.why));
    if (answer.result != auth::ServiceResult::allow) return now(unauthorized(answer.why));
    token = logins_.find(hash);
  }
  if (token == nullptr) return {};
  if (token->has_expired(wall_ms_)) return now(unauthorized("the token has expired"));
  Reply reply{{}, {}, nullptr, *token};
  // The other tokens end with their tenant, so only a request that waits can become outdated.
  if (!token->is_person) reply.token->signed_ms = creations_.since_ms(token->tenant);
  return reply;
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
  return found != nullptr && std::ranges::count(revoked_, found->hash) == 0 ? found : nullptr;
}

/// True if the token depends on records that may be outdated.
bool ApiHandler::is_in_doubt(const config::ApiToken& token) const {
  return !stored_as_of_.second &&
         (!token.tenant.empty() ||
          (!token.is_person &&
           std::ranges::count(tokens_, token.hash, &config::ApiToken::hash) == 0));
}

ApiHandler::Reply ApiHandler::identify(const Request& request) const {
  const auto now = [](Response response) { return Reply{std::move(response), {}, nullptr, {}}; };
  if (request.path.substr(kRoot.size()) == "openapi.json") {
    return now(is_get(request) ? json_response(200, openapi_document()) : wrong_method("GET"));
  }
  Reply reply = token_of(request);
  if (reply.response) return reply;
  const std::optional<config::ApiToken>& token = reply.token;
  if (!token && awaits_records_ && !request.authorization.empty())
    return now(error_response(503, "no_majority", "this node cannot check stored tokens yet"));
  if (tokens_.empty() && stored_.empty() && !logins_.is_on()) {
    return now(error_response(
        403, "no_tokens",
        "this node has no API tokens. Run `skald ctl token add`; or run `skald token`, add the "
        "line that it prints to the configuration, and reload the node. After a salvage, stored "
        "tokens wait for `skald ctl confirm`"));
  }
  if (!token) return now(unknown_token(request));
  if (!token->tenant.empty() && !is_active_(token->tenant)) {
    return now(
        is_in_doubt(*token)
            ? error_response(503, "no_majority", "this node cannot check the token's tenant now")
            : unauthorized("the token's tenant is disabled, or does not exist"));
  }
  return is_outdated(*token) ? now(outdated_response()) : reply;
}

ApiHandler::Reply ApiHandler::take(const Request& request, const Result<Arguments>* parsed) const {
  Reply known = identify(request);
  return known.token ? take_with(std::move(*known.token), request, parsed) : known;
}

ApiHandler::Reply ApiHandler::take_with(config::ApiToken token, const Request& request,
                                        const Result<Arguments>* parsed) const {
  const auto now = [&token](Response response) {
    response.headers += token_headers(token);
    return Reply{std::move(response), {}, nullptr, token};
  };
  const bool is_ctl = request.content_type == kCtlType && request.method == "POST";
  if (is_ctl && request.path == kRoot) {
    const bool has_status =
        token.tenant.empty() && config::includes(token.role, config::Role::read);
    return now(ctl_response(std::string(has_status ? "status" : kNoStatus)));
  }
  const auto* const operation = operation_of(request);
  if (operation == nullptr || !operation->role) {
    return now(error_response(404, "not_found", "no such operation; see /api/openapi.json"));
  }
  if (!is_ctl && operation->method() != (is_get(request) ? "GET" : request.method)) {
    return now(wrong_method(operation->method()));
  }
  const bool is_confined = !token.tenant.empty();
  if (is_confined && operation->confine == nullptr) return now(beyond_tenant(token));
  const bool sends = token.role == config::Role::send &&
                     std::string_view(operation->task) == admin::kReceiptsTask.title;
  if (!sends && !config::includes(token.role, *operation->role))
    return now(lacks_role(token, *operation->role));
  if (is_in_doubt(token)) {
    if (operation->role != config::Role::read) {
      return now(error_response(503, "no_majority",
                                "this node reaches no majority of its cluster, so stored tokens "
                                "and those of tenants may only read"));
    }
    token.role = config::Role::read;
  }
  Result<admin::Question> question =
      parsed ? read(*operation, *parsed) : read(*operation, arguments_of(request));
  if (!question) return now(error_response(400, "bad_request", question.error().message));
  if (is_confined && !operation->confine(*question, token.tenant)) return now(beyond_tenant(token));
  if (is_confined && changes_sink_or_bridge(*operation, *question))
    return now(forbidden(token, "is that of a tenant, and may not change a sink or a bridge"));
  if (token.role == config::Role::publish && !is_within_topics(token, *question))
    return now(forbidden(token, "may not publish to this topic"));
  if (sends && !admin::confine_to_topics(*question, token.topics))
    return now(forbidden(token, "may not use this topic, response topic or correlation data"));
  if (auto* diff = question->get_if<admin::DiffSetUp>())
    diff->compares_secrets = config::includes(token.role, config::Role::operate);
  if (auto* one = question->get_if<admin::Publish>()) one->token_name = token.name;
  if (auto* batch = question->get_if<admin::PublishBatch>()) batch->token_name = token.name;
  return {{}, std::move(*question), operation, std::move(token)};
}

bool ApiHandler::may_watch(std::string_view hash, std::string_view tenant) const {
  const config::ApiToken* const token = logins_.find(hash) ? logins_.find(hash) : find(hash);
  return token != nullptr && !token->has_expired(wall_ms_) &&
         config::includes(token->role, config::Role::watch) && !is_in_doubt(*token) &&
         !(token->is_person && is_outdated(*token)) &&
         (token->tenant.empty() || (token->tenant == tenant && is_active_(token->tenant)));
}

ApiHandler::Reply ApiHandler::identify_for_metrics(const Request& request) const {
  Reply reply = token_of(request);
  if (!reply.token) {
    if (!reply.response) reply.response = unknown_token(request);
  } else if (!reply.token->tenant.empty()) {
    reply.response = beyond_tenant(*reply.token);
  } else if (!config::includes(reply.token->role, config::Role::read)) {
    reply.response = lacks_role(*reply.token, config::Role::read);
  }
  return reply;
}

Response outdated_response() {
  return unauthorized("the token is older than its tenant, or lacks the claim iat");
}

Result<Arguments> arguments_of(const Request& request) {
  Arguments arguments;
  SKALD_RETURN_IF_ERROR(add_query(request.query, arguments));
  if (request.content_type.starts_with(kBytesType)) {
    arguments.insert_or_assign("payload", request.body);
  } else if (request.content_type == kCtlType) {
    SKALD_RETURN_IF_ERROR(add_query(request.body, arguments));
  } else if (!request.body.empty()) {
    SKALD_RETURN_IF_ERROR(add_json(request.body, arguments));
  }
  return arguments;
}

bool may_send_set_up(const config::ApiToken& token, const Request& head) {
  const std::string_view name = std::string_view(head.path).substr(kRoot.size());
  return std::ranges::any_of(std::array{admin::DiffSetUp::kInfo, admin::ApplySetUp::kInfo},
                             [&](const admin::OperationInfo& one) {
                               return name == one.name && token.tenant.empty() &&
                                      config::includes(token.role, *one.role);
                             });
}

bool has_set_up(const admin::Answer& answer) {
  return answer.is<admin::Exported>() || answer.is<admin::Differences>();
}

Response response_to(admin::Answer answer, const config::ApiToken& token, bool is_ctl) {
  // The role `send` reaches no payloads but the answers to commands within its topics.
  if (!config::includes(token.role, config::Role::watch) && token.role != config::Role::send)
    drop_payloads(answer.record());
  Response response = is_ctl ? ctl_response_of(std::move(answer)) : response_of(std::move(answer));
  response.headers += token_headers(token);
  return response;
}

std::string holder_of(const config::ApiToken& token, const std::string& from) {
  return (token.is_person ? "the person \"" : "the token \"") + token.name + "\"" +
         (token.tenant.empty() ? "" : " of the tenant " + token.tenant) + " from " + from;
}

std::string token_headers(const config::ApiToken& token) {
  std::string headers = "Skald-Role: " + std::string(config::name_of(token.role)) + "\r\n";
  if (!token.tenant.empty()) headers += "Skald-Tenant: " + token.tenant + "\r\n";
  return headers;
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
