// The commands of a script that operators give: `ctl`, `http` and `metrics`. Each runs the real
// code between the operator and the node, and runs the simulation until it has its answer.
#pragma once

#include <functional>
#include <string>

#include "tests/scripts/runner/nodes.h"

namespace skald::script {

struct Outcome {
  Lines lines;           ///< the filters get these
  std::string status{};  ///< such as "exit 1" or "HTTP 403"; empty for a success
};

/// `on_request` gets the name of each operation that the command asks for.
Outcome run_ctl(Nodes& nodes, sim::MqttNode& node, Lines words,
                const std::function<void(const char*)>& on_request = nullptr);
Outcome run_http(sim::MqttNode& node, Words words, std::string body);
/// The metrics of tenants, queues, streams, loops and stores whose names begin with one of these.
Outcome read_metrics(const sim::MqttNode& node, const Lines& prefixes);

}  // namespace skald::script
