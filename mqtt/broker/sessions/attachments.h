// Handles connections between CONNECT and CONNACK: attaches them to their inboxes, takes sessions
// over, and fetches the state to resume from.
//
// A part of the loop's broker. The inbox range records which connection owns each client id
// (design.md section 5). inbox::Arrival decides what a connection waits for before its CONNACK.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "config/options.h"
#include "mqtt/broker/connections/admission.h"
#include "mqtt/broker/connections/departures.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/retained/earlier_writes.h"
#include "mqtt/state/inbox/arrival.h"
#include "mqtt/state/inbox/client.h"

namespace skald::broker {

class Connection;

class Attachments {
 public:
  Attachments(LoopState& loop, InboxCalls& inbox, Departures& departures)
      : loop_(loop), inbox_(inbox), departures_(departures) {}

  /// Sets what happens when a client asks for a session that belongs to another user.
  void set_foreign_session(config::ForeignSession rule) { foreign_session_ = rule; }

  /// Requests the session of an authenticated client. The result is reported through
  /// Connection::granted() or Connection::refuse().
  void attach(Connection& connection);
  void completed(const AttachWait& wait, const inbox::Completion& completion);
  void on_state(const SessionStateFound& found);
  /// Call this when a connected client's limits change. If that changes the quota of the client's
  /// inbox, the new quota is sent there.
  void limits_changed(const Connection& connection, const session::Limits& before);
  /// Reports the end of the connection to its inbox, which then handles the will and the session's
  /// expiry.
  void detach(Connection& connection, bool stopping);

  /// Closes a connection for a takeover. The new connection is notified once the inbox has all
  /// operations of the old one. If the old one is still connecting, it gets its CONNACK first.
  void evict(const inbox::Evict& evict);
  void previous_gone(const Evicted& evicted);
  /// Replaces the list of nodes that currently do not serve their clients. Nodes are identified by
  /// their liveness epochs.
  void lapsed(std::vector<LivenessEpoch> epochs);
  /// Tells a connecting client's Arrival that the wills and route removals of the session's earlier
  /// connections are done (inbox::Settled).
  void settled(std::uint64_t session);
  void tick();
  /// Sends the queued attaches for which Admission has room now. Call this at the end of a round.
  /// For `is_busy`, see Admission::kBusyWindow.
  void admit(bool is_busy);
  /// Lets in the clients whose EarlierWrites are over. Call it in each round, and begin one within
  /// EarlierWrites::kLookUs while awaits_writes().
  void follow_writes();
  bool awaits_writes() const { return !behind_writes_.empty(); }
  const Admission& admission() const { return admission_; }

  std::size_t size() const { return attaching_.size(); }

 private:
  struct Attaching {
    Connection* connection = nullptr;
    inbox::OperationResult result{};
    inbox::Arrival arrival;
    mqtt::TimeMs since_ms = 0;
    EarlierWrites writes{};
    // The incarnation of a session that this client may replace, although another user owns it.
    // 0 if there is none.
    inbox::Incarnation take_from = 0;
    // The Attach is refused if the session's incarnation is greater than this
    // (inbox::Attach::not_after).
    inbox::Incarnation not_after = 0;
    // A session up to this incarnation belongs to a deleted user of the same name, and must not be
    // resumed. 0 if there was no such user, or once the session is known to be newer.
    inbox::Incarnation former_up_to = 0;
    inbox::Incarnation adopts = 0;  // see inbox::Attach
    bool evicted = false;           // taken over by a newer connection: close after CONNACK
    std::string rival{};            // the address of the displaced connection
    // The liveness epoch of the node on which the session's previous connection runs.
    LivenessEpoch occupied_by{};
    std::optional<RangeId> line{};  // the range for which the attach is queued in Admission, if any
  };

  void submit(Connection& connection, std::optional<RangeId> admitted = {});
  bool attach_in_memory(Connection& connection, const inbox::Attach& attach);
  void answered(const AttachWait& wait, const inbox::OperationResult& result);
  void refuse(const AttachWait& wait, Connection& connection, const inbox::OperationResult& result);
  void judge_foreign(Connection& connection, const inbox::OperationResult& result);
  void go_on(std::uint64_t session, inbox::Arrival::Next next);
  bool has_lapsed(LivenessEpoch epoch) const;
  void take_from_lapsed();
  void enter(std::uint64_t session);
  void grant(std::uint64_t session, std::optional<inbox::SessionState> state);
  void overtaken(Connection& connection);
  void refuse_waiting();
  bool may_leave_will(Connection& client);

  LoopState& loop_;
  InboxCalls& inbox_;
  Departures& departures_;
  config::ForeignSession foreign_session_ = config::ForeignSession::refuse;
  std::map<std::uint64_t, Attaching> attaching_;  // by session
  Admission admission_;
  std::vector<LivenessEpoch> lapsed_;
  std::vector<std::uint64_t> ask_again_;     // sessions whose state the next tick requests again
  std::deque<std::uint64_t> behind_writes_;  // sessions that wait only for their EarlierWrites
  /// The deadline (Arrival::kTimeoutMs) of each attaching session, oldest first.
  std::deque<std::pair<mqtt::TimeMs, std::uint64_t>> deadlines_;
};

}  // namespace skald::broker
