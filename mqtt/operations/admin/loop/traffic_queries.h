// One loop's parts of the answers about its traffic (mqtt/operations/admin/operations/traffic.h).
#pragma once

#include <string>

#include "config/base/wall_time.h"
#include "mqtt/broker/monitoring/traffic.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/traffic.h"

namespace skald::admin {

/// Each call covers one tenant: the one after `resume`.
Part busiest_of(const broker::Traffic& traffic, const ShowBusiest& question,
                const std::string& resume, mqtt::TimeMs now_ms, WallTime wall);
Part topics_of(const broker::Traffic& traffic, const ListTopics& question, mqtt::TimeMs now_ms,
               WallTime wall);
Part latest_of(const broker::Traffic& traffic, const ListLatest& question, WallTime wall);

}  // namespace skald::admin
