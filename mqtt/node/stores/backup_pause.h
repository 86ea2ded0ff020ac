// Keeps a backup from missing a message that moves from a queue to another range: a dead letter, or
// a QoS 2 message for a member's inbox. The backup would lack the message if it copied the target
// range before the message arrived there, and the source queue after it had left.
//
// The leader of each inbox range keeps a counter, the *mark*, which changes whenever a command
// arrives that may finish a move. A backup reads all marks, opens its copies of all ranges, and
// reads the marks again. If no mark has changed, nothing is missing: any message that has left its
// queue had reached its target before the first copy was opened. Otherwise the backup tries again.
// Meanwhile the leaders start no new moves (queue::Transfer).
//
// Each inbox replica has one BackupPause. It does no I/O.
#pragma once

#include <cstdint>
#include <variant>

#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/queue/machine.h"

namespace skald::stores {

class BackupPause {
 public:
  /// Moves resume by themselves this long after the last mark(), in case the backup has died.
  static constexpr std::uint64_t kLongestUs = 15'000'000;

  /// Begins or prolongs the pause, and returns a value that changes whenever a move between ranges
  /// may have finished. `term`: the Raft term in which the replica leads.
  std::uint64_t mark(std::uint64_t term, std::uint64_t now_us) {
    // Commands are only inspected during a pause, so a move may have finished unnoticed before this
    // pause began. To be safe, count that as a change.
    if (!is_on(now_us)) ++changes_;
    until_us_ = now_us + kLongestUs;
    return term << 32 | changes_;
  }
  void end() { until_us_ = 0; }
  bool is_on(std::uint64_t now_us) const { return now_us < until_us_; }

  /// Call for each command that arrives during the pause.
  void requested(const inbox::Command& command, const queue::Machine& queues) {
    for (const inbox::Operation& operation : command.operations) {
      const auto* call = std::get_if<inbox::QueueCall>(&operation);
      const auto* from = call == nullptr ? nullptr : queues.find(inbox::inbox_prefix(call->name));
      if (from != nullptr && may_finish_move(call->operation, from->consumers())) ++changes_;
    }
  }

 private:
  /// True if the operation may finish a move, by removing a message that has been copied to another
  /// range. A Settle from a connected consumer does not count, because it covers only messages that
  /// the client has received, and the backup does not need those. A Leave counts if it comes from a
  /// persistent QoS 2 member that still has open claims.
  static bool may_finish_move(const queue::Operation& operation, const queue::Consumers& all) {
    const auto* settle = std::get_if<queue::Settle>(&operation);
    const auto* leave = std::get_if<queue::Leave>(&operation);
    if (settle == nullptr && leave == nullptr) return false;
    const auto found = all.find(settle != nullptr ? settle->consumer : leave->consumer);
    if (found == all.end()) return false;
    const queue::Consumer& consumer = found->second;
    if (settle != nullptr) return queue::is_transfer(consumer.stage);
    return consumer.member.is_persistent() && consumer.qos == codec::QoS::exactly_once &&
           !consumer.claims.empty();
  }

  std::uint64_t until_us_ = 0;
  std::uint32_t changes_ = 0;
};

}  // namespace skald::stores
