// The file of a backup: what `skald ctl backup` writes and `skald node --restore` reads.
//
//   "skald-backup 1\n", then blocks: be32 size of the body | u8 kind | body | be32 CRC-32C
//   kind 1  range    the fields of BackupRange
//   kind 2  records  varint number of the range | (bytes key | bytes value)...
//   kind 3  end      varint count of blocks before it
//   kind 4  clock    the fields of BackupClock
// A checksum covers the place of its block in the file, its kind and its body. So the reader
// notices a block that is missing, doubled or in another place. A file without its end has been
// cut.
//
// Pure: the caller does the file I/O. Only one block is in memory at a time, however large the
// backup is.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/release.h"
#include "config/base/result.h"
#include "kv/range/state_machine.h"

namespace skald::range {

/// Describes one range at the moment of its backup. Its records follow later in the file, in key
/// order, interleaved with blocks of other ranges.
struct BackupRange {
  std::uint64_t number = 0;  ///< the range's number within the file
  std::string store;         ///< the store's name, such as "inbox"
  Boundary boundary;
  std::uint64_t stamp_us = 0;  ///< the time stamp of the range's last command
  std::uint32_t level = kOldestLevel;

  bool operator==(const BackupRange&) const = default;
  void fields(auto& f) { f(number, store, boundary, stamp_us, level); }
};

struct BackupRecords {
  std::uint64_t range = 0;
  std::string records;  ///< encoded by put_record()

  bool operator==(const BackupRecords&) const = default;
};

/// How far the wall clock was ahead of the stamps. A backup has this block only if it was ahead. It
/// follows the ranges.
struct BackupClock {
  std::uint64_t wall_ahead_ms = 0;

  bool operator==(const BackupClock&) const = default;
  void fields(auto& f) {
    f(wall_ahead_ms);
    f.check(wall_ahead_ms <= INT64_MAX / 1000);
  }
};

using BackupBlock = std::variant<BackupRange, BackupRecords, BackupClock>;

void put_record(std::string& records, const Record& record);
/// Decodes the output of put_record(), or returns an Error. The views point into `records`.
Result<std::vector<Record>> read_records(std::string_view records);

/// Encodes a backup. Its functions return the bytes to append to the file.
class BackupWriter {
 public:
  std::string add(const BackupBlock& block);
  std::string end();

 private:
  std::string sealed(std::uint8_t kind, const std::string& body);

  std::uint64_t blocks_ = 0;
};

class BackupReader {
 public:
  /// Returns the next bytes of the file: as many as it is asked for, fewer only at the end.
  using Source = std::function<Result<std::string>(std::size_t)>;

  explicit BackupReader(Source source) : source_(std::move(source)) {}

  /// The next block; nullopt at the end of a complete file. Fails if the file is damaged or
  /// truncated.
  Result<std::optional<BackupBlock>> next();

 private:
  Status begin();

  Source source_;
  std::uint64_t blocks_ = 0;
  bool begun_ = false;
};

/// True if the key intervals cover the whole key space without overlapping.
bool cover_all_keys(std::vector<Boundary> boundaries);

}  // namespace skald::range
