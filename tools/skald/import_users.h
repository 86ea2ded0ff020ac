// Imports users in bulk into a running node, and thus into its cluster.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "mqtt/access/auth/emqx_users.h"
#include "mqtt/operations/admin/operations/users.h"
#include "tools/skald/operator.h"

namespace skald::tools {

/// Reads a file of users as lines for import_users(). A file of EMQX is translated so that each
/// user keeps its number: its clear passwords are hashed, and notes go to standard error.
Result<std::string> read_user_lines(const std::string& file, const admin::ImportUsers& model,
                                    const auth::EmqxOptions& emqx);

/// The effects that import_users() would have. Requires: `call` is a dry run.
Result<admin::Differences> plan_import(std::string_view lines, admin::ImportUsers model,
                                       Invocation call);

/// Imports the users in `lines` in batches. Each request is a copy of `model` with one batch of
/// lines, and `saved` is called with each answer. Stops at the first batch that fails; the error
/// says how many lines were imported.
Status import_users(std::string_view lines, admin::ImportUsers model, const AskFunction& ask,
                    const std::function<void(const admin::Saved&)>& saved);

/// Imports the configuration of Mosquitto's dynamic security plug-in from `text`, and prints a
/// summary.
Status import_dynamic_security(std::string_view text, const std::string& data_dir);

}  // namespace skald::tools
