// Raft's values as text, for golden scripts, traces and logs.
#pragma once

#include <string>

#include "kv/raft/raft.h"

namespace skald::raft {

std::string describe(const Config& config);
std::string describe(const Entry& entry);
std::string describe(const Message& message);
std::string describe(const Write& write);
std::string describe(const Event& event);
std::string describe(const Progress& progress);
const char* describe(Role role);
const char* describe(Refusal refusal);
/// Describes the contents of `ready`, one line per item, in field order. Empty if it has none.
std::string describe(const Ready& ready);

}  // namespace skald::raft
