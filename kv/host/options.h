// The options of a store (store.h).
#pragma once

#include <cstdint>
#include <string>

#include "kv/range/store_host.h"

namespace skald::host {

struct Options {
  std::string name;  ///< for operators
  range::HostOptions host;
  bool alone = true;       ///< there is no cluster
  bool in_memory = false;  ///< nobody would read a log, and flushes cost nothing
  bool reads_data = true;  ///< false: in memory, the state machines have all that is ever read
  std::size_t apply_bytes = 256 << 10;  ///< of one range in one step
  std::size_t flush_bytes = 64 << 20;   ///< see Upkeep
  std::uint64_t seed = 0;
};

}  // namespace skald::host
