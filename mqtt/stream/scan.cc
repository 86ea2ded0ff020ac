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
  const std::uint64_t share = this->share();
  const bool waits = lane.state() == at_end && options_.follows;
  const bool goes_on = waits || lane.state() == unheard || (lane.state() == behind && share > 0);
  const bool has_room =
      lane.needs() > share
          ? lane.empty() && (&lane == awaited_ || lane.is_postponed)
          : lane.empty() || (lane.memory() <= 2 * share && lane.bytes_ahead() < share / 2);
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
  awaited_ = nullptr;
  Lane* found = nullptr;
  for (Lane& lane : lanes_) {
    if (lane.empty()) {
      if (lane.state() >= Lane::State::at_end || (options_.follows && lane.is_postponed)) continue;
      if (lane.needs() == 0) return nullptr;
    }
    if (found == nullptr || (lane.next_ms() < found->next_ms()) != options_.backward) found = &lane;
  }
  if (found == nullptr || !found->empty()) return found;
  awaited_ = found;
  return nullptr;
}

void Scan::shed() {
  for (Lane& lane : lanes_) {
    if (lane.bytes_ahead() > 2 * std::max(share(), kLiveBytes)) lane.drop();
  }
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

bool Scan::is_waiting() const {
  return std::ranges::all_of(lanes_,
                             [](const Lane& lane) { return lane.empty() && lane.is_asked; });
}

std::size_t Scan::memory() const {
  std::size_t bytes = 0;
  for (const Lane& lane : lanes_) bytes += lane.memory();
  return bytes;
}

}  // namespace skald::stream
