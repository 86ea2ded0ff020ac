// Learns in which order the transient sessions of a loop get the publishes on retained topics.
//
// Dispatch asks once for each such publish, and reports its receivers only if the watcher wants
// that. The loop's broker implements this interface. The object must stay alive while Dispatch uses
// it.
#pragma once

#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/publication.h"

namespace skald::dispatch {

class DeliveryWatcher {
 public:
  /// A hint that watches() may follow. Call it before the receivers are looked up, so that the
  /// watcher's memory can be loaded meanwhile.
  void expect(const mqtt::PublicationView& publication) const {
    if (publication.info.retain_number != 0) prefetch(publication);
  }
  /// Call before a publish is delivered. True if given() must follow for each of its receivers.
  bool watches(const mqtt::PublicationView& publication) {
    return (publication.info.retain_number != 0 || sees_all_) && begin(publication);
  }
  /// The session has written or queued the publish of the last watches().
  virtual void given(const session::Session& session, const mqtt::PublicationView& publication) = 0;

 protected:
  ~DeliveryWatcher() = default;
  virtual void prefetch(const mqtt::PublicationView& publication) const = 0;
  /// Decides for watches().
  virtual bool begin(const mqtt::PublicationView& publication) = 0;

  bool sees_all_ = false;  ///< begin() also gets the publishes that were not retained
};

}  // namespace skald::dispatch
