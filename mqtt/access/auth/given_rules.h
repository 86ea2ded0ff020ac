// Reads the permissions that a token or an HTTP service gives a client.
//
// Pure. The format is that of EMQX, in both of its forms, so that tokens and services made for it
// keep working:
//
//   {"pub": ["a/${clientid}"], "sub": ["b/#"], "all": ["c"]}         nothing else is allowed
//   [{"permission": "allow", "action": "publish", "topic": "a"}]     the first that fits decides
//
// A topic that begins with `eq ` is matched literally (Rule::literal). In the second form, a topic
// that matches no rule is left to the ACL file, or refused if there is no such file.
//
// In JSON, Skald does not evaluate conditions such as `qos`, `retain` or `ipaddr`. To be safe, it
// ignores an allow rule that has one, and applies such a deny rule unconditionally.
#pragma once

#include <memory>

#include "config/base/result.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/access/auth/rights.h"

namespace skald::auth {

/// The maximum number of rules for one client. Each costs memory while the client is connected.
inline constexpr std::size_t kMaxGivenRules = 1000;

Result<GivenRulesRef> read_given_rules(const json_t* acl);

/// Appends a rule of the second form. Requires: the last of the sets is of Dialect::emqx.
Status add_emqx_rule(GivenRules& given, std::string_view permission, std::string_view action,
                     std::string_view topic, const Conditions& conditions);

}  // namespace skald::auth
