// Collects the stats and symptoms of all parts of a loop. A node's metrics are the sums over its
// loops.
#pragma once

#include "mqtt/broker/assembly/broker_parts.h"

namespace skald::broker {

/// See Broker::report().
LoopReport report_of(BrokerParts& parts, bool as_changes);

}  // namespace skald::broker
