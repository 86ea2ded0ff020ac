// The service of the retain store. It makes the retained messages available to the node's loops,
// reads their large payloads, and removes them when they expire.
#pragma once

#include <memory>

#include "mqtt/node/stores/service.h"
#include "mqtt/state/retain/codec.h"

namespace skald::stores {

/// Requires: `range` belongs to the retain store, and its state machine exists.
inline retain::StateMachine& retained_of(range::Range& range) {
  return static_cast<retain::Machine&>(range.machine()).machine();
}

/// The whole message of an entry, which may take a read of the disk. Null if it has been replaced.
Result<mqtt::PublicationRef> read_retained(host::Store& store, const retain::Entry& entry);

class RetainService final : public Service {
 public:
  RetainService(const Options& options, store::DataStore& data, Node& node)
      : Service(options, data, node) {}

  void read(broker::RetainedRead wanted) override;

 private:
  std::shared_ptr<host::Replica> make_replica(std::shared_ptr<range::Range> range) override;
};

}  // namespace skald::stores
