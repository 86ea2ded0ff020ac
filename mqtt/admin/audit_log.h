// Records operators' requests in the log and in the journal. Use it only on the control loop.
#pragma once

#include <optional>
#include <string>

#include "mqtt/admin/operations/question.h"
#include "mqtt/journal/buffer.h"

namespace skald::actors {

/// Call it before the request runs, so that it is logged even if it is never answered. `tenant` is
/// that of the token. If it returns an event, pass that to audit_outcome().
std::optional<journal::Event> audit_request(journal::Buffer& entries,
                                            const admin::Question& question, const std::string& by,
                                            const std::string& tenant);
void audit_outcome(journal::Buffer& entries, journal::Event request, bool is_done);

}  // namespace skald::actors
