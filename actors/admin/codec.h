// Questions and answers as bytes, for the socket of `skald ctl`, and answers as JSON.
//
// Pure functions. Decoding takes any bytes. A node and a `skald ctl` of different versions may not
// understand each other; the error says so.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "actors/admin/answers.h"
#include "config/base/result.h"

namespace skald::admin {

std::string encode(Question question);
std::string encode(Answer answer);
Result<Question> decode_question(std::string_view bytes);
Result<Answer> decode_answer(std::string_view bytes);

/// Indented, with a line break at the end. Ids are strings of 16 hexadecimal digits, as in the log;
/// an id of 0 is null.
std::string json_of(Answer answer);
std::string json_of(std::vector<NodeSeen> nodes);
std::string json_of(std::vector<RangeSeen> ranges);
/// On one line, without a line break.
std::string json_line_of(RetainedMessage message);
std::string json_line_of(TraceLine line);

}  // namespace skald::admin
