#include "kv/store/log_codec.h"

#include "config/base/fields.h"

namespace skald::store::log_codec {

constexpr Format kSequence{1, "commit number"};
constexpr Format kBase{1, "base record of a log"};
constexpr Format kHardState{1, "hard state"};
constexpr Format kGarbage{1, "garbage record"};
constexpr Format kEntry{1, "log entry"};

std::string tag_prefix(Tag tag) { return std::string(1, static_cast<char>(tag)); }

const std::string& replica_key(Tag tag, const ReplicaKey& who, std::string& key) {
  key.clear();
  key.push_back(static_cast<char>(tag));
  put_u8(key, who.store);
  put_be64(key, who.range.value);
  put_be64(key, who.replica.value);
  return key;
}

const std::string& entry_key(const ReplicaKey& who, std::uint64_t index, std::string& key) {
  replica_key(Tag::kEntry, who, key);
  put_be64(key, index);
  return key;
}

std::string replica_key(Tag tag, const ReplicaKey& who) {
  std::string key;
  replica_key(tag, who, key);
  return key;
}

std::string entry_key(const ReplicaKey& who, std::uint64_t index) {
  std::string key;
  entry_key(who, index, key);
  return key;
}

std::string garbage_key(const ReplicaKey& who, std::uint64_t start) {
  std::string key = replica_key(Tag::kGarbage, who);
  put_be64(key, start);
  return key;
}

std::string record_key(StoreNumber store, std::string_view key) {
  std::string out = tag_prefix(Tag::kRecord);
  put_u8(out, store);
  out.append(key);
  return out;
}

Result<ReplicaKey> parse_replica_key(std::string_view key) {
  Reader r(key);
  r.u8();
  ReplicaKey who;
  who.store = r.u8();
  who.range.value = r.be64();
  who.replica.value = r.be64();
  if (!r.ok()) return Error{"a replica's key cannot be decoded"};
  return who;
}

Result<std::uint64_t> parse_index(std::string_view key) {
  Reader r(key);
  r.raw(1 + 1 + 8 + 8);
  const std::uint64_t index = r.be64();
  if (!r.done()) return Error{"the key of a log entry or garbage record cannot be decoded"};
  return index;
}

std::string encode_sequence(std::uint64_t sequence) {
  return kSequence.encode(kNoLevel, [&](auto& f) { f.fixed(sequence); });
}
Result<std::uint64_t> decode_sequence(std::string_view value) {
  std::uint64_t sequence = 0;
  const Status read = kSequence.read(value, [&](auto& f) { f.fixed(sequence); });
  SKALD_RETURN_IF_ERROR(read);
  return sequence;
}

std::string encode_base(const BaseRecord& record) { return kBase.encode(kNoLevel, record); }
Result<BaseRecord> decode_base(std::string_view value) { return kBase.decode<BaseRecord>(value); }

std::string encode_hard_state(const HardState& state) { return kHardState.encode(kNoLevel, state); }
Result<HardState> decode_hard_state(std::string_view value) {
  return kHardState.decode<HardState>(value);
}

std::string encode_garbage(const GarbageEntries& garbage) {
  return kGarbage.encode(kNoLevel, garbage);
}
Result<GarbageEntries> decode_garbage(std::string_view value) {
  return kGarbage.decode<GarbageEntries>(value);
}

void append_entry(std::string& out, const LogEntry& entry) { kEntry.append(out, kNoLevel, entry); }
std::string encode_entry(const LogEntry& entry) { return kEntry.encode(kNoLevel, entry); }
Result<LogEntry> decode_entry(std::uint64_t index, std::string_view value) {
  Result<LogEntry> entry = kEntry.decode<LogEntry>(value);
  if (entry) entry->index = index;
  return entry;
}

}  // namespace skald::store::log_codec
