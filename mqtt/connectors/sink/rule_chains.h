// Warns of a rule whose rows seem to match another rule, which never gets them
// (docs/guides/rules.md). The topics of the rows are guessed from the texts in the SQL. Pure.
#pragma once

#include <string>
#include <vector>

#include "config/options.h"

namespace skald::sink {

/// At most one line for each rule.
std::vector<std::string> warnings_of_chains(const config::Options& options);

}  // namespace skald::sink
