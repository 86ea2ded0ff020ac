// The name of a session, and the connection that has it.
#pragma once

#include <compare>
#include <cstdint>
#include <string>

#include "config/base/ids.h"

namespace skald::inbox {

struct Name {
  std::string tenant;
  std::string client_id;

  auto operator<=>(const Name&) const = default;
  void fields(auto& f) { f(tenant, client_id); }
};

/// The connection that has the session.
struct Owner {
  LivenessEpoch epoch;
  // Id of the connection, unique within the liveness epoch. The low 8 bits are the index of the
  // connection's loop.
  std::uint64_t session = 0;

  auto operator<=>(const Owner&) const = default;
  void fields(auto& f) {
    epoch.fields_with_fixed_node(f);
    f(session);
  }
};

}  // namespace skald::inbox
