// Whether a data directory has anything that a client would miss.
#pragma once

#include "config/base/result.h"
#include "kv/store/data_directory.h"

namespace skald::actors {

/// False: no persistent session, no declared queue and no retained message. Looks at the
/// databases and closes them again. State that a kill kept from being flushed counts as something,
/// if a client had to do with it.
Result<bool> keeps_something(store::DataDirectory& directory);

}  // namespace skald::actors
