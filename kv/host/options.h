// The options of a store (store.h).
#pragma once

#include <cstdint>
#include <string>

#include "kv/range/store_host.h"

namespace skald::host {

struct Options {
  std::string name;  ///< the store's name for operators
  range::HostOptions host;
  bool alone = true;       ///< there is no cluster
  bool in_memory = false;  ///< no log is needed, and flushes are free
  /// If false, an in-memory store skips writing records to its data store. That is safe if its
  /// state machines answer all reads from their own memory.
  bool reads_data = true;
  std::size_t apply_bytes = 256 << 10;  ///< limit per range and step
  std::size_t flush_bytes = 64 << 20;   ///< this much unflushed log triggers a flush
  std::uint64_t seed = 0;
};

}  // namespace skald::host
