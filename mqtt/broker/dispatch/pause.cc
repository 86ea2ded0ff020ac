#include "mqtt/broker/dispatch/pause.h"

#include "mqtt/broker/dispatch/back_pressure.h"

namespace skald::dispatch {

Pause::~Pause() {
  if (owner_ != nullptr) owner_->end(*this);
}

const char* describe(PauseReason reason) {
  switch (reason) {
    case PauseReason::subscriber_behind:
      return "a subscriber on its node is behind";
    case PauseReason::remote_subscriber_behind:
      return "a subscriber on another node is behind";
    case PauseReason::inbox_behind:
      return "a subscriber with a persistent session is behind";
    case PauseReason::qos0_behind:
      return "another node, or a subscriber there, is behind with its messages of QoS 0";
    case PauseReason::room:
      return "the node finds out whether there is room for its publish";
    case PauseReason::queue_behind:
      return "a queue or shared group is behind";
    case PauseReason::many_sessions:
      return "its message is being stored for many persistent sessions";
    case PauseReason::many_queues:
      return "the copies of its message for queues are being stored";
    case PauseReason::channel_full:
      return "the connection to another node is congested";
    case PauseReason::no_credit:
      return "too many of its messages are not stored or passed on yet";
    case PauseReason::earlier_publishes:
      return "its change of subscriptions waits until its earlier publishes are stored";
    case PauseReason::authorization:
      return "the HTTP service has not answered about its permissions";
  }
  return "";
}

}  // namespace skald::dispatch
