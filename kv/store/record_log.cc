#include "kv/store/record_log.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "kv/store/crc32c.h"
#include "kv/store/files.h"
#include "kv/store/leveldb_coding.h"
#include "kv/store/manifest.h"

namespace skald::store {
namespace {

constexpr std::size_t kBlock = 32768;
constexpr std::size_t kHeader = 7;
constexpr std::size_t kBatchHeader = 12;
constexpr unsigned kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4;
/// A generous upper bound on the number of writes in one torn batch.
constexpr std::uint64_t kSequenceSlack = std::uint64_t{1} << 24;

std::uint32_t masked_crc(std::string_view bytes) { return masked(crc32c(bytes)); }

struct Fragment {
  unsigned type = 0;
  std::string_view payload;
  std::size_t end = 0;
};

/// Parses the record fragment at offset `at`. Returns nothing if it is invalid, for example if its
/// checksum is wrong or it crosses a block boundary.
std::optional<Fragment> fragment_at(std::string_view log, std::size_t at) {
  const std::size_t block_end = std::min(log.size(), at - at % kBlock + kBlock);
  if (at + kHeader > block_end) return std::nullopt;
  const std::size_t length = little_endian(log.substr(at + 4, 2));
  const unsigned type = static_cast<unsigned char>(log[at + 6]);
  if (type < kFull || type > kLast || at + kHeader + length > block_end) return std::nullopt;
  if (masked_crc(log.substr(at + 6, 1 + length)) != little_endian(log.substr(at, 4)))
    return std::nullopt;
  return Fragment{type, log.substr(at + kHeader, length), at + kHeader + length};
}

bool starts_record(const Fragment& f) { return f.type == kFull || f.type == kFirst; }

/// Given the first fragment of a write batch, returns the sequence number that the next batch
/// should have.
std::uint64_t next_sequence(std::string_view first) {
  if (first.size() < kBatchHeader) return 0;
  return little_endian(first.substr(0, 8)) + little_endian(first.substr(8, 4));
}

bool later_record_exists(std::string_view log, std::size_t from, RecordLogKind kind,
                         std::uint64_t sequence) {
  for (std::size_t at = from; at + kHeader <= log.size(); ++at) {
    const unsigned type = static_cast<unsigned char>(log[at + 6]);
    if (type != kFull && type != kFirst) continue;
    const std::optional<Fragment> found = fragment_at(log, at);
    if (!found.has_value()) continue;
    if (kind == RecordLogKind::kManifest) return true;
    if (found->payload.size() < kBatchHeader) continue;
    const std::uint64_t its = little_endian(found->payload.substr(0, 8));
    // If the damage is in the first batch of the file, the expected sequence number is unknown (0).
    if (sequence == 0 || (its >= sequence && its < sequence + kSequenceSlack)) return true;
  }
  return false;
}

Status mend(FileSystem& files, const std::string& path, RecordLogKind kind) {
  const Result<std::string> content = read_file(files, path);
  SKALD_RETURN_IF_ERROR(content);
  const RecordLogState state = inspect_record_log(*content, kind);
  switch (state.kind) {
    case RecordLogState::Kind::kClean:
      return {};
    case RecordLogState::Kind::kTorn:
      return replace_file(files, path, std::string_view(*content).substr(0, state.good_bytes));
    case RecordLogState::Kind::kDamaged:
      break;
  }
  return damage(path + ": damaged after byte " + std::to_string(state.good_bytes) +
                ", in records that had been acknowledged (later ones are intact)");
}

/// Fails unless `newer` begins with the batch after the last one of `older`. LevelDB would take an
/// end of zeros for unused space.
Status check_follows(FileSystem& files, const std::string& older, const std::string& newer) {
  const Result<std::string> before = read_file(files, older), after = read_file(files, newer);
  if (!before || !after) return before ? after.error() : before.error();
  const std::optional<Fragment> first = fragment_at(*after, 0);
  const std::uint64_t end = inspect_record_log(*before, RecordLogKind::kBatches).next_sequence;
  if (!first || end == 0 || little_endian(first->payload.substr(0, 8)) <= end) return {};
  return damage(older + ": its end is lost, though " + newer + " goes on");
}

void put_little_endian(std::string& out, std::uint64_t value, std::size_t bytes) {
  for (; bytes > 0; --bytes, value >>= 8) out.push_back(static_cast<char>(value));
}

}  // namespace

RecordLogState inspect_record_log(std::string_view log, RecordLogKind kind) {
  using Kind = RecordLogState::Kind;
  std::size_t at = 0;
  std::size_t good = 0;
  std::uint64_t sequence = 0;
  std::uint64_t record_sequence = 0;
  bool in_record = false;
  while (at < log.size()) {
    const std::size_t left_in_block = kBlock - at % kBlock;
    if (left_in_block < kHeader) {
      at += left_in_block;
      continue;
    }
    const std::optional<Fragment> found = fragment_at(log, at);
    if (!found.has_value() || starts_record(*found) == in_record) {
      const bool later = later_record_exists(log, at, kind, sequence);
      return {.kind = later ? Kind::kDamaged : Kind::kTorn,
              .good_bytes = good,
              .next_sequence = sequence};
    }
    if (starts_record(*found)) record_sequence = next_sequence(found->payload);
    in_record = found->type == kFirst || found->type == kMiddle;
    at = found->end;
    if (!in_record) {
      good = at;
      sequence = record_sequence;
    }
  }
  return {.kind = good < log.size() && in_record ? Kind::kTorn : Kind::kClean,
          .good_bytes = good,
          .next_sequence = sequence};
}

Status mend_record_logs(FileSystem& files, const std::string& database, bool has_logs) {
  const Result<std::string> path = current_manifest(files, database);
  SKALD_RETURN_IF_ERROR(path);
  if (Status s = mend(files, *path, RecordLogKind::kManifest); !s || !has_logs) return s;
  const Result<std::string> manifest = read_file(files, *path);
  SKALD_RETURN_IF_ERROR(manifest);
  const std::uint64_t first = read_manifest(*manifest).log;
  std::vector<std::string> names;
  if (const int listed = files.list(database, names); listed < 0)
    return io_error(database, "list", listed);
  std::map<std::uint64_t, std::string> logs;
  for (const std::string& name : names) {
    if (name.ends_with(".log") && number_in(name) >= first)
      logs[number_in(name)] = database + "/" + name;
  }
  // LevelDB would replay the later ones, and leave a hole.
  if (first != 0 && !logs.contains(first))
    return damage(numbered_path(database, first, ".log") + ": missing, unless the end of " + *path +
                  " is lost");
  for (auto at = logs.begin(); at != logs.end(); ++at) {
    if (std::next(at) == logs.end()) return mend(files, at->second, RecordLogKind::kBatches);
    SKALD_RETURN_IF_ERROR(check_follows(files, at->second, std::next(at)->second));
  }
  return {};
}

std::vector<std::string> records_of(std::string_view log) {
  std::vector<std::string> records;
  std::optional<std::string> begun;
  for (std::size_t at = 0; at < log.size();) {
    const std::optional<Fragment> found = fragment_at(log, at);
    at = found ? found->end : at - at % kBlock + kBlock;
    if (!found) begun.reset();
    if (found && starts_record(*found)) begun.emplace();
    if (!begun) continue;
    *begun += found->payload;
    if (found->type == kFull || found->type == kLast)
      records.push_back(*std::exchange(begun, std::nullopt));
  }
  return records;
}

void append_record(std::string& log, std::string_view record) {
  for (bool is_first = true; is_first || !record.empty(); is_first = false) {
    if (const std::size_t left = kBlock - log.size() % kBlock; left < kHeader) log.append(left, 0);
    const std::string_view part = record.substr(0, kBlock - log.size() % kBlock - kHeader);
    record.remove_prefix(part.size());
    const unsigned type =
        record.empty() ? (is_first ? kFull : kLast) : (is_first ? kFirst : kMiddle);
    const std::string checked = static_cast<char>(type) + std::string(part);
    put_little_endian(log, masked_crc(checked), 4);
    put_little_endian(log, part.size(), 2);
    log += checked;
  }
}

std::optional<std::size_t> padding_to(std::size_t size, std::size_t other_size) {
  const std::size_t from = size % kBlock, to = (other_size + kBlock - 1) % kBlock + 1;
  if (to <= kHeader) return std::nullopt;
  if (to > from + kHeader) return to - from - kHeader;
  return kBlock - std::min(kBlock, from + kHeader) + to - kHeader;
}

}  // namespace skald::store
