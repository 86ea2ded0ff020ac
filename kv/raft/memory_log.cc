#include "kv/raft/memory_log.h"

#include <algorithm>

#include "config/base/assert.h"

namespace skald::raft {

std::optional<Term> MemoryLog::term(Index index) const {
  if (index < base_index_ || index > last_index()) return std::nullopt;
  return index == base_index_ ? base_term_ : entries_[index - base_index_ - 1].term;
}

Fetch MemoryLog::entries(Index low, Index high, std::size_t bytes_max) const {
  SKALD_ASSERT(low < high);
  SKALD_ASSERT(high <= last_index() + 1);
  if (low <= base_index_) return {Fetch::Status::kCompacted, {}};
  const auto first = entries_.begin() + static_cast<std::ptrdiff_t>(low - base_index_ - 1);
  const auto last = first + static_cast<std::ptrdiff_t>(high - low);
  auto end = first + 1;
  for (std::size_t bytes = first->bytes(); end != last && (bytes += end->bytes()) <= bytes_max;)
    ++end;
  return {Fetch::Status::kOk, {first, end}};
}

void MemoryLog::append(const std::vector<Entry>& entries) {
  if (entries.empty()) return;
  const Index first = entries.front().index;
  SKALD_ASSERT(first > base_index_);
  SKALD_ASSERT(first <= last_index() + 1);
  entries_.resize(first - base_index_ - 1);
  for (const Entry& entry : entries) {
    SKALD_ASSERT(entry.index == last_index() + 1);
    entries_.push_back(entry);
  }
}

void MemoryLog::reset(Index index, Term term) {
  base_index_ = index;
  base_term_ = term;
  entries_.clear();
}

void MemoryLog::compact(Index index) {
  SKALD_ASSERT(index <= last_index());
  if (index <= base_index_) return;
  const Term term_there = *term(index);
  entries_.erase(entries_.begin(),
                 entries_.begin() + static_cast<std::ptrdiff_t>(index - base_index_));
  base_index_ = index;
  base_term_ = term_there;
}

}  // namespace skald::raft
