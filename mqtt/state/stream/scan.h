// Reads a stream through a filter: decides what to fetch from each partition, and merges their
// messages by the time of receipt. The order within a partition, and so within a key, is kept.
//
// Pure. Its cursors together buffer about 1.5 times Options::buffer_bytes. A message that is
// larger than a cursor's share of that is fetched only when it is the next one of all.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/base/wall_time.h"
#include "mqtt/state/stream/cursor.h"

namespace skald::stream {

class Scan {
 public:
  /// What a Fetch that waits may bring. Many wait at once, and no memory is reserved for them.
  static constexpr std::uint64_t kLiveBytes = 8 << 10;

  struct Options {
    std::string filter{};
    // Node times. Messages are found by the wall times that these are now, according to `wall`.
    std::uint64_t since_ms = 0;
    std::uint64_t until_ms = Window::kNever;
    WallTime wall{};
    /// Where to go on. It is ignored unless it is one of this stream and filter.
    Position position{};
    bool backward = false;
    /// True for a reader: it waits for more at the end, and no partition holds up the others.
    bool follows = false;
    std::uint64_t buffer_bytes = 0;  ///< 0 only turns `since_ms` into a position
  };

  Scan(const Layout& layout, Options options);
  Scan(const Scan&) = delete;
  Scan& operator=(const Scan&) = delete;

  /// The Fetch that the cursor needs now, if any. A postponed cursor gets one only if `retries`.
  std::optional<Fetch> wanted_by(const Cursor& cursor, bool retries) const;
  /// The cursor that has the next message; null if there is none, or if that is not known yet.
  Cursor* next();
  /// Changes Options::buffer_bytes.
  void resize(std::uint64_t buffer_bytes) { options_.buffer_bytes = buffer_bytes; }
  /// Drops the messages of the cursors that have fetched far more than their present share.
  void shed();

  std::vector<Cursor>& cursors() { return cursors_; }
  const std::string& filter() const { return options_.filter; }
  bool follows() const { return options_.follows; }
  Position position() const;
  bool has_cursor(Cursor::State state) const;
  /// True if no message is left, for now.
  bool is_at_end() const;
  /// True if nothing can happen before a Fetch is answered.
  bool is_waiting() const;
  std::size_t memory() const;

 private:
  std::uint64_t share() const { return options_.buffer_bytes / cursors_.size(); }
  std::optional<Period> shown() const;

  const std::uint64_t birth_;
  Options options_;
  std::vector<Cursor> cursors_;
  const Cursor* awaited_ = nullptr;  // has the next message, which is still to be fetched
};

/// True if the position is one of this stream and filter.
inline bool fits(const Position& position, const Layout& layout, std::string_view filter) {
  return position.birth == layout.birth &&
         position.offsets.size() == layout.partitions_of(filter).size();
}

}  // namespace skald::stream
