// The disk and memory that a tenant is charged for each message in a queue, on top of the message's
// own bytes. Other costs are in mqtt/access/tenant/cost.h.
#pragma once

#include <algorithm>
#include <string_view>

#include "mqtt/access/tenant/cost.h"
#include "mqtt/state/queue/names.h"

namespace skald::queue {

/// A delayed message pays from the start for either outcome of its publish: a place in a session,
/// or its return to the queue. Neither can be refused, so neither may add to the charge.
inline constexpr tenant::Amount kDelayedMessage{
    tenant::kQueueMessage.disk +
        std::max(tenant::kSessionMessage.disk, tenant::kReturnedMessage.disk),
    tenant::kQueueMessage.memory +
        std::max(tenant::kSessionMessage.memory, tenant::kReturnedMessage.memory)};

/// The cost of a new message in a queue of this kind.
inline tenant::Amount cost_of_message(Kind kind) {
  return kind == Kind::delayed ? kDelayedMessage : tenant::kQueueMessage;
}

}  // namespace skald::queue
