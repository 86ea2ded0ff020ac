#include "kv/range/tombstone.h"

#include "config/base/fields.h"

namespace skald::range {
namespace {

constexpr Format kTombstoneFormat{1, "tombstone"};
constexpr Format kBirthFormat{1, "birth of a replica"};
constexpr Format kDiscardFormat{128,
                                "discard of a replica"};  // so that it is never read as a Birth
constexpr std::string_view kPrefix = "tombstone/";

}  // namespace

std::string tombstone_key(RangeId range) {
  std::string key(kPrefix);
  put_be64(key, range.value);
  return key;
}

RangeId tombstone_range(std::string_view key) {
  if (!key.starts_with(kPrefix)) return {};
  Reader in(key.substr(kPrefix.size()));
  const RangeId range{in.be64()};
  return in.done() ? range : RangeId{};
}

std::string encode(const Tombstone& tombstone) {
  return kTombstoneFormat.encode(tombstone.descriptor.level, tombstone);
}
Result<Tombstone> decode_tombstone(std::string_view bytes) {
  return kTombstoneFormat.decode<Tombstone>(bytes);
}

std::string encode(const Birth& birth) { return kBirthFormat.encode(kNoLevel, birth); }
Result<Birth> decode_birth(std::string_view bytes) { return kBirthFormat.decode<Birth>(bytes); }

std::string encode(const Discard& discard) { return kDiscardFormat.encode(kNoLevel, discard); }

std::optional<Discard> discard_of(const store::ReplicaLog& log, raft::Index applied) {
  const Result<Discard> found = kDiscardFormat.decode<Discard>(log.meta);
  if (!found || found->index != log.last_index || applied >= found->index) return std::nullopt;
  return *found;
}

}  // namespace skald::range
