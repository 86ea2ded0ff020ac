// The database that has logins or rights, as the keys `auth.sql_*` describe it.
//
// Pure. docs/guides/databases.md tells operators what the queries return.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"
#include "config/url.h"

namespace skald::config {

/// An operator's SQL, cut at its placeholders. No text of a client ever becomes a part of it.
struct Query {
  enum Placeholder : std::uint8_t { username, clientid, password, peerhost, access };

  std::vector<Placeholder> placeholders{};
  /// The SQL before each placeholder, and after the last one. Empty if the query is not set.
  std::vector<std::string> texts{};

  bool is_set() const { return !texts.empty(); }
  bool has(Placeholder one) const { return std::ranges::count(placeholders, one) > 0; }
};

struct Database {
  enum Kind : std::uint8_t { postgresql, mysql, sqlite };

  Kind kind = postgresql;
  /// All its parts are decoded. For MySQL, `path` is the name of the database. SQLite has only a
  /// path.
  Url url{};
  std::string ca_file{};
  Query login{};
  Query rights{};
  Query superuser{};
  std::string hash{};  ///< `auth.sql_hash`
  std::uint32_t timeout_ms = 0;
  std::uint64_t refresh_ms = 0;
};
using DatabaseRef = std::shared_ptr<const Database>;

/// Requires: `sql_url` is set. The error begins with the faulty key and a colon, and never shows
/// the URL. The caller must read `sql_password_file`.
Result<Database> database_of(const AuthOptions& auth);

}  // namespace skald::config
