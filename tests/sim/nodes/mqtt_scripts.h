// What the clients of a simulated node do: the workloads of the chaos tests (tools/chaoslib),
// smaller and under virtual time.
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

/// What all scripts share.
class MqttStage {
 public:
  MqttStage(MqttCluster& cluster, Scheduler& scheduler, Random random)
      : history(scheduler), cluster_(cluster), scheduler_(scheduler), random_(random) {}

  MqttHistory history;
  /// New publishes and absences end; connections are kept, and made again.
  bool paused = false;
  bool stopping = false;
  std::size_t group_size = 3;  ///< of one of the shared groups
  /// Groups drop messages, so their topics are made to be traced: "w4/#".
  bool has_small_groups = false;

  /// How long retained messages may take. In a cluster they wait until the node hears the others.
  Micros feed_time() const { return (cluster_.nodes.size() == 1 ? 1 : 10) * kSecond; }
  Sleep pass(Micros duration) { return {scheduler_, duration}; }
  Sleep pass_up_to(Micros most) { return pass(random_.below(most + 1)); }
  Random& random() { return random_; }
  Micros now() const { return scheduler_.now(); }
  void run(Script script) { scripts_.push_back(std::move(script)); }

  MqttSession& session(std::string client, std::uint32_t expiry_s, bool v5 = true);
  /// A connection that has sent its CONNECT, to a random loop of a random node; the stage owns it.
  /// `clean`: by default when the session ends with its connection.
  MqttConnection& connect(MqttSession& session, std::optional<bool> clean = std::nullopt,
                          const std::optional<MqttWill>& will = std::nullopt);

  /// A device is online since it has published this, and nothing may come on its topic after it.
  struct Online {
    std::uint64_t message = 0;  // 0: it is not
    bool in_time = true;        // no connection of it had to wait until its patience was over
  };
  std::map<std::string, Online> devices;  // by topic

  /// Every connection; the newest last.
  const std::vector<std::unique_ptr<MqttConnection>>& connections() const { return connections_; }
  /// At the end, when all is read: a device that is connected and appears to be offline.
  std::string offline(const std::string& watcher) const;
  /// Of the broker's streams.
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

/// Starts the scripts of a load.
void begin(MqttStage& stage, MqttLoad load);
/// For small limits of queues, in place of all other loads. Its topics are to be traced: "w8/#".
void begin_full_queues(MqttStage& stage);
/// Devices come, go and take over, while sessions and an ordered group watch.
void begin_presence_events(MqttStage& stage);
/// At rest; it takes feed_time().
void read_presence_states(MqttStage& stage);
/// After the last fault, everything at rest: each retained topic is read once more.
void read_retained(MqttStage& stage);

}  // namespace skald::sim
