// The readings of each tenant that this node has seen, for operators. The monitor updates those
// that have changed, once a second. Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace skald::actors {

struct TenantReadings {
  std::uint64_t retained = 0;  ///< messages, in the whole cluster
  std::uint64_t retained_bytes = 0;
  std::uint64_t clients = 0;
  std::uint64_t since_ms = 0;  ///< the wall time from which the following count
  std::uint64_t connects = 0;
  std::uint64_t received = 0;  ///< PUBLISH packets
  std::uint64_t sent = 0;
  std::uint64_t received_bytes = 0;  ///< of all packets
  std::uint64_t sent_bytes = 0;
};

class SharedTenantReadings {
 public:
  using Table = std::map<std::string, TenantReadings, std::less<>>;

  void set(std::string_view tenant, const TenantReadings& readings) {
    const std::lock_guard lock(mutex_);
    all_[std::string(tenant)] = readings;
  }
  void clear() {
    const std::lock_guard lock(mutex_);
    all_.clear();
  }
  std::optional<TenantReadings> find(std::string_view tenant) const {
    const Table one = page(tenant, 1);
    return one.contains(tenant) ? std::optional(one.begin()->second) : std::nullopt;
  }
  Table page(std::string_view first, std::size_t most) const {
    const std::lock_guard lock(mutex_);
    Table some;
    for (auto at = all_.lower_bound(first); at != all_.end() && some.size() < most; ++at)
      some.insert(*at);
    return some;
  }

 private:
  mutable std::mutex mutex_;
  Table all_;
};

}  // namespace skald::actors
