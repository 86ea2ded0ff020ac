// Takes names as the commands print them: with their tenant in front, and with escapes.
//
// Neither form is unique, because a client id may itself contain a slash or a backslash. So the
// node is asked which of the readings exist. The HTTP API takes only exact names.
#pragma once

#include "tools/skald/operator.h"

namespace skald::tools {

/// Makes the names in `question` exact, and sets its tenant. A name of which no reading exists
/// stays as typed. Fails if a name has several meanings.
Status resolve_names(admin::Question& question, const AskFunction& ask);

}  // namespace skald::tools
