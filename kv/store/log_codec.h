// Keys and records of the log database.
//
// Keys: tag, store, range, replica, then for entries the index, all big-endian, so that a replica's
// entries lie together in order. Records start with a version byte.
//
// The records, by key:
//   s                              the number of the last group commit
//   b store range replica          the log's base, and how far truncated entries are deleted
//   h store range replica          hard state
//   m store range replica          the caller's meta record
//   e store range replica index    an entry
//   g store range replica index    a run of entries of a discarded log that await deletion
//   x store key                    a store's record
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/store/log_types.h"

namespace skald::store::log_codec {

enum class Tag : char {
  kBase = 'b',
  kEntry = 'e',
  kGarbage = 'g',
  kHardState = 'h',
  kMeta = 'm',
  kSequence = 's',
  kRecord = 'x',
};

/// The entries [`next`, `end`) are garbage that may not have been deleted yet.
struct GarbageEntries {
  std::uint64_t next = 0;
  std::uint64_t end = 0;

  bool empty() const { return next >= end; }
  std::uint64_t size() const { return empty() ? 0 : end - next; }
  bool operator==(const GarbageEntries&) const = default;
  void fields(auto& f) { f(next, end); }
};

struct BaseRecord {
  LogBase base;
  std::uint64_t deleted_to = 1;  // entries below this are no longer in the database

  void fields(auto& f) { f(base, deleted_to); }
};

std::string tag_prefix(Tag tag);
std::string replica_key(Tag tag, const ReplicaKey& who);
std::string entry_key(const ReplicaKey& who, std::uint64_t index);
std::string garbage_key(const ReplicaKey& who, std::uint64_t start);
std::string record_key(StoreNumber store, std::string_view key);
/// These two make the same keys in `key`, whose memory is reused, and return it.
const std::string& replica_key(Tag tag, const ReplicaKey& who, std::string& key);
const std::string& entry_key(const ReplicaKey& who, std::uint64_t index, std::string& key);

/// parse_replica_key() reads keys made by replica_key(), entry_key() and garbage_key().
/// parse_index() reads the index at the end of an entry key or a garbage key.
Result<ReplicaKey> parse_replica_key(std::string_view key);
Result<std::uint64_t> parse_index(std::string_view key);

std::string encode_sequence(std::uint64_t sequence);
Result<std::uint64_t> decode_sequence(std::string_view value);
std::string encode_base(const BaseRecord& record);
Result<BaseRecord> decode_base(std::string_view value);
std::string encode_hard_state(const HardState& state);
Result<HardState> decode_hard_state(std::string_view value);
std::string encode_garbage(const GarbageEntries& garbage);
Result<GarbageEntries> decode_garbage(std::string_view value);
std::string encode_entry(const LogEntry& entry);
void append_entry(std::string& out, const LogEntry& entry);
Result<LogEntry> decode_entry(std::uint64_t index, std::string_view value);

}  // namespace skald::store::log_codec
