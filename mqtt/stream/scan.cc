#include "mqtt/stream/scan.h"

#include <algorithm>
#include <utility>

namespace skald::stream {

Scan::Scan(const Layout& layout, Options options)
    : birth_(layout.birth), options_(std::move(options)) {
  const Position position = std::exchange(options_.position, {});
  const bool goes_on = fits(position, layout, options_.filter);
  const std::vector<std::uint32_t> partitions = layout.partitions_of(options_.filter);
  lanes_.reserve(partitions.size());
  for (const std::uint32_t partition : partitions) {
    Window window{.since_ms = options_.since_ms, .until_ms = options_.until_ms};
    if (goes_on) (options_.backward ? window.to : window.from) = {position.offsets[lanes_.size()]};
    lanes_.emplace_back(partition, window, options_.backward);
  }
}

std::optional<Fetch> Scan::wanted_by(const Lane& lane, bool retries) const {
  using enum Lane::State;
  const std::uint64_t share = options_.buffer_bytes / lanes_.size();
  const bool waits = lane.state() == at_end && options_.follows;
  const bool goes_on = waits || lane.state() == unheard || (lane.state() == behind && share > 0);
  // A message that is larger than the share is fetched only when it is the next one.
  const bool has_room = lane.empty() || (lane.memory() <= 2 * share && lane.needs() <= share &&
                                         lane.bytes_ahead() < share / 2);
  if (birth_ == 0 || lane.is_asked || (lane.is_postponed && !retries) || !goes_on || !has_room)
    return std::nullopt;
  return Fetch{birth_,
               options_.filter,
               lane.window(),
               waits ? kLiveBytes : std::max(share, lane.needs()),
               options_.backward,
               waits};
}

Lane* Scan::next() {
  Lane* found = nullptr;
  for (Lane& lane : lanes_) {
    if (lane.empty()) {
      const bool may_be_next = lane.state() < Lane::State::at_end;
      if (may_be_next && !(options_.follows && lane.is_postponed)) return nullptr;
    } else if (found == nullptr ||
               (lane.front().info.stamp_ms < found->front().info.stamp_ms) != options_.backward) {
      found = &lane;
    }
  }
  return found;
}

Position Scan::position() const {
  Position position{birth_};
  for (const Lane& lane : lanes_) position.offsets.push_back(lane.position());
  return position;
}

bool Scan::has_lane(Lane::State state) const {
  return std::ranges::count(lanes_, state, &Lane::state) > 0;
}

bool Scan::is_at_end() const {
  return std::ranges::all_of(
      lanes_, [](const Lane& lane) { return lane.empty() && lane.state() >= Lane::State::at_end; });
}

std::size_t Scan::memory() const {
  std::size_t bytes = 0;
  for (const Lane& lane : lanes_) bytes += lane.memory();
  return bytes;
}

}  // namespace skald::stream
