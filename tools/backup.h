// `skald ctl backup FILE`: copies sessions and retained messages of a running cluster into a file.
#pragma once

#include <string>

#include "tools/operator.h"

namespace skald::tools {

/// Asks for one page after the other, at most `megabytes` a second. The file gets its name when it
/// is whole and on disk; an older one of that name is replaced. Prints the number of ranges and
/// bytes, as `json` or in words. The file "-" is standard output; the numbers then go to standard
/// error. Returns the exit code.
int back_up(const std::string& file, std::uint64_t megabytes, bool json, const AskFunction& ask);

}  // namespace skald::tools
