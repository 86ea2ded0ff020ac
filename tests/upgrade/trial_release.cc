// The test binary `skald-trial` imitates the next release by linking this file instead of
// config/base/release.cc. Once its data format level is raised, it writes log entries, range
// descriptors and backups that the current release refuses.
#include "config/base/release.h"

namespace skald {

constinit const Release kRelease = {"99.0.0-trial", kLevelNow + 1};

}  // namespace skald
