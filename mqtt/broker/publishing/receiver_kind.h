// The interface for each kind of receiver that answers asynchronously: other nodes, inboxes,
// queues.
//
// Dispatch finds the receivers of a publication, and each implementation sends it to the receivers
// of its kind. It calls OpenPublishes::await() for each answer that it expects, and answered() when
// that answer arrives.
#pragma once

#include "mqtt/broker/publishing/publish.h"
#include "mqtt/broker/session/session.h"

namespace skald::broker {

struct Outgoing {
  Publish& publish;  ///< OpenPublishes has taken its completion and its reservation
  /// The publisher's session. Null for a will or a presence message, and if the session is gone.
  session::Session* publisher = nullptr;
  std::uint64_t id = 0;  ///< in OpenPublishes
};

class ReceiverKind {
 public:
  /// The timeout for a publish that waits for a range (docs/reference/waits.md).
  static constexpr mqtt::TimeMs kTimeoutMs = 5000;

  /// Sends the publication to the receivers of this kind that Dispatch::publish() has just found.
  virtual void send(const Outgoing& outgoing) = 0;
  /// Sends batched messages, and those that no publisher waits for. Called at the end of a round at
  /// the latest.
  virtual void send_rest() = 0;

 protected:
  ~ReceiverKind() = default;
};

}  // namespace skald::broker
