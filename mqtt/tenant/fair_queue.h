// The requests of all tenants to one service. Tenants take turns, and share two budgets (budget.h):
// the bytes that wait, and the number of requests that run at a time.
//
// Does no I/O, and is not thread safe.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/tenant/budget.h"

namespace skald::tenant {

/// Returns the first entry of `lines`, a map by tenant, that follows `last` in a circle and whose
/// tenant has room in `running`. Returns end() if there is none.
auto next_turn(auto& lines, const std::string& last, Budget& running) {
  auto turn = lines.upper_bound(last);
  for (std::size_t left = lines.size(); left > 0 && running.free() > 0; --left, ++turn) {
    if (turn == lines.end()) turn = lines.begin();
    if (running.of(turn->first).room() > 0) return turn;
  }
  return lines.end();
}

template <class Request>
class FairQueue {
 public:
  static constexpr std::uint64_t kWaitingBytes = 16 << 20;

  void set_running_max(std::uint64_t requests) { running_.resize(requests); }

  bool has_room(std::string_view tenant) { return waiting_.of(tenant).room() > 0; }
  /// Requires: has_room(tenant).
  void push(const std::string& tenant, std::size_t bytes, Request request) {
    waiting_.of(tenant).add(bytes);
    lines_[tenant].push_back({std::move(request), bytes});
    ++size_;
  }
  /// Returns the next request that may run. It counts as running until finished().
  std::optional<Request> start() {
    const auto line = next_turn(lines_, last_, running_);
    if (line == lines_.end()) return std::nullopt;
    last_ = line->first;
    running_.of(last_).add(1);
    Request request = pop(line->first, line->second);
    if (line->second.empty()) lines_.erase(line);
    return request;
  }
  void finished(std::string_view tenant) { running_.of(tenant).remove(1); }
  /// Removes and returns each tenant's oldest requests, as long as `is_late(request)` holds.
  std::vector<Request> take_late(const auto& is_late) {
    std::vector<Request> late;
    for (auto& [tenant, line] : lines_) {
      while (!line.empty() && is_late(line.front().request)) late.push_back(pop(tenant, line));
    }
    std::erase_if(lines_, [](const auto& line) { return line.second.empty(); });
    return late;
  }

  /// The number of requests that wait.
  std::size_t size() const { return size_; }
  const Budget& waiting() const { return waiting_; }
  const Budget& running() const { return running_; }

 private:
  struct Entry {
    Request request;
    std::size_t bytes;
  };

  Request pop(const std::string& tenant, std::deque<Entry>& line) {
    Entry first = std::move(line.front());
    line.pop_front();
    waiting_.of(tenant).remove(first.bytes);
    --size_;
    return std::move(first.request);
  }

  Budget waiting_{kWaitingBytes};
  Budget running_;
  std::map<std::string, std::deque<Entry>> lines_;  // none is empty
  std::string last_;                                // the tenant that was served last
  std::size_t size_ = 0;
};

}  // namespace skald::tenant
