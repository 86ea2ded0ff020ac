// Checks LevelDB's write-ahead log and MANIFEST, and distinguishes an interrupted last write (a
// torn tail) from real damage.
//
// LevelDB cannot make this distinction. Without paranoid checks, it silently drops damaged records.
// With them, it rejects a harmless torn tail whose pages reached the disk out of order. In both
// modes, it mistakes a damaged length field in the last block for the end of the file.
//
// Skald syncs each batch before it writes the next, so only the last batch can be torn. Unreadable
// bytes are therefore damage if a valid batch follows them. Damage within the last batch looks like
// a torn tail; last_synced.h tells the two apart.
//
// The format is LevelDB's: 32 KiB blocks of {masked crc32c, length, type, payload}.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "kv/store/file_system.h"

namespace skald::store {

struct RecordLogState {
  enum class Kind : std::uint8_t { kClean, kTorn, kDamaged };

  Kind kind = Kind::kClean;
  /// End of the last complete record before the tear or damage.
  std::uint64_t good_bytes = 0;
  std::uint64_t next_sequence = 0;  ///< of the batch that should follow there; 0: unknown
};

/// The kind of file to inspect. In a write-ahead log (kBatches), a record found after unreadable
/// bytes counts only if it has a plausible sequence number. Otherwise a client's payload that looks
/// like a record could be mistaken for one.
enum class RecordLogKind : std::uint8_t { kBatches, kManifest };

RecordLogState inspect_record_log(std::string_view content, RecordLogKind kind);

/// Inspects the current MANIFEST of a closed database and, if it `has_logs`, those. Cuts off
/// a torn tail, durably. Damage is an Error that names the file.
Status mend_record_logs(FileSystem& files, const std::string& database, bool has_logs);

/// The complete records. After bad bytes it goes on with the next block, because only there can a
/// fragment not be a part of some payload.
std::vector<std::string> records_of(std::string_view log);
void append_record(std::string& log, std::string_view record);
/// The size of the record with which a log of `size` bytes ends at the same place in a block as one
/// of `other_size`. Absent if only an empty fragment can end there.
std::optional<std::size_t> padding_to(std::size_t size, std::size_t other_size);

}  // namespace skald::store
