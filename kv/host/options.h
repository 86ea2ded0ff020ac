// The options of a store (store.h).
#pragma once

#include <cstdint>
#include <string>

#include "kv/range/store_host.h"

namespace skald::host {

struct Options {
  std::string name;  ///< the store's name for operators
  range::HostOptions host;
  bool alone = true;  ///< there is no cluster
  /// True if the data is kept only in memory. The store then writes no log to disk.
  bool in_memory = false;
  /// If false, an in-memory store skips writing records to its data store. That is safe if its
  /// state machines answer all reads from their own memory.
  bool reads_data = true;
  /// The bytes of log entries that the ranges apply in one step, together.
  std::size_t apply_bytes = 256 << 10;
  /// The data is flushed once this many bytes have been logged since the last flush.
  std::size_t flush_bytes = 32 << 20;
  std::uint64_t commit_interval_us = 0;  ///< see kv/route/commit_interval.h
  std::uint64_t seed = 0;
};

}  // namespace skald::host
