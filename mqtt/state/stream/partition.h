// One partition of a stream: the operations on it (types.h), and its retention.
//
// Owned by the stream machine (machine.h). Retention erases whole chunks. A chunk holds at most a
// sixteenth of the partition's time, and of an equal part of max_bytes. So a full stream has 15/16
// of its size, and a message may outlast max_age_s by a sixteenth. A chunk that was made for higher
// limits is too large for that, so the leader cuts it by Trims.
//
// A partition does not know the sizes of the others. By itself it erases only what exceeds the
// whole max_bytes. A loop adds up the sizes, and sends a Shrink to the largest ones.
#pragma once

#include <optional>
#include <string>

#include "mqtt/state/queue/intake.h"
#include "mqtt/state/stream/flood_watch.h"
#include "mqtt/state/stream/log.h"
#include "mqtt/state/stream/names.h"

namespace skald::stream {

/// True if the open chunk must be closed before a block of `bytes` is appended.
bool is_over(const Chunk& open, const Header& header, std::size_t bytes, std::uint64_t now_ms);

class Partition {
 public:
  /// A deleted partition keeps its header for this long, so that a late Follow cannot revive it.
  static constexpr std::uint64_t kKeepDeletedMs = queue::RecentNumbers::kKeepMs;
  static constexpr std::uint64_t kLeastChunks = 16;

  Partition(std::string_view prefix, const PartitionName& name)
      : prefix_(prefix), stream_(name.stream), index_(name.index) {}
  Partition(const Partition&) = delete;
  Partition& operator=(const Partition&) = delete;

  queue::Answer append(Step& step, const queue::Append& append, queue::RecentNumbers& recent);
  Answer apply(Step& step, const Operation& operation);
  void blank(Step& step, const queue::Blank& blank);
  /// Takes a newer version of its stream.
  void follow(Step& step, const Declaration& next);
  /// Lets it use all of max_bytes instead of an equal part, if the level allows that.
  void join_pool(Step& step);
  /// Erases what is due, while the command has room for it. Returns false if no record is left.
  bool retain(Step& step);
  /// The time from which retain() has work; 0 means at once.
  std::optional<std::uint64_t> next_due_ms() const;
  /// The same for a Trim.
  std::optional<std::uint64_t> next_trim_ms() const;
  /// Loads one record during a rebuild, in key order. False: the record is malformed.
  bool load(Tag tag, std::string_view value);

  const std::string& prefix() const { return prefix_; }
  const std::string& stream() const { return stream_; }
  std::uint32_t index() const { return index_; }
  const Header& header() const { return header_; }
  const Declaration& declaration() const { return header_.declaration; }
  const Log& log() const { return log_; }
  const FloodWatch& flood() const { return flood_; }
  /// The beginning of the oldest block that is stored.
  Cut front() const;
  /// The oldest offset that is kept.
  Offset first() const { return std::max(header_.kept_from, front().offset); }
  std::uint64_t messages() const { return log_.messages_from(first()); }
  std::uint64_t bytes() const { return log_.bytes() - front().bytes; }
  std::uint64_t max_age_ms() const { return 1000ULL * declaration().settings.limits.max_age_s; }
  /// The size above which it erases now.
  std::uint64_t max_bytes() const {
    return header_.allowance == 0
               ? equal_part()
               : std::min(header_.allowance, declaration().settings.limits.max_bytes);
  }

 private:
  Answer::Result decide(Step& step, const Operation& operation);
  void store(Step& step, const queue::Intake& intake);
  void write_header(Step& step) const;
  void trim(Step& step, const Trim& trim);
  bool may_trim() const;
  void allow(Step& step, std::uint64_t bytes);
  std::uint64_t equal_part() const {
    return declaration().settings.limits.max_bytes / declaration().settings.partitions;
  }
  /// The newest chunk stays, even if one message alone exceeds the limit.
  bool is_too_large() const {
    return bytes() > max_bytes() && log_.chunks().front().end() < log_.end();
  }

  const std::string prefix_;
  const std::string stream_;
  const std::uint32_t index_;
  Header header_;
  Log log_{prefix_};
  FloodWatch flood_;
};

}  // namespace skald::stream
