// The wills of one inbox range that are due, but that this node cannot publish now: their users
// have left, are in the files of another node, or are in a database that does not answer.
//
// A part of the replica (inbox_replica.h), used while it leads. The wills stay intents, so the next
// leader finds them again.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "mqtt/node/stores/node.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::stores {

class WaitingWills {
 public:
  static constexpr mqtt::TimeMs kWaitMaxMs = 7 * 86'400'000;
  /// The rest of the outbox must stay free for other clients.
  static constexpr std::size_t kWaitingMax = inbox::kMaxOutbox / 2;

  /// The node that is to publish the will now, which is 0 for this one. Absent if the will waits,
  /// or if it has been added to `dropped`.
  std::optional<NodeId> route(const inbox::PublishWill& will, const inbox::StateMachine& machine,
                              const auth::Directory& users, NodeId self, mqtt::TimeMs now_ms,
                              std::vector<std::uint64_t>& dropped);
  /// Takes back a will that a loop could not publish.
  void postpone(std::uint64_t intent) { waiting_[intent] = {}; }
  bool has(std::uint64_t intent) const { return waiting_.contains(intent); }
  /// Call it once a second. Returns the wills to route again.
  std::vector<inbox::PublishWill> take_due(const inbox::StateMachine& machine, Node& node,
                                           mqtt::TimeMs now_ms);

 private:
  struct Wait {
    mqtt::TimeMs until_ms = 0;
    bool ends_with_news = false;
  };

  std::map<std::uint64_t, Wait> waiting_;  // by intent
  std::shared_ptr<const auth::Directory> files_;
  std::string news_;  // of the records
};

}  // namespace skald::stores
