#include "mqtt/access/auth/service.h"

#include <cstdlib>
#include <memory>
#include <utility>

#include "mqtt/access/auth/json.h"

namespace skald::auth {

namespace {

void put(json_t* object, const char* name, std::string_view text) {
  // JSON cannot hold invalid UTF-8, which a password may contain. Send null then.
  json_t* value = json_stringn(text.data(), text.size());
  json_object_set_new(object, name, value != nullptr ? value : json_null());
}

std::string written(const Json& object) {
  const std::unique_ptr<char, decltype(&std::free)> text(json_dumps(object.get(), JSON_COMPACT),
                                                         &std::free);
  return text ? text.get() : "{}";
}

/// Derives the service's decision from the HTTP status and the JSON body `object`.
ServiceResult result_of(long status, const json_t* object) {
  constexpr long kOk = 200;
  constexpr long kNoContent = 204;
  if (status == kNoContent) return ServiceResult::allow;
  // A wrong URL, a timeout and rate limiting are failures of the request, not denials.
  const bool about_request = status == 404 || status == 408 || status == 429;
  if (status >= 400 && status < 500 && !about_request) return ServiceResult::deny;
  if (status != kOk) return ServiceResult::failed;
  const std::string_view result = text_of(json_object_get(object, "result"));
  if (result == "allow") return ServiceResult::allow;
  if (result == "deny") return ServiceResult::deny;
  return result == "ignore" ? ServiceResult::ignore : ServiceResult::failed;
}

}  // namespace

std::string login_question(const codec::Connect& connect, const Origin& origin) {
  const Json question(json_object());
  put(question.get(), "clientid", connect.client_id);
  if (connect.user_name) put(question.get(), "username", *connect.user_name);
  if (connect.password) put(question.get(), "password", *connect.password);
  put(question.get(), "peerhost", origin.address);
  put(question.get(), "proto_name", "MQTT");
  return written(question);
}

std::string rights_question(const Identity& identity, std::string_view client_id,
                            std::string_view address, const TopicUse& use) {
  const Json question(json_object());
  put(question.get(), "clientid", client_id);
  if (!identity.user.empty()) put(question.get(), "username", identity.user);
  put(question.get(), "tenant", identity.tenant);
  put(question.get(), "peerhost", address);
  put(question.get(), "proto_name", "MQTT");
  put(question.get(), "action", use.action == Action::publish ? "publish" : "subscribe");
  put(question.get(), "topic", use.topic);
  return written(question);
}

LoginAnswer read_login_answer(long status, std::string_view body, const std::string& user,
                              std::uint64_t now_ms, bool null_is_absent) {
  const Json answer = parse_json(body);
  const ServiceResult result = result_of(status, answer.get());
  if (result == ServiceResult::failed) {
    return {result, status == 0 ? "the HTTP service does not answer"
                                : "the HTTP service gives an invalid answer"};
  }
  if (result != ServiceResult::allow) {
    return {result, "refused by the HTTP service", codec::ReasonCode::bad_user_name_or_password};
  }
  const auto claim = [&](const char* name) -> const json_t* {
    return null_is_absent ? member_of(answer.get(), name) : json_object_get(answer.get(), name);
  };
  const json_t* attributes = claim("client_attrs");
  if (json_is_null(attributes))
    return {ServiceResult::deny, "client_attrs is null; see [auth] http_null_is_absent"};
  if (json_is_null(claim("expire_at")))
    return {ServiceResult::deny, "expire_at is null; see [auth] http_null_is_absent"};
  if (attributes != nullptr && !json_is_object(attributes)) {
    return {ServiceResult::deny, "client_attrs from the HTTP service is not an object"};
  }
  const bool is_superuser = json_is_true(member_of(answer.get(), "is_superuser"));
  return read_claims(
      {.credential = kByService, .user = user, .rules = is_superuser ? all_rights() : nullptr},
      {.tenant = json_object_get(attributes, "tenant"),
       .acl = is_superuser ? nullptr : claim("acl"),
       .end = claim("expire_at")},
      now_ms);
}

ServiceResult read_rights_answer(long status, std::string_view body) {
  return result_of(status, parse_json(body).get());
}

}  // namespace skald::auth
