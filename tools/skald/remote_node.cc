#include "tools/skald/remote_node.h"

#include <curl/curl.h>
#include <jansson.h>

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <utility>

#include "actors/http/trust.h"
#include "config/base/free_by.h"
#include "config/base/hex.h"
#include "config/base/release.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/ranges.h"
#include "mqtt/operations/api/api_handler.h"

namespace skald::tools {
namespace {

/// A text that is not UTF-8 becomes `false`, for which the node names the parameter.
json_t* argument_json(const admin::FieldRef& value) {
  using Kind = admin::FieldRef::Kind;
  if (value.kind == Kind::text) {
    json_t* const text = json_stringn(value.text().data(), value.text().size());
    return text != nullptr ? text : json_false();
  }
  if (value.kind == Kind::flag) return json_boolean(value.flag());
  if (value.kind == Kind::number || value.kind == Kind::id)
    return json_integer(static_cast<json_int_t>(value.number()));
  json_t* const all = value.kind == Kind::list ? json_array() : json_object();
  for (const admin::FieldRef& item : value.items()) {
    if (value.kind == Kind::list) {
      json_array_append_new(all, argument_json(item));
    } else {
      json_object_set_new(all, std::string(item.name).c_str(), argument_json(item));
    }
  }
  return all;
}

std::string argument_text(const admin::FieldRef& value) {
  using Kind = admin::FieldRef::Kind;
  if (value.kind == Kind::text) return value.text();
  if (value.kind == Kind::flag) return value.flag() ? "true" : "false";
  if (value.kind == Kind::number) return std::to_string(value.number());
  if (value.kind == Kind::id) return hex_id(value.number());
  json_t* const list = argument_json(value);
  const std::unique_ptr<char, decltype(&std::free)> text(json_dumps(list, JSON_COMPACT),
                                                         &std::free);
  json_decref(list);
  return text.get();
}

/// Leaves out default values, because the API refuses empty conditions and unknown parameters.
std::string query_of(admin::Question& question) {
  const admin::Descriptor& operation = admin::descriptor_of(question);
  admin::Question plain = operation.question;
  const admin::Parameters defaults = operation.parameters(plain);
  const admin::Parameters given = operation.parameters(question);
  std::string query;
  for (std::size_t i = 0; i < given.size(); ++i) {
    const std::string text = argument_text(given[i].field());
    if (!given[i].required && text == argument_text(defaults[i].field())) continue;
    query.append(given[i].name).append("=");
    for (const char c : text) {
      const std::string_view one(&c, 1);
      c == '%' || c == '&' || c == '+' ? query.append("%" + hex_text(one)) : query.append(one);
    }
    query += '&';
  }
  return query;
}

/// One connection, which is kept between requests. It follows no redirects.
class ApiLink {
 public:
  explicit ApiLink(const RemoteNode& node) : url_(node.url) {
    while (url_.ends_with('/')) url_.pop_back();
    for (const std::string& line :
         {"Authorization: Bearer " + node.token, "Content-Type: " + std::string(api::kCtlType),
          std::string("Expect:")})
      headers_.reset(curl_slist_append(headers_.release(), line.c_str()));
    set(CURLOPT_HTTPHEADER, headers_.get());
    set(CURLOPT_CONNECTTIMEOUT, 10L);
    set(CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(CURLOPT_LOW_SPEED_TIME, 60L);
    set(CURLOPT_ERRORBUFFER, error_);
    set(CURLOPT_WRITEFUNCTION, &receive);
    actors::http::trust_only(curl_.get(), node.ca_file);
  }

  Result<std::string> post(const std::string& operation, const std::string& query) {
    std::string body;
    set(CURLOPT_URL, (url_ + std::string(api::kRoot) + operation).c_str());
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(query.size()));
    set(CURLOPT_POSTFIELDS, query.data());
    set(CURLOPT_WRITEDATA, &body);
    if (const CURLcode code = curl_easy_perform(curl_.get()); code != CURLE_OK) {
      return Error{url_ + ": " + (error_[0] != '\0' ? error_ : curl_easy_strerror(code)) +
                   (code == CURLE_PEER_FAILED_VERIFICATION ? "; see --ca-file" : "")};
    }
    const char* type = nullptr;
    curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &status_);
    curl_easy_getinfo(curl_.get(), CURLINFO_CONTENT_TYPE, &type);
    if (status_ == 200 && type != nullptr && type == api::kCtlType) return body;
    if (operation.empty() && (status_ == 200 || status_ == 404))
      return Error{url_ + ": this is not the [admin] port of a node, or its release has no --url"};
    json_t* const json = json_loadb(body.data(), body.size(), 0, nullptr);
    const char* const said =
        json_string_value(json_object_get(json_object_get(json, "error"), "message"));
    const Error error{said != nullptr ? said
                                      : url_ + ": HTTP status " + std::to_string(status_) + ": " +
                                            body.substr(0, 200)};
    json_decref(json);
    return error;
  }
  /// True if the token lacked the right for the last request.
  bool is_forbidden() const { return status_ == 403; }

