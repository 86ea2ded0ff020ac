// The records that operators have set, in memory: a sorted map of byte strings.
//
// A plain value. Records are packed into immutable pages, which copies of a table share. So a copy
// costs one pointer for each page, and other threads may read it while the original changes.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace skald::records {

/// The first byte of a key. These values are stored on disk, so they must not change.
enum class Kind : std::uint8_t {
  own,
  user,
  role,
  tenant,
  token,
  ban,
  limit,
  setting,
  definition,   // mqtt/setup/stored.h
  origin,       // likewise
  listed,       // mqtt/access/auth/listed_names.h
  fingerprint,  // mqtt/access/auth/stored_user.h
  note,         // notes.h
};

struct KindInfo {
  const char* name;  ///< the name shown to operators
  /// Maximum number of records of this kind. It is a constant, because all replicas must agree on
  /// it.
  std::size_t most;
};
/// The name and record limit of each kind, indexed by Kind.
inline constexpr std::array<KindInfo, 13> kKinds = {{{"own", 0},
                                                     {"users", 2'000'000},
                                                     {"roles", 100'000},
                                                     {"tenants", 10'000},
                                                     {"tokens", 1000},
                                                     {"bans", 100'000},
                                                     {"limits", 10'000},
                                                     {"settings", 1000},
                                                     {"definitions", 1'000'000},
                                                     {"origins", 1'000'000},
                                                     {"listed", 4'000'000},
                                                     {"fingerprints", 4'000'000},
                                                     {"notes", 100'000}}};

inline std::string key_of(Kind kind, std::string_view name = {}) {
  return std::string(1, static_cast<char>(kind)).append(name);
}
inline bool has_kind(std::string_view key) {
  return !key.empty() && static_cast<std::uint8_t>(key[0]) < kKinds.size();
}

/// Returned views are valid until the table changes.
class Table {
 public:
  /// The callback of scan(). It returns false to stop the scan. `name` is the key without its first
  /// byte, the Kind.
  using Visit = std::function<bool(std::string_view name, std::string_view value)>;

  /// An empty value erases the record. Requires: has_kind(key).
  void set(std::string_view key, std::string_view value);

  /// Returns an empty view if there is no such record.
  std::string_view find(std::string_view key) const;
  /// Visits, in order, the records whose keys begin with `prefix` and are not below `from`.
  void scan(std::string_view prefix, std::string_view from, const Visit& visit) const;
  /// Visits the keys whose values differ in `other`, or are missing there, until `visit` returns
  /// false. It skips the pages that both tables share.
  void visit_changed(const Table& other, const std::function<bool(std::string_view)>& visit) const;
  bool has_prefix(std::string_view prefix) const;
  /// Copies all records of a kind, by name. Use it only for kinds with few records.
  std::map<std::string, std::string> all(Kind kind) const;
  std::size_t count(Kind kind) const { return counts_[static_cast<std::size_t>(kind)]; }
  /// Requires: index < count(kind).
  std::string_view value_at(Kind kind, std::size_t index) const;

  /// The cluster's level, as of these records; 0 if it is not known.
  std::uint32_t level = 0;

 private:
  struct Page;

  std::size_t page_of(std::string_view key) const;

  std::vector<std::shared_ptr<const Page>> pages_;  // none is empty
  std::array<std::size_t, kKinds.size()> counts_{};
};

/// The setting by which `skald salvage` says that records may be lost or outdated. Until an
/// operator erases it, no client from another machine and no stored token is admitted.
inline std::string unconfirmed_key() { return key_of(Kind::setting, "unconfirmed"); }
inline bool is_unconfirmed(const Table& table) { return !table.find(unconfirmed_key()).empty(); }

/// The setting that holds the role of users that have none (mqtt/access/auth/default_roles.h).
inline std::string default_role_key() { return key_of(Kind::setting, "default_role"); }

using TableRef = std::shared_ptr<const Table>;

}  // namespace skald::records
