// Turns the streams of a backup into those of a new cluster.
//
// A backup copies each range at a different moment. So the partitions of a stream may have
// different versions, or be missing; all get the newest, and the routes are rebuilt from it. A
// reader's position may lie beyond the copy of a partition; it is moved to the end, so that it
// misses no new message.
//
// New offsets begin at the time of the restore in microseconds. So they repeat none of a lost
// message, even if the same backup is restored twice.
//
// A pure value, one for the whole backup. It keeps all headers and positions in memory.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/broker/restore/restored_records.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/stream/records.h"

namespace skald::broker {

class RestoredStreams {
 public:
  /// See RestoredQueues.
  void obey(const config::Options& file);
  /// Restores one record of a partition, or a position. Fails if it cannot be decoded.
  /// Requires: `key` is the parsed key of `record`.
  Status take(const inbox::ParsedKey& key, const range::Record& record, RestoredRecords& out);
  /// Call after the last record. Adds the headers, positions and routes for all ranges.
  /// `clock_us` is the wall time. `now_ms` is the stamp of the restore, which may be ahead of it.
  void finish(std::uint64_t now_ms, std::uint64_t clock_us, std::uint32_t level,
              RestoredRecords& out) const;

 private:
  using Name = std::pair<std::string, std::string>;  // tenant and stream
  struct Part {
    stream::Header header;
    stream::Offset end = 0;
  };
  struct Found {
    stream::Declaration newest;
    std::map<std::uint32_t, Part> partitions;
  };

  void add_positions(RestoredRecords& out) const;

  std::map<Name, config::StreamOptions> tables_;
  std::map<Name, Found> streams_;
  std::vector<std::pair<std::string, stream::Position>> positions_;  // with their keys
};

}  // namespace skald::broker
