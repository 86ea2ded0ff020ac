// One loop's parts of a trial (mqtt/operations/admin/operations/trial.h): first its samples of
// publishes, whose number is bounded, and then its connected clients, as far as the time lasts.
#pragma once

#include <string>

#include "mqtt/broker/broker.h"
#include "mqtt/operations/admin/trial/trial_part.h"

namespace skald::admin {

Part trial_on(broker::Broker& broker, const Node& node, const TryOnTraffic& question,
              const std::string& resume);

}  // namespace skald::admin
