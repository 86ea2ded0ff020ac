// The interface for each kind of receiver that answers asynchronously: other nodes, inboxes,
// queues.
//
// Dispatch finds the receivers of a publication, and each implementation sends it to the receivers
// of its kind. It calls OpenPublishes::await() for each answer that it expects, and answered() when
// that answer arrives.
#pragma once

#include "mqtt/publication.h"
#include "mqtt/session/session.h"

namespace skald::broker {

struct Outgoing {
  mqtt::PublicationView& publication;
  /// The publisher's session. Null for a will or a presence message, and if the session is gone.
  session::Session* publisher = nullptr;
  std::uint64_t publish = 0;  ///< id in OpenPublishes
  bool is_will = false;       ///< true for a will or a presence message
  // For deduplication; see the same fields of inbox::Insert.
  bool once = false;
  std::uint64_t done_below = 0;

  /// True if PublishAdmission has found room for it, so that it must not be refused any more.
  bool is_admitted() const { return publication.info.qos != codec::QoS::at_most_once && !is_will; }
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
