// `skald ctl sink backfill`: asks for page after page, and tells how to continue if it must stop.
#pragma once

#include "mqtt/operations/admin/operations/backfill.h"
#include "tools/skald/operator.h"

namespace skald::tools {

/// Returns the exit code.
int run_backfill(const admin::BackfillSink& command, Invocation call);

}  // namespace skald::tools
