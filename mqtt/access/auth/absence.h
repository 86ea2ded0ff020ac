// Decides what becomes of a session, a will or a delayed message whose owner is not connected.
//
// Pure. That a node does not know a user never means that the user is deleted.
#pragma once

#include "config/base/ids.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/owners.h"

namespace skald::auth {

struct Absence {
  enum Verdict : std::uint8_t {
    known,       ///< this node has the user, and its rights decide
    elsewhere,   ///< the files of `lister` have it, and those of this node do not
    missing,     ///< it has left, or this node lacks its source
    contested,   ///< it has left, and somebody else has its name
    ended,       ///< it is deleted
    unrecorded,  ///< nothing is known of it, and it has stored no generation
  };

  Verdict verdict = known;
  NodeId lister{};

  bool waits() const { return verdict >= elsewhere && verdict <= contested; }
};

Absence judge_absent(const Directory& users, const Owner& owner);

/// True if a file, the database or a stored user has the name now.
bool is_taken(const Directory& users, const Owner& owner, const Owners& owners);

}  // namespace skald::auth
