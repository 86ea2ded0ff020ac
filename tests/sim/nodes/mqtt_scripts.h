// Workloads for the clients of simulated nodes. They are smaller versions of the chaos tests'
// workloads (tools/chaoslib), and run in virtual time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/base/random.h"
#include "tests/sim/engine/scheduler.h"
#include "tests/sim/engine/script.h"
#include "tests/sim/nodes/mqtt_client.h"
#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

/// The state that all scripts share.
class MqttStage {
 public:
  MqttStage(MqttCluster& cluster, Scheduler& scheduler, Random random)
      : history(scheduler), cluster_(cluster), scheduler_(scheduler), random_(random) {}

  MqttHistory history;
  /// While this is set, clients neither publish nor go offline. They still reconnect if needed.
  bool paused = false;
  bool stopping = false;
  std::string tenant{auth::kDefaultTenant};  ///< of new sessions
  std::size_t group_size = 3;                ///< number of members in the first shared group
  /// If set, group queues are small enough to drop messages. Groups then use the topics "w4/#",
  /// which are traced so that the checker learns of each drop.
  bool has_small_groups = false;
  /// If set, some messages expire after 1 s. It is not set where nodes fail, because an expired
  /// message may then be resent out of order (docs/internals/sessions.md).
  bool has_short_expiries = false;

  /// The time allowed for retained messages to arrive. It is longer in a cluster, where a node
  /// sends them only when it is in contact with its peers.
  Micros feed_time() const { return (cluster_.nodes.size() == 1 ? 1 : 10) * kSecond; }
  Sleep pass(Micros duration) { return {scheduler_, duration}; }
  Sleep pass_up_to(Micros most) { return pass(random_.below(most + 1)); }
  Random& random() { return random_; }
  Micros now() const { return scheduler_.now(); }
  void run(Script script) { scripts_.push_back(std::move(script)); }

  MqttSession& session(std::string client, std::uint32_t expiry_s, bool v5 = true);
  /// Opens a connection to a random loop of a random node, and sends CONNECT. The stage owns the
  /// connection. `clean` defaults to true for a transient session.
  MqttConnection& connect(MqttSession& session, std::optional<bool> clean = std::nullopt,
                          const std::optional<MqttWill>& will = std::nullopt);

  /// A device's latest "online" message. It must remain the last message on the device's topic.
  struct Online {
    std::uint64_t message = 0;  // 0: the device is offline
    bool in_time = true;  // false if the broker may have timed out waiting for an old connection
  };
  std::map<std::string, Online> devices;  // keyed by the device's status topic

  /// All connections that have been opened, oldest first.
  const std::vector<std::unique_ptr<MqttConnection>>& connections() const { return connections_; }
  /// Looks for a device that is connected, but appears offline to the client `watcher`. Returns a
  /// description, or an empty string if there is none. Call it after the watcher has read all
  /// messages.
  std::string offline(const std::string& watcher) const;
  /// A protocol error that any client has found in the broker's output; empty if there is none.
  std::string fault() const;

 private:
  MqttCluster& cluster_;
  Scheduler& scheduler_;
  Random random_;
  std::vector<std::unique_ptr<MqttSession>> sessions_;
  std::vector<std::unique_ptr<MqttConnection>> connections_;
  std::vector<Script> scripts_;
};

enum class MqttLoad : std::uint8_t {
  kPublishes,
  kTakeovers,
  kRetained,
  kWills,
  kGroups,
  kLives,
  kPresence
};
inline constexpr std::size_t kMqttLoads = 7;

/// Starts the client scripts of a workload.
void begin(MqttStage& stage, MqttLoad load);
/// Starts a workload that overflows small queues. It runs instead of all other workloads. The nodes
/// must trace its topics, "w8/#".
void begin_full_queues(MqttStage& stage, std::size_t padding);
/// Starts devices that connect, disconnect and take over sessions, and subscribers (including an
/// ordered group) that watch their presence events.
void begin_presence_events(MqttStage& stage);
/// Reads the retained presence states for the checker. Call it when no work is pending, and allow
/// feed_time() for it to finish.
void read_presence_states(MqttStage& stage);
/// Starts devices with retained wills that return under new client ids when they lose their node.
void begin_new_ids(MqttStage& stage);
/// Reads their retained messages for the checker. Call it when everything is at rest.
void read_states_of_new_ids(MqttStage& stage);
/// Reads each retained topic once more. Call it after the last fault, when everything is at rest.
void read_retained(MqttStage& stage);

}  // namespace skald::sim
