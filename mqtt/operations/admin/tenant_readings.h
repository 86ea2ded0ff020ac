// What a node has counted for one tenant, for `meters`, `limits` and `usage`. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace skald::admin {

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
using ReadingsByTenant = std::map<std::string, TenantReadings, std::less<>>;

/// Up to `most` tenants, from `first` on.
inline ReadingsByTenant page_of(const ReadingsByTenant& all, std::string_view first,
                                std::size_t most) {
  ReadingsByTenant some;
  for (auto at = all.lower_bound(first); at != all.end() && some.size() < most; ++at)
    some.insert(*at);
  return some;
}

}  // namespace skald::admin
