// Decides which listeners a reload keeps, changes, opens and closes, and whose clients must go.
//
// Pure. A listener is known by its address, so the order of the tables does not matter.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "config/options.h"

namespace skald::config {

/// The reasons that disconnected clients are given. Each has one address in the whole program.
inline constexpr char kListenerClosed[] = "its listener is closed";
inline constexpr char kListenerChanged[] = "the settings of its listener have changed";

struct ListenerChange {
  /// A changed listener keeps its socket.
  enum class Kind : std::uint8_t { kept, changed, opened, closed };

  /// A line for operators, such as "opened the listener localhost:1884". Requires: not kept.
  std::string text() const;

  Kind kind = Kind::opened;
  Listener listener;        ///< the wanted settings; of a closed listener, the running ones
  std::size_t running = 0;  ///< its index among the running listeners, unless it is opened
  std::string keys{};       ///< those that have changed, with commas
  const char* why_closed = nullptr;  ///< null if its clients stay
};

std::string address_of(const Listener& one);
/// True if `wanted` would admit the clients of `old` with the same identity and rights.
bool keeps_clients(Listener old, Listener wanted);

/// One entry for each wanted listener, in their order, and then one for each that is closed.
std::vector<ListenerChange> listener_changes(const std::vector<Listener>& running,
                                             const std::vector<Listener>& wanted);

}  // namespace skald::config
