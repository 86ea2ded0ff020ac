// The requests of all tenants to one service. Tenants take turns, and so do the sources within a
// tenant: its users or addresses. The waiting requests share a pool, and the running ones a budget.
//
// Does no I/O, and is not thread safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/access/tenant/budget.h"
#include "mqtt/access/tenant/fair_pool.h"

namespace skald::tenant {

template <class Request>
class FairQueue {
 public:
  static constexpr std::uint64_t kWaitingBytes = 16 << 20;

  void set_running_max(std::uint64_t requests) { running_.resize(requests); }

  /// Returns the requests that are refused for lack of room, which may include this one.
  std::vector<Request> push(const std::string& tenant, const std::string& source, std::size_t bytes,
                            Request request) {
    std::vector<Request> refused;
    for (Entry& one :
         waiting_.put(++last_number_, {tenant, source}, {&running_.of(tenant), std::move(request)},
                      bytes + source.size() + 2 * kHolderBytes))
      refused.push_back(std::move(one.request));
    return refused;
  }
  /// Returns the next request that may run. It counts as running until finished().
  std::optional<Request> start() {
    if (running_.free() == 0) return std::nullopt;
    auto next = waiting_.take_next([](const Entry& one) { return one.running->room() > 0; });
    if (!next) return std::nullopt;
    next->running->add(1);
    return std::move(next->request);
  }
  void finished(std::string_view tenant) { running_.of(tenant).remove(1); }
  /// Removes and returns the oldest requests, as long as `is_late(request)` holds.
  std::vector<Request> take_late(const auto& is_late) {
    std::vector<Request> late;
    const auto& all = waiting_.entries();
    while (!all.empty() && is_late(all.begin()->second.item.request))
      late.push_back(waiting_.take(all.begin()->first)->request);
    return late;
  }

  /// The number of requests that wait.
  std::size_t size() const { return waiting_.entries().size(); }
  std::size_t waiting_bytes() const { return waiting_.held(); }
  const Budget& running() const { return running_; }

 private:
  struct Entry {
    Budget::Account* running = nullptr;  // of its tenant
    Request request{};
  };

  Budget running_;
  FairPool<std::uint64_t, Entry> waiting_{GivesWay::newest, kWaitingBytes, 4096};
  std::uint64_t last_number_ = 0;
};

}  // namespace skald::tenant
