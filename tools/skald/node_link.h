// How the commands of `skald ctl` reach their node, and wait. Scripts run the same commands against
// a simulated node, in virtual time (tests/scripts/README.md).
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::tools {

/// Sends a question to the node, and returns its answer.
using AskFunction = std::function<Result<admin::Answer>(admin::Question)>;

/// A refusal becomes an error.
template <class Question>
auto fetch(const AskFunction& ask, const Question& question) {
  return admin::expect<typename Question::Answer>(ask(question));
}

std::uint64_t steady_ms();
/// A signal that is handled ends it early.
void sleep_ms(std::uint64_t ms);

struct Timer {
  std::function<std::uint64_t()> now_ms = steady_ms;
  std::function<void(std::uint64_t ms)> sleep = sleep_ms;
};

/// Runs `skald ctl WORDS` against the node behind `ask`, and returns the exit code.
int run_ctl_words(std::vector<std::string> words, const AskFunction& ask, const Timer& timer);

}  // namespace skald::tools
