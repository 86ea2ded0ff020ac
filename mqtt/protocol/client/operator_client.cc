#include "mqtt/protocol/client/operator_client.h"

#include <utility>

namespace skald::client {

OperatorClient::OperatorClient(Streams& streams, const std::string& tenant,
                               OperatorTask::Request request, Done done)
    : streams_(streams),
      task_(std::move(request), streams_.monotonic_ms()),
      done_(std::move(done)),
      stream_(streams.connect(tenant, [this] { settle(); })) {
  stream_->write(task_.output());
  stream_->watch(true);
}

bool OperatorClient::tick() {
  const bool goes_on = task_.tick(streams_.monotonic_ms());
  settle();
  return goes_on && stream_->is_open();
}

void OperatorClient::settle() {
  stream_->read(in_);
  task_.received(in_, streams_.monotonic_ms());
  if (!stream_->is_open()) task_.closed(stream_->why());
  stream_->write(task_.output());
  stream_->watch(true);
  if (task_.result() && done_) std::exchange(done_, nullptr)(*task_.result());
}

}  // namespace skald::client
