// One loop's parts of the answers about its traffic (mqtt/admin/operations/traffic.h).
#pragma once

#include <string>

#include "config/base/wall_time.h"
#include "mqtt/admin/operations/gathering.h"
#include "mqtt/admin/operations/traffic.h"
#include "mqtt/broker/monitoring/traffic.h"

namespace skald::admin {

/// Each call covers one tenant: the one after `resume`.
Part busiest_of(const broker::Traffic& traffic, const ShowBusiest& question,
                const std::string& resume, mqtt::TimeMs now_ms, WallTime wall);
Part topics_of(const broker::Traffic& traffic, const ListTopics& question, mqtt::TimeMs now_ms,
               WallTime wall);
Part latest_of(const broker::Traffic& traffic, const ListLatest& question, WallTime wall);

}  // namespace skald::admin
