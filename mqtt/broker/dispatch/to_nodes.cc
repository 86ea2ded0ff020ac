#include "mqtt/broker/dispatch/to_nodes.h"

#include <algorithm>

namespace skald::dispatch {

void ToNodes::add(std::span<const dist::NodeReceiver> nodes,
                  const mqtt::PublicationView& publication, std::uint64_t sender,
                  const wire::Member& member) {
  constexpr std::size_t kRunBytes = 16 << 10;  // limits how far a batch can exceed its target size
  const bool qos0 = publication.info.qos == codec::QoS::at_most_once;
  const auto fits = [qos0](const Run& run, const dist::NodeReceiver& node) {
    return run.to == node.epoch && run.qos0 == (qos0 || node.qos0);
  };
  const bool continues = open_ > 0 && std::ranges::equal(open_runs(), nodes, fits) &&
                         bytes_.size() - runs_.back().begin + publication.size_bytes() <= kRunBytes;
  if (!continues) {
    writer_.restart();
    for (const dist::NodeReceiver& node : nodes)
      runs_.push_back({.to = node.epoch,
                       .begin = bytes_.size(),
                       .tenant = std::string(publication.tenant),
                       .qos0 = qos0 || node.qos0});
    open_ = nodes.size();
  }
  writer_.put(bytes_, publication, sender, member);
  for (Run& run : open_runs()) {
    ++run.count;
    run.end = bytes_.size();
  }
}

void ToNodes::clear() {
  constexpr std::size_t kKeepBytes = 1 << 20;  // a larger buffer is freed instead of reused
  runs_.clear();
  open_ = 0;
  bytes_.clear();
  if (bytes_.capacity() > kKeepBytes) bytes_.shrink_to_fit();
}

}  // namespace skald::dispatch
