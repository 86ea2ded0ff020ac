// Takes the readings (mqtt/operations/problems/readings.h) of the process: its disk, files and
// integrations.
#pragma once

#include "actors/state/node_state.h"
#include "mqtt/operations/problems/readings.h"

namespace skald::actors {

/// `now` is from admin::NodeReadings.
void add_readings(const NodeState& node, problem::Readings& now);

}  // namespace skald::actors
