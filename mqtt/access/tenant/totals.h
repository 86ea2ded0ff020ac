// The interface through which a node's loops access the shared count of tenants' usage
// (tenant::Usage).
//
// The implementation takes a lock (actors/state/tenant_usage.h). Loops use this interface when a
// connection or subscription begins or ends. They use it for a publish only if the tenant has a
// limit that affects publishing, so other tenants pay nothing on the hot path.
#pragma once

#include <cstdint>
#include <string_view>

#include "config/tenant_settings.h"

namespace skald::tenant {

/// See the functions of the same names in Usage.
class Totals {
 public:
  using Total = config::TenantKey;

  virtual bool take(std::string_view tenant, Total total) = 0;
  virtual bool take_connection(std::string_view tenant, bool is_shared) = 0;
  /// The connections of the node that no tenant holds.
  virtual std::uint64_t free_connections() = 0;
  virtual void add(std::string_view tenant, Total total) = 0;
  virtual void give_back(std::string_view tenant, Total total) = 0;
  virtual bool spend(std::string_view tenant, Total rate, std::uint64_t amount,
                     std::uint64_t now_ms) = 0;
  /// See UserRates::spend().
  virtual bool spend_of_user(std::string_view tenant, std::string_view user, std::uint64_t bytes,
                             std::uint64_t per_second, std::uint64_t now_ms) = 0;
  virtual bool reserve(std::string_view tenant, Total total, std::uint64_t amount = 1,
                       std::uint64_t beyond = 0) = 0;
  virtual void release(std::string_view tenant, Total total, std::uint64_t amount = 1) = 0;
  virtual std::uint64_t limit(std::string_view tenant, Total total) = 0;
  virtual bool exhausted(std::string_view tenant, Total total, std::uint64_t amount = 1) = 0;

 protected:
  ~Totals() = default;
};

}  // namespace skald::tenant
