// Closes the holes in the records of the inbox store, so that no session, queue or stream refers to
// what is missing. A reader would wait there for ever.
#pragma once

#include <cstdint>
#include <string>

#include "config/base/release.h"
#include "mqtt/node/salvage/losses.h"
#include "mqtt/node/salvage/records.h"

namespace skald::salvage {

struct Mending {
  Records& records;
  Losses& losses;
  std::uint32_t level = kOldestLevel;
  std::uint64_t now_ms = 0;  ///< node time
  /// Before the replay, only what a state machine reads is mended. Blocks of messages are not, and
  /// the log's commands fit best to a state that is left alone.
  bool is_replayed = false;
};

void close_holes(const Mending& mending);

// These two index the surviving blocks under `prefix` anew, and keep their offsets.
void close_holes_of_queue(const Mending& mending, const std::string& prefix);
void close_holes_of_partition(const Mending& mending, const std::string& prefix);

}  // namespace skald::salvage
