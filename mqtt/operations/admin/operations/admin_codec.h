// Encodes and decodes questions and answers (admin.capnp). Pure functions; decoding is safe on
// arbitrary input.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::admin {

std::string encode(Question question);
std::string encode(Answer answer);
/// Decodes a question. If this release does not know it, the error contains the question's name.
Result<Question> decode_question(std::string_view bytes);
/// Decodes the answer to `question`.
Result<Answer> decode_answer(std::string_view bytes, const Question& question);

}  // namespace skald::admin
