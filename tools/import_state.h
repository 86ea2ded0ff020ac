// Imports retained messages, sessions, subscriptions and queued messages from Mosquitto's database.
// The target is the node that runs on the data directory. If none is running, a temporary node is
// started (private_node.h).
//
// The import uses MQTT, so that the node keeps all its promises. Except for filling the queues, it
// does only what clients could do:
//   1. It publishes the retained messages, unless the topic has a newer one.
//   2. It opens each session, fills its queue, and restores its subscriptions.
//   3. It resends QoS 2 publishes that await their PUBREL, in the name of their client.
// Clients that have already connected to the node keep their sessions, and only get their queued
// messages.
#pragma once

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/mosquitto/db_file.h"

namespace skald::tools {

/// Imports the database, and prints a summary. `options` is the configuration of the target node.
/// Each session is assigned to the matching user of that node, or else to the anonymous user.
Status import_state(const mosquitto::Database& database, const config::Options& options);

}  // namespace skald::tools
