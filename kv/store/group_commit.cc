#include "kv/store/group_commit.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace skald::store {
namespace {

/// A log entry counts as the size of its command plus this overhead.
constexpr std::size_t kEntryExtraBytes = 64;

/// True if `more` simply continues where `write` ends, so that the two can be merged.
bool continues(const ReplicaWrite& write, const ReplicaWrite& more) {
  if (write.remove || more.remove || more.restart_at || more.meta) return false;
  if (write.truncate_to && !more.entries.empty() && write.entries.empty()) return false;
  if (more.entries.empty() || write.entries.empty()) return true;
  return more.entries.front().index == write.entries.back().index + 1;
}

void extend(ReplicaWrite& write, ReplicaWrite& more) {
  write.entries.insert(write.entries.end(), std::make_move_iterator(more.entries.begin()),
                       std::make_move_iterator(more.entries.end()));
  if (more.truncate_to) write.truncate_to = more.truncate_to;
  if (more.hard_state) write.hard_state = more.hard_state;
}

}  // namespace

std::size_t weight(const WriteSet& set) {
  std::size_t bytes = 0;
  for (const ReplicaWrite& write : set.replicas) {
    for (const LogEntry& entry : write.entries) bytes += entry.data.size() + kEntryExtraBytes;
  }
  return bytes;
}

bool merge(WriteSet& set, WriteSet& more) {
  const auto of = [&set](const ReplicaKey& who) {
    return std::find_if(set.replicas.begin(), set.replicas.end(),
                        [&](const ReplicaWrite& write) { return write.who == who; });
  };
  for (const ReplicaWrite& write : more.replicas) {
    const auto there = of(write.who);
    if (there != set.replicas.end() && !continues(*there, write)) return false;
  }
  for (ReplicaWrite& write : more.replicas) {
    const auto there = of(write.who);
    if (there == set.replicas.end()) {
      set.replicas.push_back(std::move(write));
    } else {
      extend(*there, write);
    }
  }
  for (RecordWrite& write : more.records) set.records.push_back(std::move(write));
  return true;
}

}  // namespace skald::store
