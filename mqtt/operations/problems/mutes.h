// Mutes: an operator's orders that a problem alarms nobody for a time.
//
// Each is a record of the kind `setting`, named "mute/KIND/TENANT/SUBJECT". An empty tenant or
// subject stands for all. Its value is its end, in node time. Bound: kMutesMax.
#pragma once

#include <cstdint>

#include "config/base/result.h"
#include "config/problems/symptoms.h"
#include "mqtt/access/records/command.h"

namespace skald::problem {

inline constexpr std::size_t kMutesMax = 100;

/// The changes that mute `key`, and that erase the mutes that have ended. With an `until_ms` of 0,
/// they end all mutes that `key` covers.
Result<records::Changes> mute(const records::Table& table, const Key& key, std::uint64_t until_ms,
                              std::uint64_t now_ms);
/// The latest end of the mutes that cover the problem; 0 if there are none.
std::uint64_t muted_until_ms(const records::Table& table, const Key& key);

}  // namespace skald::problem
