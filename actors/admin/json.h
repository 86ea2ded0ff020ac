// Answers as JSON. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "actors/admin/questions.h"

namespace skald::admin {

/// Indented, with a line break at the end. Ids are strings of 16 hexadecimal digits, as in the log;
/// an id of 0 is null.
std::string json_of(Answer answer);
std::string json_of(std::vector<NodeSeen> nodes);
std::string json_of(std::vector<RangeSeen> ranges);
/// On one line, without a line break.
std::string json_line_of(RetainedMessage message);
std::string json_line_of(TraceLine line);

}  // namespace skald::admin
