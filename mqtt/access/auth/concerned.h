// Finds the clients whose access a change of the records may alter.
//
// Pure. A record that is not known to concern one user, one client or nobody concerns everybody.
#pragma once

#include <set>
#include <string>

#include "mqtt/access/records/table.h"

namespace skald::auth {

struct Concerned {
  bool everybody = false;         ///< if set, the names are incomplete
  std::set<std::string> users{};  ///< as "tenant/user"
  std::set<std::string> client_ids{};
};

Concerned concerned_by(const records::Table& before, const records::Table& after);

}  // namespace skald::auth
