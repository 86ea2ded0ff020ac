// Delivers publishes to the inboxes of persistent sessions. An inbox answers when it has committed
// the message, or has dropped and counted it. QoS 0 bypasses the log, and nobody waits for it.
//
// A message with very many persistent subscribers (a *fleet*) is sent in slices, a few at a time,
// so that other clients' commands can run in between (fleet_inserts.cc). The loop sends such
// messages one after the other. Later publishes of the same publisher wait until the last slice has
// left.
//
// A part of the loop's broker.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/publishing/fleet_slices.h"
#include "mqtt/broker/publishing/open_publishes.h"
#include "mqtt/broker/publishing/receiver_kind.h"
#include "mqtt/broker/publishing/stored_limits.h"

namespace skald::broker {

class InboxInserts final : public ReceiverKind {
 public:
  /// The parts that this class uses; they must outlive it.
  struct Parts {
    const TenantLimits& limits;
    StoredLimits& stored_limits;
    InboxCalls& inbox;
    OpenPublishes& open;
  };
  /// For a refusal, where the loop does not know which session it is.
  static constexpr const char* kHolder = "a persistent session";

  InboxInserts(LoopState& loop, const Parts& parts) : loop_(loop), parts_(parts) {}

  void send(const Outgoing& outgoing) override;
  void send_rest() override;
  void completed(const InsertWait& wait, const inbox::Completion& completion);
  void tick();
  /// Sends the next slices of pending fleet messages. Call it once per round.
  void send_slices();
  bool has_room_for_fleet(std::string_view tenant) {
    return fleet_places_.of(tenant).room() > 0 && fleet_memory_.of(tenant).room() > 0;
  }
  /// The size of pending messages to fleets, and of the messages that wait behind them.
  std::size_t fleet_bytes() const { return fleet_bytes_; }

 private:
  /// Limit on pending messages to fleets. Each may keep an old snapshot of the routes in memory.
  static constexpr std::size_t kFleetsMax = 1000;

  struct Message {
    dispatch::InboxDelivery delivery;
    std::uint64_t publish = 0;  // id in OpenPublishes, if the message goes through the log
    inbox::Client::Options options{};
    bool is_slice = false;
  };
  struct Fleet {
    Message message;
    std::uint64_t session = 0;  // the publisher's session number, or 0 if there is none
    mqtt::TimeMs since_ms = 0;
    std::size_t inserted = 0;  // number of inboxes addressed so far
    std::vector<Message> behind{};
  };
  using PublisherKey = std::pair<LivenessEpoch, std::uint64_t>;

  std::uint64_t insert(const Message& message, std::size_t earlier = 0);
  std::size_t within_limits(const Message& message, std::size_t earlier, InsertWait& wait);
  void pass(const dispatch::InboxDelivery& delivery);
  void drop_unlogged(const mqtt::Publication& publication);

  void begin_fleet(Message message, session::Session* publisher);
  bool put_behind_fleet(const Message& message);
  void charge(const Message& message);
  void give_back(const Message& message);
  void send_slice(Fleet& fleet);
  std::uint64_t end_fleet(std::list<Fleet>::iterator at);
  void tick_fleets();

  void trace_targets(const dispatch::InboxDelivery& delivery, bool logged);
  void trace_failures(const inbox::Completion& completion);
  void trace_given_up(std::uint64_t token);

  LoopState& loop_;
  const Parts parts_;
  // The deadline and token of each insert, oldest first.
  std::deque<std::pair<mqtt::TimeMs, std::uint64_t>> deadlines_;
  /// The publications of unanswered inserts, by token. They are recorded only while a trace runs.
  absl::flat_hash_map<std::uint64_t, mqtt::PublicationRef> traced_;

  std::list<Fleet> fleets_;
  std::map<PublisherKey, Fleet*> last_fleets_;  // each publisher's newest entry in fleets_
  std::unique_ptr<FleetSlices> slices_;         // the slices of fleets_.front()
  std::vector<std::uint64_t> in_flight_;        // tokens of unanswered slices
  std::size_t fleet_bytes_ = 0;
  tenant::Budget fleet_places_{kFleetsMax};
  tenant::Pool fleet_memory_{loop_.transit_memory};
  std::size_t unanswered_slices_ = 0;
  mqtt::TimeMs rest_until_ms_ = 0;
  mqtt::TimeMs progress_ms_ = 0;
  mqtt::TimeMs ticked_progress_ms_ = 0;
};

}  // namespace skald::broker
