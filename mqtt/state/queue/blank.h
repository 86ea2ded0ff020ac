// Erases messages from the stored blocks of a queue or a stream (docs/internals/erasure.md).
//
// Each leaves a *placeholder* of its own size, so that offsets and accounts stay as they are. A
// state machine cannot read its store, so the leader proposes the new blocks.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/protocol/publication.h"

namespace skald::queue {

struct Blank {
  struct Block {
    std::uint64_t number = 0;  ///< the end of its key
    std::string value{};
    std::vector<std::uint64_t> offsets{};  ///< of the new placeholders; only for a queue

    void fields(auto& f) { f(number, value, offsets); }
  };

  // As in the header when the blocks were read. Otherwise they may have changed, and nothing is
  // done.
  std::uint64_t birth = 0;
  std::uint64_t blanks = 0;
  std::vector<Block> blocks{};  ///< those that have gone meanwhile are left out

  void fields(auto& f) { f(birth, blanks, blocks); }
};

/// No real topic has a zero byte [MQTT-4.7.3-2].
inline bool is_placeholder(const mqtt::PublicationView& message) {
  return message.topic.starts_with('\0');
}

/// Requires: `message` points into `block`.
inline void make_placeholder(std::string& block, const mqtt::PublicationView& message) {
  for (const std::string_view part : {message.topic, message.properties, message.payload}) {
    if (!part.empty()) std::fill_n(block.begin() + (part.data() - block.data()), part.size(), '\0');
  }
}

}  // namespace skald::queue
