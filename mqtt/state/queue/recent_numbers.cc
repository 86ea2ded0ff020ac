#include "mqtt/state/queue/recent_numbers.h"

#include <algorithm>

#include "mqtt/state/queue/codec.h"

namespace skald::queue {
namespace {

/// Maximum delay between the expiry of a key and its removal. The delay lets an idle range erase
/// many keys in one command.
constexpr std::uint64_t kEraseLateMs = 10'000;

void unite(std::vector<Recent::Run>& runs, Recent::Run added) {
  if (added.from >= added.to) return;
  const auto first = std::ranges::lower_bound(runs, added.from, {}, &Recent::Run::to);
  auto end = first;
  for (; end != runs.end() && end->from <= added.to; ++end) {
    added = {std::min(added.from, end->from), std::max(added.to, end->to)};
  }
  runs.insert(runs.erase(first, end), added);
}

}  // namespace

bool RecentNumbers::has(const std::string& key, std::uint64_t number) const {
  const auto found = keys_.find(key);
  if (found == keys_.end()) return false;
  const auto& runs = found->second.runs;
  const auto run = std::ranges::upper_bound(runs, number, {}, &Recent::Run::to);
  return run != runs.end() && run->from <= number;
}

void RecentNumbers::add(const std::string& key, std::uint64_t number, std::uint64_t all_below,
                        std::uint64_t now_ms) {
  const auto [at, is_new] = keys_.try_emplace(key);
  Recent& recent = at->second;
  if (is_new) bytes_ += key.size();
  if (changed_.insert(at->first).second) {
    by_time_.erase({recent.until_ms, at->first});
    recent.until_ms = now_ms + kKeepMs;
    by_time_.insert({recent.until_ms, at->first});
  }
  unite(recent.runs, {number, number + 1});
  unite(recent.runs, {0, std::min(all_below, number)});
  for (; recent.runs.size() > kMaxRuns; ++forgotten_) recent.runs.erase(recent.runs.begin() + 1);
}

RecentNumbers::Keys::iterator RecentNumbers::forget(Keys::iterator at) {
  bytes_ -= at->first.size();
  by_time_.erase({at->second.until_ms, at->first});
  return keys_.erase(at);
}

void RecentNumbers::write(Writes& writes, std::size_t writes_max, std::uint64_t now_ms,
                          std::uint32_t level) {
  for (const std::string_view key : changed_) {
    put(writes, std::string(key), encoded(keys_.find(key)->second, level));
  }
  changed_.clear();
  while (!by_time_.empty()) {
    const auto [until_ms, key] = *by_time_.begin();
    const bool is_full = keys_.size() > kMaxKeys || bytes_ > kMaxBytes;
    if (!is_full && (until_ms > now_ms || writes.size() >= writes_max)) return;
    if (until_ms > now_ms) ++forgotten_;
    erase(writes, std::string(key));
    forget(keys_.find(key));
  }
}

std::optional<std::uint64_t> RecentNumbers::next_due_ms() const {
  if (by_time_.empty()) return std::nullopt;
  return by_time_.begin()->first + kEraseLateMs;
}

bool RecentNumbers::load(const range::Record& record) {
  Recent recent;
  if (!decode(record.value, recent)) return false;
  const auto at = keys_.emplace_hint(keys_.end(), record.key, std::move(recent));
  by_time_.insert({at->second.until_ms, at->first});
  bytes_ += record.key.size();
  return true;
}

void RecentNumbers::boundary_changed(const range::Boundary& boundary) {
  for (auto at = keys_.begin(); at != keys_.end();) {
    at = boundary.contains(at->first) ? std::next(at) : forget(at);
  }
}

}  // namespace skald::queue
