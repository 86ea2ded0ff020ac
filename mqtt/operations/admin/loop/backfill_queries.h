// Carries out one page of `sink backfill` on the first loop.
#pragma once

#include <functional>

#include "mqtt/broker/broker.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/backfill.h"

namespace skald::admin {

void backfill_sink(broker::Backfills& backfills, const BackfillSink& command, bool yes,
                   const Node& node, std::function<void(Answer)> done);

}  // namespace skald::admin
