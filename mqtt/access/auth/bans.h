// Bans of client ids, users and networks, and the format of their records
// (mqtt/access/records/table.h).
//
// Does no I/O. Checking a client id or user takes one look-up. Checking an address takes two
// look-ups for each prefix length in use. The keys are:
// * For a client or user: `c` or `u` | tenant | `/` | name
// * For a network: `a` | u8 prefix length | first address as IPv6
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/access/records/table.h"

namespace skald::auth {

/// A ban of one client id, user or network. The text fields are views, usually into a
/// records::Table.
struct Ban {
  std::uint64_t until_ms = 0;  ///< when the ban ends, in node time; 0: never
  std::string_view kind{};     ///< "client", "user" or "address"
  std::string_view tenant{};   ///< empty for an address, which is banned in all tenants
  std::string_view name{};     ///< the client id, the user, or "192.0.2.0/24"
  std::string_view reason{};

  /// An unreadable record decodes as a permanent ban.
  static Ban decode(std::string_view value);
  std::string encode(std::uint32_t level) const;
  /// Returns the key of the ban's record, or an error if the ban's kind or name is invalid.
  Result<std::string> key() const;
  bool holds(std::uint64_t now_ms) const { return until_ms == 0 || now_ms < until_ms; }
  void fields(auto& f) { f(until_ms, kind, tenant, name, reason); }
};

/// True if a ban that is in force covers the address. `address` must be numeric; any other text
/// matches no ban.
bool is_address_banned(const records::Table& table, std::string_view address, std::uint64_t now_ms);
bool is_client_banned(const records::Table& table, std::string_view tenant, std::string_view user,
                      std::string_view client_id, std::uint64_t now_ms);
/// The key of a ban of the kind "client" or "user".
std::string ban_key(std::string_view kind, std::string_view tenant, std::string_view name);

}  // namespace skald::auth
