#include "mqtt/state/stream/scan.h"

#include <algorithm>
#include <utility>

namespace skald::stream {

Scan::Scan(const Layout& layout, Options options)
    : birth_(layout.birth), options_(std::move(options)) {
  const Position position = std::exchange(options_.position, {});
  const bool goes_on = fits(position, layout, options_.filter);
  const std::vector<std::uint32_t> partitions = layout.partitions_of(options_.filter);
  cursors_.reserve(partitions.size());
  for (const std::uint32_t partition : partitions) {
    Window window{.since_ms = options_.since_ms, .until_ms = options_.until_ms};
    if (goes_on) window.start_at(position.offsets[cursors_.size()], options_.backward);
    cursors_.emplace_back(partition, window, options_.backward);
  }
}

std::optional<Fetch> Scan::wanted_by(const Cursor& cursor, bool retries) const {
  using enum Cursor::State;
  const std::uint64_t share = this->share();
  const bool waits = cursor.state() == at_end && options_.follows;
  const bool goes_on =
      waits || cursor.state() == unheard || (cursor.state() == behind && share > 0);
  const bool has_room =
      cursor.needs() > share
          ? cursor.empty() && (&cursor == awaited_ || cursor.is_postponed)
          : cursor.empty() || (cursor.memory() <= 2 * share && cursor.bytes_ahead() < share / 2);
  if (birth_ == 0 || cursor.is_asked || (cursor.is_postponed && !retries) || !goes_on || !has_room)
    return std::nullopt;
  return Fetch{birth_,
               options_.filter,
               cursor.window(),
               waits ? kLiveBytes : std::max(share, cursor.needs()),
               options_.backward,
               waits,
               shown()};
}

std::optional<Period> Scan::shown() const {
  if (options_.since_ms == 0 && options_.until_ms == Window::kNever) return std::nullopt;
  const auto of = [this](std::uint64_t ms) {
    return ms == Window::kNever ? ms : options_.wall.of(ms);
  };
  return Period{of(options_.since_ms), of(options_.until_ms)};
}

Cursor* Scan::next() {
  awaited_ = nullptr;
  Cursor* found = nullptr;
  for (Cursor& cursor : cursors_) {
    if (cursor.empty()) {
      if (cursor.state() >= Cursor::State::at_end || (options_.follows && cursor.is_postponed))
        continue;
      if (cursor.needs() == 0) return nullptr;
    }
    if (found == nullptr || (cursor.next_ms() < found->next_ms()) != options_.backward)
      found = &cursor;
  }
  if (found == nullptr || !found->empty()) return found;
  awaited_ = found;
  return nullptr;
}

void Scan::shed() {
  for (Cursor& cursor : cursors_) {
    if (cursor.bytes_ahead() > 2 * std::max(share(), kLiveBytes)) cursor.drop();
  }
}

Position Scan::position() const {
  Position position{birth_};
  for (const Cursor& cursor : cursors_) position.offsets.push_back(cursor.position());
  return position;
}

bool Scan::has_cursor(Cursor::State state) const {
  return std::ranges::count(cursors_, state, &Cursor::state) > 0;
}

bool Scan::is_at_end() const {
  return std::ranges::all_of(cursors_, [](const Cursor& cursor) {
    return cursor.empty() && cursor.state() >= Cursor::State::at_end;
  });
}

bool Scan::is_waiting() const {
  return std::ranges::all_of(
      cursors_, [](const Cursor& cursor) { return cursor.empty() && cursor.is_asked; });
}

std::size_t Scan::memory() const {
  std::size_t bytes = 0;
  for (const Cursor& cursor : cursors_) bytes += cursor.memory();
  return bytes;
}

}  // namespace skald::stream
