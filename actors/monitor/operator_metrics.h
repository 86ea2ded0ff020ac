// The metrics of what a node does for its operators. Pure.
#pragma once

#include "actors/monitor/metric_families.h"
#include "actors/monitor/metrics_text.h"

namespace skald::actors {

void add_operator_metrics(const NodeFacts& facts, Families& out);

}  // namespace skald::actors
