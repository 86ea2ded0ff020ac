// Decides what the audit log and the journal say about an operator's request.
#pragma once

#include <optional>
#include <string>

#include "mqtt/operations/admin/operations/question.h"
#include "mqtt/state/journal/entry.h"

namespace skald::admin {

struct Audit {
  journal::Kind kind = journal::Kind::command;  ///< or `read` or `publish`
  std::string text;  ///< the request with its parameters, escaped; secrets and payloads are hidden
};

/// Absent for a question that changes nothing and shows no messages.
std::optional<Audit> audit_of(Question question);

}  // namespace skald::admin
