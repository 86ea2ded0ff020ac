// The filters of a script, such as `| grep`, which cut an output down to what a case is about.
#pragma once

#include <map>
#include <string>

#include "tests/scripts/runner/words.h"

namespace skald::script {

/// The values of `| set NAME`, by their name in braces.
using Variables = std::map<std::string, std::string>;

/// `words` are the filter's name and arguments. Throws ScriptError.
Lines filtered(Lines lines, Words words, Variables& variables);
std::string replaced(std::string text, const std::string& what, const std::string& by);

}  // namespace skald::script