 private:
  void set(CURLoption option, auto value) { curl_easy_setopt(curl_.get(), option, value); }
  static std::size_t receive(char* bytes, std::size_t, std::size_t size, void* body) {
    static_cast<std::string*>(body)->append(bytes, size);
    return size;
  }

  std::string url_;
  long status_ = 0;
  char error_[CURL_ERROR_SIZE] = {};
  std::unique_ptr<curl_slist, FreeBy<curl_slist_free_all>> headers_;
  std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> curl_{curl_easy_init(), &curl_easy_cleanup};
};

/// Every command first asks for the status. All but these use it only for the names of nodes.
bool is_about_cluster(const std::string& command) {
  if (const admin::Descriptor* operation = admin::find_descriptor(command))
    return operation->confine == nullptr;
  return command == "nodes" || command == "ranges" || command == "backup" || command == "restart";
}

Error only_by_socket(const std::string& command) {
  return {"the HTTP API does not offer `" + command +
          "`; run it on the node's machine, with --data"};
}

}  // namespace

Result<AskFunction> connect_by_url(const RemoteNode& node, const std::string& command) {
  const admin::Descriptor* const named = admin::find_descriptor(command);
  if (command == "rebalance" || (named != nullptr && !named->role)) return only_by_socket(command);
  if (!node.url.starts_with("https://") && !node.url.starts_with("http://"))
    return Error{"--url or SKALD_URL must begin with https:// or http://"};
  if (node.token.empty()) return Error{"a URL needs a token: set SKALD_TOKEN, or use --token"};
  if (std::ranges::any_of(node.token, [](char c) { return c <= ' '; }))
    return Error{"the token has a space or a line break"};
  const auto link = std::make_shared<ApiLink>(node);
  const Result<std::string> reach = link->post("", "");
  SKALD_RETURN_IF_ERROR(reach);
  if (command == "backup") {
    // A backup retries after errors, so find a missing right first, with an invalid request.
    const auto allowed = link->post(admin::CopyRange::kInfo.name, "invalid=");
    if (!allowed && link->is_forbidden()) return allowed.error();
  }
  const bool skips_status = *reach == api::kNoStatus && !is_about_cluster(command);
  return AskFunction([link, skips_status](admin::Question question) -> Result<admin::Answer> {
    if (skips_status && question.is<admin::ShowStatus>()) {
      admin::ClusterStatus unknown{};
      unknown.level = unknown.supported_level = kRelease.level;
      return admin::Answer(std::move(unknown));
    }
    const admin::Descriptor& operation = admin::descriptor_of(question);
    if (!operation.role && !api::is_step_of_ctl(operation.name))
      return only_by_socket(operation.name);
    const Result<std::string> bytes = link->post(operation.name, query_of(question));
    SKALD_RETURN_IF_ERROR(bytes);
    return admin::decode_answer(*bytes, question);
  });
}

}  // namespace skald::tools
