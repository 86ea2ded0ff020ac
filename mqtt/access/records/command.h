// The command that changes operators' records, as encoded in the log of the dist range.
//
// The reply is one byte, a Verdict.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/base/result.h"
#include "mqtt/access/records/table.h"

namespace skald::records {

/// The first byte of every records command. It distinguishes them from the dist range's route
/// commands.
inline constexpr char kCommandMark = 'R';
/// Prefixes the key of each record in the store. All routes sort after it.
inline constexpr std::string_view kStoredPrefix{"\0\0", 2};

struct Change {
  std::string key;
  std::string value{};  ///< empty: the record is erased
  /// Precondition: the record's current value. An empty string means that the record must not
  /// exist; nullopt means no precondition.
  std::optional<std::string> expected{};

  void fields(auto& f) { f(key, value, expected); }
};
using Changes = std::vector<Change>;

/// The changes that create these records, on condition that none of them exists.
inline Changes creations(Kind kind, const std::map<std::string, std::string>& values) {
  Changes changes;
  for (const auto& [name, value] : values) changes.push_back({key_of(kind, name), value, ""});
  return changes;
}

/// A command is atomic: either all of its changes take effect, or none do.
struct Command {
  NodeId node;               ///< the proposer, which sends one command at a time
  std::uint64_t number = 0;  ///< grows with each command of that node
  Changes changes;

  void fields(auto& f) {
    f.fixed(node.value);
    f(number);
    f.list_to_end(changes, [&f](Change& change) { f(change); });
  }
};

enum class Verdict : char { done = 'd', conflict = 'c', full = 'f' };

std::string encode_command(const Command& command);
Result<Command> decode_command(std::string_view bytes);

}  // namespace skald::records
