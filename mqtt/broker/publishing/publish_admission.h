// Decides whether there is room for a publish, before anybody gets it and before it is retained:
// it is refused first, or not at all (docs/guides/room.md).
//
// If the loop cannot tell, the publish waits and its publisher is paused: for the answers of its
// queues and sessions, or until measurements have caught up. So one publish of each connection
// waits at most, for ReceiverKind::kTimeoutMs.
//
// A part of the loop's broker.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <functional>
#include <map>

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/publishing/held_publishes.h"
#include "mqtt/broker/publishing/inbox_inserts.h"

namespace skald::broker {

class PublishAdmission {
 public:
  /// The parts that this class uses; they must outlive it.
  struct Parts {
    StoredLimits& limits;
    InboxCalls& inbox;
    OpenPublishes& open;
    InboxInserts& inserts;
    QueueAppends& appends;
    HeldPublishes& held;
  };
  enum class Verdict : std::uint8_t { admit, refuse, wait, ask_queues, ask_all };

  PublishAdmission(LoopState& loop, const Parts& parts) : loop_(loop), parts_(parts) {}

  /// Judges the publish that was just received. A refusal is carried out here. For any verdict
  /// beyond that, call postpone(). Pass the topic's entry in `matched` only if the publish is not
  /// retained, and goes to no other receivers.
  Verdict judge(Connection& from, const dispatch::MatchEntry* matched) {
    const codec::QoS qos = loop_.workspace.publication.info.qos;
    const bool needs_no_room =
        matched != nullptr &&
        (qos == codec::QoS::at_most_once ||
         (!matched->has_inboxes_or_groups() &&
          (qos == codec::QoS::at_least_once || !from.session().persistent())));
    return needs_no_room ? Verdict::admit : judge_new(from);
  }
  void postpone(Connection& from, Verdict verdict);
  /// Judges a delayed message that is due. One copy of it needs no room, because it leaves its own
  /// queue. For a verdict beyond a refusal, `decided` is called later, with true if it is admitted.
  Verdict judge_due(const mqtt::PublicationRef& message, std::function<void(bool)> decided);
  void tick();

 private:
  struct Waiting {
    mqtt::PublicationRef publication;
    ClientPublish publish;
    std::uint16_t packet_id = 0;
    dispatch::PausePtr pause;
    mqtt::TimeMs until_ms = 0;
    Verdict step = Verdict::wait;         // the last verdict
    std::size_t answers = 0;              // still awaited
    bool passes = true;                   // no session has answered that it is absent or behind
    std::function<void(bool)> decided{};  // only for a delayed message
  };
  using Receivers = dispatch::Dispatch::StoredReceivers;

  Verdict judge_new(Connection& from);
  // Here and below, `from` is null for a delayed message.
  Verdict judge(const Connection* from, const mqtt::PublicationView& publication, Verdict done);
  Verdict judge_transit(const mqtt::PublicationView& publication, const Receivers& to);
  Verdict judge_room(const Connection* from, const mqtt::PublicationView& publication,
                     const Receivers& to, Verdict done);
  Verdict judge_sessions(std::string_view tenant, const Receivers& to, Verdict done);
  Verdict judge_queues(const Connection* from, const mqtt::PublicationView& publication,
                       const Receivers& to, tenant::Amount room, Verdict done);
  Receivers receivers_of(const Connection* from, const mqtt::PublicationView& publication);
  std::size_t sessions_in(const Receivers& to) const;
  Verdict refusal(const char* why);
  void refuse(Connection& from, const mqtt::PublicationView& publication,
              const ClientPublish& publish);
  void ask(std::uint64_t id, const Connection* from);
  void answered(std::uint64_t id, bool passes);
  void judge_again(std::uint64_t id);

  LoopState& loop_;
  const Parts parts_;
  std::map<std::uint64_t, Waiting> waiting_;  // oldest first
  std::uint64_t last_id_ = 0;
  // Hashes of the sessions that have answered since the last tick that they are absent or behind.
  absl::flat_hash_set<std::uint64_t> blocked_;
  const char* why_ = "";  // the reason for the last refusal
};

}  // namespace skald::broker
