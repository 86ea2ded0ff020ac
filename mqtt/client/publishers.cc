#include "mqtt/client/publishers.h"

#include <utility>

namespace skald::client {

void Publishers::publish(const std::string& tenant, std::vector<Publisher::Message> messages,
                         bool lingers, Publisher::Done done) {
  Link*& link = newest_[tenant];
  if (link == nullptr || !link->publisher.is_open()) {
    link = &links_.emplace_back();
    link->stream = streams_.connect(tenant, [one = link] { one->on_event(); });
  }
  link->publisher.add(std::move(messages), lingers, std::move(done), streams_.monotonic_ms());
  link->write();
}

/// A connection that is ending gets some time, because the node may not have read its last messages
/// of QoS 0 yet.
void Publishers::tick() {
  for (Link& link : links_) {
    link.publisher.tick(streams_.monotonic_ms());
    link.write();
    link.ending_ticks += link.publisher.is_open() ? 0 : 1;
  }
  std::erase_if(newest_, [](const auto& one) { return !one.second->publisher.is_open(); });
  links_.remove_if([](const Link& link) {
    return !link.stream->is_open() || link.ending_ticks > Publisher::kTimeoutMs / 1000;
  });
}

void Publishers::Link::on_event() {
  stream->read(in);
  publisher.received(in);
  write();
}

void Publishers::Link::write() {
  if (!stream->is_open()) return publisher.closed();
  while (stream->unsent() == 0) {
    std::string& output = publisher.output();
    if (output.empty()) break;
    stream->write(output);
  }
  stream->watch(true);
}

}  // namespace skald::client
