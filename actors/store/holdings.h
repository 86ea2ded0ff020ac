// Checks whether a data directory holds data of clients or operators that would be lost if it were
// emptied.
#pragma once

#include "config/base/result.h"
#include "kv/store/data_directory.h"

namespace skald::actors {

/// Returns true if the directory has a persistent session, a declared queue, a retained message or
/// an operator's record. Commands of clients and operators that are only in the log, as after a
/// kill, count too. Opens the databases and closes them again.
Result<bool> keeps_something(store::DataDirectory& directory);

}  // namespace skald::actors
