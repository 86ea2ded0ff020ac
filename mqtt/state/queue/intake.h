// Decides which messages of an Append enter a queue or a stream: those that are no duplicates, and
// that fit.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/state/queue/recent_numbers.h"

namespace skald::queue {

struct Intake {
  struct Room {
    std::uint64_t bytes = 0;    ///< for all messages
    std::uint64_t largest = 0;  ///< for each one
  };

  // The messages that enter:
  std::vector<Append::Head> heads;
  std::string block;

  std::vector<std::uint32_t> left_out;  ///< see Answer
  std::uint64_t repeated = 0;
};

/// True if the heads describe the block.
bool is_valid(const Append& append);
/// True if take_in() would take every message and remember nothing, so that it need not be called.
bool enters_whole(const Append& append, Intake::Room room);
/// Publishers are remembered in `recent`, under keys that begin with `recent_prefix`.
/// `held` has the messages that count against Append::Head::most. Requires: is_valid(append).
Intake take_in(const Append& append, Intake::Room room, RecentNumbers& recent,
               const std::string& recent_prefix, std::uint64_t now_ms, const ByAuthor& held = {});

}  // namespace skald::queue
