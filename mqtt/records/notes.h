// Notes: records that nodes write for each other. They change nobody's rights, so they count in
// neither version_of() nor revision_of(). Each holds a number.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/coding.h"
#include "config/base/hex.h"
#include "config/base/ids.h"
#include "mqtt/records/command.h"

namespace skald::records {

/// The number of the newest order that all nodes rewrite their files (kv/host/rewrite.h).
inline std::string rewrite_key() { return key_of(Kind::note, "rewrite"); }
/// The newest of these orders that the node has carried out. Without a node: their prefix.
inline std::string rewritten_key(NodeId node = {}) {
  return key_of(Kind::note, "rewritten/" + (node ? hex_id(node.value) : ""));
}
/// When the API token of this name was last used, in ms since 1970.
inline std::string token_use_key(std::string_view name) {
  return key_of(Kind::note, "used/").append(name);
}

/// 0 if there is no such note.
inline std::uint64_t noted(const Table& table, std::string_view key) {
  return Reader(table.find(key)).be64();
}
inline Change note(std::string key, std::uint64_t number) {
  Change change{std::move(key)};
  put_be64(change.value, number);
  return change;
}

}  // namespace skald::records
