// The service of the retain store. It makes the retained messages available to the node's loops,
// and removes them when they expire.
#pragma once

#include <memory>

#include "mqtt/retain/codec.h"
#include "mqtt/stores/service.h"

namespace skald::stores {

/// Requires: `range` belongs to the retain store, and its state machine exists.
inline retain::StateMachine& retained_of(range::Range& range) {
  return static_cast<retain::Machine&>(range.machine()).machine();
}

class RetainService final : public Service {
 public:
  RetainService(const Options& options, store::DataStore& data, Node& node)
      : Service(options, data, node) {}

 private:
  std::shared_ptr<host::Replica> make_replica(std::shared_ptr<range::Range> range) override;
};

}  // namespace skald::stores
