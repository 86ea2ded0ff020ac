// The sinks of a node (docs/guides/sinks.md). Each sink has one thread.
//
// Used from the main thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/state/sink_status.h"
#include "config/base/result.h"
#include "config/options.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/access/tenant/storage_budgets.h"

namespace skald::actors {

class SinkThread;

/// The parts of the node that a sink's thread uses. All members may be used from any thread.
struct SinkHost {
  SinkStatus* status = nullptr;
  /// True if this node runs the sink whose queue is at `key` of the inbox store.
  std::function<bool(const std::string& name, std::string_view key)> runs_here;
  /// Hands the socket to the node, which serves it as an MQTT connection of an own client.
  std::function<void(int fd, auth::IdentityRef identity)> serve;
  tenant::StorageBudgets* budgets = nullptr;
};

class Sinks {
 public:
  ~Sinks() { stop(false); }

  /// Starts new sinks, ends removed ones, and restarts changed ones. A slow batch of an ended
  /// sink is finished in the background.
  void set(const config::Options& options, const SinkHost& host);
  /// Stops all sinks. Their last batches get 2 s, or 8 s if `is_patient`. Afterwards no thread uses
  /// its SinkHost.
  void stop(bool is_patient);

 private:
  std::map<std::string, std::shared_ptr<SinkThread>> all_;
  std::vector<std::shared_ptr<SinkThread>> finishing_;  // ended sinks whose threads still run
};

/// Tests the target of a sink, or what it makes of the command's message, and describes the result.
/// Blocks for up to 5 s. Thread-safe.
Result<std::string> test_sink(const config::Options& options, const admin::SinkCommand& command);

}  // namespace skald::actors
