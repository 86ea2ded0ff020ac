// The HTTP port's rules for requests without a token, and from other machines.
//
// Pure. An upgrade must not lock out programs, so a key that is unset closes only with the raise of
// the level.
#pragma once

#include <functional>

#include "config/options.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/operations/api/exchange.h"

namespace skald::api {

/// True if other machines may send tokens in clear text.
bool trusts_network(const config::AdminOptions& options, const records::Table& table);
/// True if /metrics needs no token. `metrics` makes its answer.
bool has_public_metrics(const config::AdminOptions& options, const auth::Directory& users,
                        const std::function<Response()>& metrics);

}  // namespace skald::api
