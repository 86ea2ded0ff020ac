// The front desk of the HTTP API: who may ask what, and what is answered.
//
// Pure. A request gives either a response at once, or a question for the admin actor, whose answer
// response_to() turns into a response. Every request needs a token, but for the OpenAPI document.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "actors/admin/descriptor.h"
#include "actors/http/exchange.h"
#include "config/api_token.h"
#include "mqtt/records/table.h"

namespace skald::api {

using actors::http::Request;
using actors::http::Response;

inline constexpr std::string_view kRoot = "/api/";

class Desk {
 public:
  struct Reply {
    std::optional<Response> response;              ///< absent: for the answer to `question`
    std::optional<admin::Question> question;       ///< for the admin actor
    const admin::Descriptor* operation = nullptr;  ///< of the question
    std::optional<config::ApiToken> token;         ///< of the request, if it is valid
  };

  /// Entries of `[admin] tokens`, which are valid.
  explicit Desk(const std::vector<std::string>& tokens) { set_tokens(tokens); }
  void set_tokens(const std::vector<std::string>& tokens);
  /// The stored tokens. Unless the table `is_current`, they may have been revoked, and only read.
  void set_records(const records::Table& table, bool is_current);

  /// Requires: the path begins with kRoot.
  Reply take(const Request& request) const;
  /// Whether a token with this hash is there, with this role or a higher one. A stream that
  /// outlasts a reload needs that.
  bool grants(std::string_view hash, config::Role role) const;

 private:
  const config::ApiToken* token_of(const Request& request) const;
  const config::ApiToken* find(std::string_view hash) const;

  std::vector<config::ApiToken> tokens_;
  std::vector<config::ApiToken> stored_;
  std::pair<std::uint64_t, bool> stored_as_of_;  // the revision, and whether it was current
};

/// For a token of this role: below `watch`, without payloads.
Response response_to(admin::Answer answer, config::Role role);
/// Tells the page the role of its token. With its line break.
std::string role_header(config::Role role);
/// {"error": {"code": ..., "message": ...}}
Response error_response(int status, std::string_view code, std::string_view message);

}  // namespace skald::api
