#include "mqtt/client/operator_client.h"

#include <utility>

#include "actors/process/clock.h"

namespace skald::actors {

OperatorClient::OperatorClient(event_base* base, const caf::actor& acceptor,
                               const std::string& tenant, client::OperatorTask::Request request,
                               Done done)
    : task_(std::move(request), Clock::monotonic_us() / 1000),
      done_(std::move(done)),
      stream_(base, [this] { settle(); }) {
  stream_.connect(acceptor, auth::own_identity(auth::ClientKind::operator_, tenant));
  stream_.write(task_.output());
  stream_.watch(true);
}

bool OperatorClient::tick() {
  const bool goes_on = task_.tick(Clock::monotonic_us() / 1000);
  settle();
  return goes_on && stream_.state() == ClientStream::State::open;
}

void OperatorClient::settle() {
  stream_.read(in_);
  task_.received(in_, Clock::monotonic_us() / 1000);
  if (stream_.state() == ClientStream::State::failed) task_.closed(stream_.why());
  stream_.write(task_.output());
  stream_.watch(true);
  if (task_.result() && done_) std::exchange(done_, nullptr)(*task_.result());
}

}  // namespace skald::actors
