// Connects the clients of operators to the local node. Use it on one loop only.
#pragma once

#include <utility>

#include "actors/client/client_stream.h"
#include "actors/process/clock.h"

namespace skald::actors {

class OwnStreams final : public client::Streams {
 public:
  /// `acceptor` is read only at each connect(). `after_event` runs after each event of a stream.
  OwnStreams(event_base* base, const caf::actor& acceptor, std::function<void()> after_event)
      : base_(base), acceptor_(acceptor), after_event_(std::move(after_event)) {}

  std::unique_ptr<client::Stream> connect(const std::string& tenant,
                                          std::function<void()> on_event) override {
    auto stream = std::make_unique<ClientStream>(base_, [this, on_event = std::move(on_event)] {
      on_event();
      after_event_();
    });
    stream->connect(acceptor_, auth::own_identity(auth::ClientKind::operator_, tenant));
    return stream;
  }
  std::uint64_t monotonic_ms() const override { return Clock::monotonic_us() / 1000; }

 private:
  event_base* const base_;
  const caf::actor& acceptor_;
  const std::function<void()> after_event_;
};

}  // namespace skald::actors
