// The earlier versions of a bridge's `topics`, which still apply to the messages that were
// collected under them (topic_map.h).
//
// Pure. They are stored as one list of lines, the newest version first, with an empty line after
// each version.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "config/limits.h"

namespace skald::bridge {

using TopicLines = std::vector<std::string>;

inline std::vector<TopicLines> versions_in(const TopicLines& former) {
  std::vector<TopicLines> all(1);
  for (const std::string& line : former)
    line.empty() ? void(all.emplace_back()) : all.back().push_back(line);
  std::erase(all, TopicLines());
  return all;
}

/// Returns `former` after a change of `topics` from `before` to `after`. It keeps kMaxBridgeTopics
/// lines. Beyond that, it first forgets repeated lines of older versions, and then the oldest.
inline TopicLines with_change(const TopicLines& former, const TopicLines& before,
                              const TopicLines& after) {
  if (before == after) return former;
  std::vector<TopicLines> versions = versions_in(former);
  std::erase_if(versions, [&](const TopicLines& one) { return one == before || one == after; });
  versions.insert(versions.begin(), before);
  std::size_t lines = 0;
  for (const TopicLines& one : versions) lines += one.size();
  // A version that has lost lines is no longer recognised, but its other lines still apply.
  for (std::size_t i = versions.size(); i-- > 0 && lines > config::kMaxBridgeTopics;) {
    const TopicLines& newer = i == 0 ? after : versions[i - 1];
    lines -= std::erase_if(versions[i],
                           [&](const auto& line) { return std::ranges::count(newer, line) > 0; });
  }
  TopicLines kept;
  std::size_t room = config::kMaxBridgeTopics;
  for (TopicLines& one : versions) {
    one.resize(std::min(one.size(), room));
    room -= one.size();
    kept.insert(kept.end(), one.begin(), one.end());
    if (!one.empty()) kept.emplace_back();
  }
  return kept;
}

}  // namespace skald::bridge
