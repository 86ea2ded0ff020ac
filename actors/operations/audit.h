// Formats an operator's command for the audit log. Pure.
#pragma once

#include <string>

#include "actors/operations/question.h"

namespace skald::admin {

/// Describes the command in one line, without secrets, hashes or payloads. An example is `ban
/// kind="client" name="meter-7"`. Returns an empty string unless the question is a command
/// (Descriptor::is_command()) that asks for a change.
std::string audit_text(Question question);

}  // namespace skald::admin
