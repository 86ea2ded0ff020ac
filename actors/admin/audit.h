// The words by which the log names an operator's command. Pure.
#pragma once

#include <string>

#include "actors/admin/questions.h"

namespace skald::admin {

/// `ban kind="client" name="meter-7"`: one line, without secrets, hashes and payloads. Empty: the
/// question changes nothing.
std::string audit_text(Question question);

}  // namespace skald::admin
