// Sends the real operations to simulated nodes without waiting, and checks what must hold for each:
// a node that lives on answers it, and `skald ctl` can show the answer.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "mqtt/operations/admin/operations/cluster_status.h"
#include "tests/sim/nodes/shop.h"

namespace skald::sim {

class OperatorRequests {
 public:
  /// The nodes of `shop` must have MqttNodeOptions::has_admin.
  OperatorRequests(Shop& shop, Random random) : shop_(shop), random_(random) {}

  /// Asks any node. Nothing happens if that one is down.
  void ask(admin::Question question, const admin::Reply& reply = nullptr);
  /// Draws one of all operations that only read. Its parameters name `client`, the queues "g" and
  /// "dead", the stream "s", and topics below "a/".
  void ask_any_question(const std::string& client);
  /// Draws a command that must not cost any client a message, a right or its connection.
  void give_harmless_command();
  /// Forgets the requests whose node has ended its liveness epoch, and fails the run if another has
  /// waited too long. Returns the number of open ones.
  std::size_t check_open();
  std::uint64_t answered() const { return answered_; }

 private:
  struct Open {
    const char* name;
    const MqttNode* node;
    LivenessEpoch epoch;
    Micros since;
  };

  void change_a_range();

  Shop& shop_;
  Random random_;
  admin::ClusterStatus status_;  // the latest
  std::map<std::uint64_t, Open> open_;
  std::uint64_t last_ = 0;
  std::uint64_t answered_ = 0;
};

}  // namespace skald::sim
