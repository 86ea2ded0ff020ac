// Subscriptions to a declared queue that has changed its filter (docs/internals/set-up.md).
#pragma once

#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

/// The queue with the name of the subscription's group, if its filter was changed; else null.
inline const dist::QueueReceiver* changed_queue(dispatch::Dispatch& dispatch,
                                                std::string_view tenant,
                                                std::string_view subscription) {
  if (!topic::is_shared(subscription)) return nullptr;
  const auto* declared = dispatch.declared(tenant, queue::name_in(subscription));
  return declared != nullptr && !declared->filter.empty() ? declared : nullptr;
}

/// A subscription is kept under its queue's first filter, but rights go by the present one.
inline std::string with_present_filter(dispatch::Dispatch& dispatch, std::string_view tenant,
                                       std::string_view subscription) {
  const auto* changed = changed_queue(dispatch, tenant, subscription);
  if (changed == nullptr || changed->queue != queue::id_of(subscription))
    return std::string(subscription);
  subscription.remove_suffix(topic::topics_of(subscription).size());
  return std::string(subscription) + changed->filter;
}

}  // namespace skald::broker
