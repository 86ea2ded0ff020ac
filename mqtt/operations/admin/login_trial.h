// Answers `login test`: goes through a login by the functions that a real one uses, and reports
// each step.
//
// Does no I/O, but may verify a password. So never call it on a loop.
#pragma once

#include <absl/functional/function_ref.h>

#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/lookup.h"
#include "mqtt/operations/admin/operations/permissions.h"

namespace skald::admin {

using AskDatabase = absl::FunctionRef<auth::LookupResult(const auth::Lookup&)>;

LoginTrial try_login(const TestLogin& test, const auth::Directory& users,
                     const std::vector<config::Listener>& listeners, std::uint64_t now_ms,
                     AskDatabase ask);

}  // namespace skald::admin
