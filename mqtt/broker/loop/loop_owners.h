// Gives the clients of one loop their generations, and keeps the records of owners in step with the
// database of logins (docs/internals/owners.md).
//
// A part of the loop's broker. A user of the database gets a record once it has something that
// outlives its connection. The first loop of each node refreshes a share of those records.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "mqtt/access/auth/absence.h"
#include "mqtt/broker/loop/loop_authority.h"

namespace skald::broker {

class LoopOwners {
 public:
  /// The members of LoopState that it uses. They must outlive this object.
  struct Loop {
    const Node& node;
    std::uint16_t index;
    const mqtt::TimeMs& now_ms;
    Ready& ready;
    LoopAuthority& authority;
  };
  /// Gets the owner with the rights of its rows, or null if what it owns must wait.
  using Answered = std::function<void(const auth::IdentityRef&)>;

  explicit LoopOwners(const Loop& loop);

  bool is_on() const { return allows(loop_.node.shared.level(), Feature::owners); }
  /// The generation of a client that has logged in. Absent if its login changes the name's owner:
  /// it must try again when that is stored.
  std::optional<auth::Generation> admit(const auth::Identity& who);
  /// Call it when a client stores something that outlives its connection.
  void note_possession(const auth::Identity& who);
  /// The standing of what this owner has stored, for a client whose login is from that source.
  auth::Owners::Standing standing(const auth::Owner& owner, auth::Source claimant) const {
    return auth::owners_of(table(), owner.name()).standing(owner.generation, claimant);
  }
  auth::Absence judge(const auth::Owner& owner) const { return auth::judge_absent(users(), owner); }

  /// True if the database has this owner's login, or its rights.
  bool is_in_database(const auth::Owner& owner) const;
  /// Asks the database. Those who ask about the same client get their answers in order.
  /// Requires: is_in_database().
  void ask(const auth::Owner& owner, Answered done);
  void tick();

 private:
  struct Noted {
    auth::Row row;
    unsigned writes = 0;
  };

  const auth::Directory& users() const { return loop_.authority.directory(); }
  const records::Table& table() const { return *users().records(); }
  auth::Lookup lookup_of(const auth::Owner& owner, const auth::Row& row) const;
  bool note(const std::string& name, const auth::Row& row, bool creates);
  bool note(const std::string& name, const auth::Lookup& lookup, const auth::LookupResult& found,
            bool creates);
  void store();
  void refresh();

  const Loop loop_;
  std::map<std::string, Noted> noted_;         // the rows that the records lack, by Owner::name()
  const records::Table* stored_on_ = nullptr;  // only compared
  mqtt::TimeMs store_again_ms_ = 0;
  std::map<std::string, std::vector<Answered>> asked_;
  std::string refresh_from_;  // empty between two rounds
  mqtt::TimeMs round_ms_ = 0;
  mqtt::TimeMs refreshed_ms_ = 0;
  std::size_t refreshing_ = 0;
};

}  // namespace skald::broker
