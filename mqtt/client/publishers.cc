#include "mqtt/client/publishers.h"

#include <utility>

#include "actors/process/clock.h"

namespace skald::actors {

void Publishers::publish(const caf::actor& acceptor, const std::string& tenant,
                         std::vector<client::Publisher::Message> messages, bool lingers,
                         client::Publisher::Done done) {
  Link*& link = newest_[tenant];
  if (link == nullptr || !link->publisher.is_open()) {
    link = &links_.emplace_back(base_);
    link->stream.connect(acceptor, auth::own_identity(auth::ClientKind::operator_, tenant));
  }
  link->publisher.add(std::move(messages), lingers, std::move(done), Clock::monotonic_us() / 1000);
  link->write();
}

/// A connection that is ending gets some time, because the node may not have read its last messages
/// of QoS 0 yet.
void Publishers::tick() {
  for (Link& link : links_) {
    link.publisher.tick(Clock::monotonic_us() / 1000);
    link.write();
    link.ending_ticks += link.publisher.is_open() ? 0 : 1;
  }
  std::erase_if(newest_, [](const auto& one) { return !one.second->publisher.is_open(); });
  links_.remove_if([](const Link& link) {
    return link.stream.state() != ClientStream::State::open ||
           link.ending_ticks > client::Publisher::kTimeoutMs / 1000;
  });
}

void Publishers::Link::on_event() {
  stream.read(in);
  publisher.received(in);
  write();
}

void Publishers::Link::write() {
  if (stream.state() != ClientStream::State::open) return publisher.closed();
  while (stream.unsent() == 0) {
    std::string& output = publisher.output();
    if (output.empty()) break;
    stream.write(output);
  }
  stream.watch(true);
}

}  // namespace skald::actors
