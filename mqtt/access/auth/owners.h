// Tells the successive owners of a user name apart (docs/internals/owners.md).
//
// Pure. Whatever outlives a connection stores a Generation beside the user's name. The name's
// record, of records::Kind::listed, says what has become of the owner of each generation. A name
// without a record has had one owner. Records exist from level 5 on.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/records/command.h"

namespace skald::auth {

/// Where a login comes from. These values are stored.
enum class Source : std::uint8_t {
  unknown,
  file,
  key,
  row,
  row_of_client,  ///< the login query has ${clientid}, so each client id has a record of its own
  // Skald cannot see a name leave the following sources.
  stored,
  certificate,
  token,
  service,
};

/// A number that grows with each change of a name's owner, and in its low bits the Source of the
/// login. It is 0 for anonymous and own clients, and in all that was stored below level 5.
using Generation = std::uint64_t;
/// 28 bits of a digest of a credential, which are 0 if that is not known, and its Source.
using Proof = std::uint32_t;
using Proofs = std::vector<Proof>;

inline constexpr unsigned kSourceBits = 4;
constexpr std::uint64_t with_source(std::uint64_t number, Source source) {
  return number << kSourceBits | static_cast<std::uint64_t>(source);
}
constexpr std::uint64_t number_of(std::uint64_t sourced) { return sourced >> kSourceBits; }
constexpr Source source_of(std::uint64_t sourced) {
  return static_cast<Source>(sourced % (1U << kSourceBits));
}
constexpr bool is_row(Source source) {
  return source == Source::row || source == Source::row_of_client;
}
Proof proof_of(std::uint64_t digest, Source source);

/// The owner of a session, a will or a delayed message.
struct Owner {
  std::string_view tenant;
  std::string_view user;
  std::string_view client_id;
  Generation generation = 0;

  /// The name of its record: "tenant/user", and for Source::row_of_client a NUL and the client id.
  std::string name() const;
  /// The inverse of name(). The result points into it.
  static Owner of_name(std::string_view name);
};

/// The database row that the login query last returned for a name.
struct Row {
  Proof proof = 0;     ///< 0: there is no such row
  bool is_id = false;  ///< the proof is that of the column `owner_id`, and not of the password
  // The values of the placeholders that have found it.
  std::string login{};
  std::string address{};

  void fields(auto& f) { f(proof, is_id, login, address); }
};

/// Why a client is refused, for it and for operators.
inline constexpr const char* kOwnerChanged =
    "an earlier user of this name has left sessions or messages, about which an operator must "
    "decide";

/// The record of one name.
struct Owners {
  enum class Standing : std::uint8_t {
    own,    ///< the generation is that of whoever has the name now
    held,   ///< its owner has left the files or the database, and may return
    ended,  ///< its owner is deleted
  };
  friend constexpr Standing highest(Standing) { return Standing::ended; }

  /// The generations from the end of the previous period up to `end`, without it.
  struct Period {
    std::uint64_t end = 0;
    Standing standing = Standing::own;
    Proofs proofs{};  ///< if it is held: the credentials by which its owner returns

    bool operator==(const Period&) const = default;
    void fields(auto& f) { f(end, standing, proofs); }
  };
  /// One node that lists the name with this credential. Others with the same one need no entry.
  struct Listing {
    Proof proof = 0;
    std::uint64_t node = 0;

    bool operator==(const Listing&) const = default;
    void fields(auto& f) { f(proof, node); }
  };
  static constexpr std::uint64_t kDatabase = 0;  ///< as Listing::node

  std::vector<Period> periods{};
  std::vector<Listing> listings{};
  Proofs dropped{};  ///< of the listings that have gone since the present period began
  Proofs retired{};  ///< pre-shared keys of deleted owners
  Row row{};         ///< the last one that was there
  /// No session, will or delayed message is held. Any change of the periods resets it.
  bool is_settled = false;
  /// Not stored: greater than any generation so far, also than those of erased records.
  std::uint64_t next = 0;

  std::uint64_t generation() const { return periods.empty() ? 0 : periods.back().end; }
  /// Its standing for a client that has logged in by `claimant`.
  Standing standing(Generation of, Source claimant) const;
  bool holds() const;
  /// True if one of these credentials is that of an owner who has left.
  bool awaits(const Proofs& proofs) const;
  /// A node whose files have the name's password; 0 if there is none.
  std::uint64_t lister() const;

  /// Takes the credentials that this node has for the name now, and drops the listings of former
  /// nodes. If none is left, the owner has left.
  void follow(std::uint64_t node, const Proofs& listed,
              absl::FunctionRef<bool(std::uint64_t)> is_former);
  void follow(const Row& now);
  /// Ends the present period. `Standing::ended` ends all, and retires the name's keys.
  void end_period(Standing standing);
  /// Gives this standing to all that is held.
  void decide(Standing standing);

  void fields(auto& f) { f(periods, listings, dropped, retired, row, is_settled); }

 private:
  void merge_periods();
};

std::string owners_key(std::string_view name);
/// Bytes that change when a name leaves, returns or gets another owner.
inline std::string_view owners_news(const records::Table& table) {
  return table.find(owners_key(""));
}
Owners owners_of(const records::Table& table, std::string_view name);
/// Appends the changes that store the record, on condition that it is still as in the table.
/// Returns false if it needs none.
bool store_owners(const records::Table& table, std::string_view name, const Owners& owners,
                  records::Changes& changes);
/// Visits the records whose names begin with `prefix` and are not below `from`, until `visit`
/// returns false. Returns the name at which it has done so, or an empty one.
std::string scan_owners(const records::Table& table, std::string_view prefix, std::string_view from,
                        absl::FunctionRef<bool(std::string_view name, Owners&)> visit);

}  // namespace skald::auth
