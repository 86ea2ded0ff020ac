// `skald ctl backup FILE`: copies sessions and retained messages of a running cluster into a file.
// `skald ctl verify FILE` checks such a file.
#pragma once

#include <string>

#include "tools/skald/operator.h"

namespace skald::tools {

/// Writes a backup to `file`, fetching at most `megabytes` per second. An existing file is replaced
/// only when the backup is complete and on disk. Prints the number of ranges and bytes, as JSON if
/// `json` is set. If `file` is "-", the backup goes to standard output and the summary to standard
/// error. Returns the exit code.
int back_up(const std::string& file, std::uint64_t megabytes, bool json, const AskFunction& ask);

/// Prints what the backup holds, or why it cannot be restored. Returns the exit code.
int verify(const std::string& file, bool json);

}  // namespace skald::tools
