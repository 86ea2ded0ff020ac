// Imports retained messages, sessions, subscriptions and queued messages from Mosquitto's database.
// The target is the node that runs on the data directory. If none is running, a temporary node is
// started (private_node.h).
//
// The import goes through MQTT, so that the node's usual guarantees apply to the imported data.
// Except for filling the queues, it does only what clients could do:
//   1. It publishes each retained message, unless the node already has one for the topic.
//   2. It opens each session, fills its queue, and restores its subscriptions.
//   3. It resends QoS 2 publishes that await their PUBREL, in the name of their client.
// A client that has already connected to the node keeps its session there. If that session is
// persistent, the queued messages are added to it.
#pragma once

#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/connectors/mosquitto/db_file.h"

namespace skald::tools {

/// Imports the database, and prints a summary. `options` is the configuration of the target node.
/// Each session is assigned to the matching user of that node, or else to the anonymous user.
Status import_state(const mosquitto::Database& database, const config::Options& options);

}  // namespace skald::tools
