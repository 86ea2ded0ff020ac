// Builds the requests to an HTTP authentication or authorization service, and parses its responses.
//
// Pure. The format is that of EMQX 5 (HTTP authentication and authorization), so that services
// written for EMQX keep working. Requests are POSTed as JSON, with EMQX's field names. An answer
// that cannot be understood grants nothing.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "mqtt/access/auth/authority.h"
#include "mqtt/access/auth/login_answer.h"
#include "mqtt/access/auth/service_rights.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::auth {

std::string login_question(const codec::Connect& connect, const Origin& origin);
std::string rights_question(const Identity& identity, std::string_view client_id,
                            std::string_view address, const TopicUse& use);

/// Parses the service's response to a login request. `status` is the HTTP status, or 0 if no answer
/// came. `user` is the user name that the client sent, if any. `now_ms` is wall-clock time. For
/// `null_is_absent`, see `[auth] http_null_is_absent`.
LoginAnswer read_login_answer(long status, std::string_view body, const std::string& user,
                              std::uint64_t now_ms, bool null_is_absent = false);
ServiceResult read_rights_answer(long status, std::string_view body);

}  // namespace skald::auth
