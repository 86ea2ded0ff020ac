// Persistent sessions as receivers of a publish. An inbox answers when it has committed the
// message, or counted its drop. QoS 0 goes past the log, and nobody waits for it.
//
// A part of the loop's broker.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <deque>
#include <vector>

#include "mqtt/broker/access/stored_limits.h"
#include "mqtt/broker/access/tenant_limits.h"
#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"
#include "mqtt/broker/sessions/inbox_calls.h"

namespace skald::broker {

class InboxInserts final : public ReceiverKind {
 public:
  /// The parts that it uses; they outlive it.
  struct Parts {
    const TenantLimits& limits;
    StoredLimits& stored_limits;
    InboxCalls& inbox;
    OpenPublishes& open;
  };
  InboxInserts(LoopState& loop, const Parts& parts) : loop_(loop), parts_(parts) {}

  void send(const Outgoing& outgoing) override;
  void send_rest() override;
  void completed(const InsertWait& wait, const inbox::Completion& completion);
  void tick();

 private:
  void insert_one(const dispatch::InboxDelivery& insert, const inbox::Client::Manner& manner,
                  std::vector<inbox::Insert::Target> targets, std::uint64_t token);
  void trace_targets(const dispatch::InboxDelivery& delivery, bool logged);
  void trace_failures(const inbox::Completion& completion);
  void trace_given_up(std::uint64_t token);

  LoopState& loop_;
  const Parts parts_;
  std::deque<std::pair<mqtt::TimeMs, std::uint64_t>> deadlines_;  // with the tokens of inserts
  /// Publications that wait for answers of inboxes, kept for traces only; by token.
  absl::flat_hash_map<std::uint64_t, mqtt::PublicationRef> traced_;
};

}  // namespace skald::broker
