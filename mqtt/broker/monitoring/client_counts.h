// The traffic of one connection, for operators.
#pragma once

#include <cstdint>

namespace skald::broker {

struct ClientCounts {
  std::uint64_t received = 0;        ///< messages from the client
  std::uint64_t received_bytes = 0;  ///< of all its packets
  std::uint64_t sent = 0;
  std::uint64_t sent_bytes = 0;
};

}  // namespace skald::broker
