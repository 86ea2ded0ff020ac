// Notes: records that nodes write for each other. They change nobody's rights, so they count in
// neither version_of() nor revision_of(). Most hold a number.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/coding.h"
#include "config/base/hex.h"
#include "config/base/ids.h"
#include "mqtt/access/records/command.h"
#include "mqtt/protocol/publication.h"

namespace skald::records {

/// The number of the newest order that all nodes rewrite their files (kv/host/rewrite.h).
inline std::string rewrite_key() { return key_of(Kind::note, "rewrite"); }
/// The node time at which that order is due, in ms, and the newest order that was due before it.
inline std::string rewrite_time_key() { return key_of(Kind::note, "rewrite-at"); }
inline std::string earlier_rewrite_key() { return key_of(Kind::note, "rewrite-before"); }
/// Exists from the beginning of an erasure by this tenant's token until its end.
inline std::string erasing_key(std::string_view tenant) {
  return key_of(Kind::note, "erasing/").append(tenant);
}
/// The digest_of_topic() of each retained message that operators have erased, the newest last. So
/// no bridge fetches it again.
inline std::string erased_topics_key() { return key_of(Kind::note, "erased-topics"); }
inline constexpr std::size_t kErasedTopicsBytes = 80'000;
inline std::string digest_of_topic(std::string_view tenant, std::string_view topic) {
  std::string digest;
  put_be64(digest, mqtt::persistent_epoch(tenant, topic).node.value);
  return digest;
}
/// The newest order that the node has carried out. Without a node: their prefix.
inline std::string rewritten_key(NodeId node = {}) {
  return key_of(Kind::note, "rewritten/" + (node ? hex_id(node.value) : ""));
}
/// When the API token of this name was last used, in ms since 1970.
inline std::string token_use_key(std::string_view name) {
  return key_of(Kind::note, "used/").append(name);
}

/// Exists if this data is meant to follow backups of other data: it was restored, or an operator
/// has confirmed it.
inline std::string own_data_key() { return key_of(Kind::note, "own-data"); }

/// 0 if there is no such note.
inline std::uint64_t noted(const Table& table, std::string_view key) {
  return Reader(table.find(key)).be64();
}
inline Change note(std::string key, std::uint64_t number) {
  Change change{std::move(key)};
  put_be64(change.value, number);
  return change;
}

inline constexpr std::uint64_t kRewritePauseMaxMs = 24 * 3'600'000;

/// The time until the newest order to rewrite is due. A wrong clock cannot postpone it for ever.
inline std::uint64_t rewrite_in_ms(const Table& table, std::uint64_t now_ms) {
  const std::uint64_t at_ms = noted(table, rewrite_time_key());
  return at_ms > now_ms && at_ms - now_ms <= kRewritePauseMaxMs ? at_ms - now_ms : 0;
}
/// The newest order to rewrite that is due.
inline std::uint64_t due_rewrite(const Table& table, std::uint64_t now_ms) {
  return noted(table, rewrite_in_ms(table, now_ms) > 0 ? earlier_rewrite_key() : rewrite_key());
}

}  // namespace skald::records
