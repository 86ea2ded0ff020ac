// The messages and sessions that a salvage knows to be lost. Texts are for operators, and not yet
// escaped.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/store_kind.h"
#include "kv/store/extents.h"
#include "mqtt/state/inbox/name.h"

namespace skald::salvage {

struct Losses {
  struct Owner {
    std::string tenant;
    std::string kind;  ///< "session", "queue", "stream" or "retained"
    std::string name;

    auto operator<=>(const Owner&) const = default;
  };
  struct Loss {
    std::uint64_t messages = 0;
    std::set<std::string> more{};
  };

  std::vector<std::string> files;  ///< a line for each damaged one
  std::map<Owner, Loss> owners;
  std::set<std::string> notes;  ///< whole sentences, for what has no known owner
  bool hits_rights = false;     ///< operators' records may be lost or outdated

  Loss& of(const inbox::Name& name);
  /// A record whose key is known.
  void add_record(StoreKind store, std::string_view key);
  /// Records whose keys are not.
  void add_hole(StoreKind store, const store::Interval& keys);
  /// A command of the log that cannot be replayed.
  void add_command(StoreKind store, std::string_view entry);
};

}  // namespace skald::salvage
