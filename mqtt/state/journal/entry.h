// The records of the journal (docs/internals/problems.md). Times are wall time, in ms since 1970.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/fields.h"
#include "config/base/ids.h"

namespace skald::journal {

inline constexpr Format kFormat{1, "entry of the journal"};
inline constexpr std::uint64_t kMinuteMs = 60'000;

/// The values are stored, so add new ones only at the end.
enum class Kind : std::uint8_t {
  problem,   ///< a problem has begun
  resolved,  ///< it has ended
  command,   ///< an operator has changed something, or tried to
  read,      ///< an operator has read messages
  publish,   ///< an operator has published or sent messages
  refusal,   ///< the API has refused a token
  election,
  node,  ///< a start, a stop, or a change of its files
  gap,   ///< entries are missing
};
constexpr Kind highest(Kind) { return Kind::gap; }
inline constexpr std::array<std::string_view, 9> kKindNames = {
    "problem", "resolved", "command", "read", "publish", "refusal", "election", "node", "gap"};

/// Something that has happened. It holds no secret or payload.
struct Event {
  Kind kind = Kind::node;
  std::string text{};
  std::string by{};      ///< the operator, if any
  std::string tenant{};  ///< set if a tenant's clients or tokens have caused it
  std::uint64_t count = 1;
  std::uint64_t at_ms = 0;
  std::string node{};  ///< the name of the node that has written it

  auto operator<=>(const Event&) const = default;
  void fields(auto& f) { f(kind, text, by, tenant, count, at_ms, node); }
};

/// Counters of a node, or their growth.
struct Counts {
  std::uint64_t received = 0;
  std::uint64_t sent = 0;
  std::uint64_t dropped = 0;
  std::uint64_t refused = 0;  ///< by rights and limits
  std::uint64_t failed_logins = 0;
  std::uint64_t cpu_ms = 0;

  void fields(auto& f) { f(received, sent, dropped, refused, failed_logins, cpu_ms); }
};
inline constexpr std::array kCounts = {&Counts::received, &Counts::sent,          &Counts::dropped,
                                       &Counts::refused,  &Counts::failed_logins, &Counts::cpu_ms};

/// The stats of one node for one minute. All nodes read theirs when the minute ends, so they add
/// up.
struct Minute {
  NodeId node{};
  std::uint64_t clients = 0;
  std::uint64_t memory_bytes = 0;
  Counts counts{};
  std::uint64_t end_ms = 0;

  void fields(auto& f) { f(node.value, clients, memory_bytes, counts, end_ms); }
};

struct Batch {
  std::vector<Event> events;
  std::vector<Minute> minutes;

  bool empty() const { return events.empty() && minutes.empty(); }
};

}  // namespace skald::journal
