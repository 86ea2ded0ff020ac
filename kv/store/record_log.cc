#include "kv/store/record_log.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "kv/store/crc32c.h"
#include "kv/store/files.h"

namespace skald::store {
namespace {

constexpr std::size_t kBlock = 32768;
constexpr std::size_t kHeader = 7;
constexpr std::size_t kBatchHeader = 12;
constexpr unsigned kFull = 1, kFirst = 2, kMiddle = 3, kLast = 4;
/// A generous upper bound on the number of writes in one torn batch.
constexpr std::uint64_t kSequenceSlack = std::uint64_t{1} << 24;

std::uint64_t little_endian(std::string_view bytes) {
  std::uint64_t v = 0;
  for (std::size_t i = bytes.size(); i > 0; --i) {
    v = (v << 8) | static_cast<unsigned char>(bytes[i - 1]);
  }
  return v;
}

std::uint32_t masked_crc(std::string_view bytes) {
  const std::uint32_t crc = crc32c(bytes);
  return ((crc >> 15) | (crc << 17)) + 0xa282ead8U;
}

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

std::uint64_t number_in(std::string_view name) {
  std::uint64_t n = 0;
  std::from_chars(name.data(), name.data() + name.size(), n);
  return n;
}

Status mend(FileSystem& files, const std::string& path, RecordLogKind kind) {
  const Result<std::string> content = read_file(files, path);
  if (!content) return content.error();
  const RecordLogState state = inspect_record_log(*content, kind);
  switch (state.kind) {
    case RecordLogState::Kind::kClean:
      return {};
    case RecordLogState::Kind::kTorn:
      return replace_file(files, path, std::string_view(*content).substr(0, state.good_bytes));
    case RecordLogState::Kind::kDamaged:
      break;
  }
  return Error{path + ": damaged after byte " + std::to_string(state.good_bytes) +
               ", in records that had been acknowledged (later ones are intact)"};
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
      return {.kind = later ? Kind::kDamaged : Kind::kTorn, .good_bytes = good};
    }
    if (starts_record(*found)) record_sequence = next_sequence(found->payload);
    in_record = found->type == kFirst || found->type == kMiddle;
    at = found->end;
    if (!in_record) {
      good = at;
      sequence = record_sequence;
    }
  }
  return {.kind = good < log.size() && in_record ? Kind::kTorn : Kind::kClean, .good_bytes = good};
}

Status mend_record_logs(FileSystem& files, const std::string& database) {
  std::vector<std::string> names;
  const int listed = files.list(database, names);
  if (listed < 0) return io_error(database, "list", listed);
  std::string newest;
  for (const std::string& name : names) {
    if (name.ends_with(".log") && number_in(name) >= number_in(newest)) newest = name;
  }
  if (!newest.empty()) {
    if (Status s = mend(files, database + "/" + newest, RecordLogKind::kBatches); !s) return s;
  }
  const std::string current = database + "/CURRENT";
  if (!files.exists(current)) return {};
  const Result<std::string> manifest = read_file(files, current);
  if (!manifest) return manifest.error();
  if (!manifest->ends_with('\n')) return Error{current + ": damaged: no line end"};
  const std::string path = database + "/" + manifest->substr(0, manifest->size() - 1);
  if (!files.exists(path)) return Error{path + ": missing (" + current + " names it)"};
  return mend(files, path, RecordLogKind::kManifest);
}

std::vector<std::string> records_of(std::string_view log) {
  std::vector<std::string> records;
  for (std::size_t at = 0; at < log.size();) {
    const std::optional<Fragment> found = fragment_at(log, at);
    if (found && starts_record(*found)) records.emplace_back();
    if (found) records.back() += found->payload;
    at = found ? found->end : at + 1;  // the end of a block is padded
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
