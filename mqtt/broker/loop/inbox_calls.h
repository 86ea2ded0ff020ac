// Tracks the operations that the loop has sent to inboxes. The caller passes its context as a Wait,
// and gets that back with the answer.
//
// A part of the loop's broker. The broker hands each answer to the part that asked. inbox::Client
// talks to the ranges, and this class finds the Wait for each answer's token.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "config/base/slots.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/loop/persistent_session.h"
#include "mqtt/state/inbox/client.h"

namespace skald::broker {

struct AttachWait {
  std::uint64_t session = 0;
  inbox::Name name;
  bool reserved = false;  // a slot in the tenant's quota of persistent sessions is reserved
  std::optional<RangeId> admitted{};  // the range in which this request holds an Admission slot
  bool lacks_room = false;
  Reservation room{};
};
struct DetachWait {
  std::uint64_t session = 0;
};
struct SubscribeWait {
  AckEntry ack;
  std::string filter;
  session::Session::Subscription subscription;
  bool reserved = false;  // a slot in the tenant's quota of subscriptions is reserved
  Reservation room{};
};
struct UnsubscribeWait {
  AckEntry ack;
  std::string filter;
};
/// Waits for the inbox to accept the QoS 2 publish that is held under `number`.
struct AcceptWait {
  std::uint64_t session = 0;
  std::uint64_t number = 0;
};
struct InsertWait {
  std::uint64_t publish = 0;  // key in OpenPublishes; 0: the publish no longer waits
  std::size_t targets = 0;
  Reservation room{};  // of a slice
  RefusalRef over{};   // the limit of the tenant for which all targets lack room
};
/// Waits for the result of an operation on a queue or stream, or of another one with a callback.
struct QueueWait {
  std::function<void(const inbox::OperationResult&)> answered;
  Reservation room{};
};
struct ReceivedWait {
  std::uint64_t session = 0;
  inbox::Seq seq = 0;
};
struct ReleaseWait {
  std::uint64_t session = 0;
  std::uint16_t packet_id = 0;
  // For a refused publish: the ack to send once the inbox has released the packet id.
  std::optional<std::uint32_t> ticket{};
  codec::ReasonCode reason = codec::ReasonCode::success;
};
struct FeedWait {
  std::uint64_t session = 0;
  Reservation room{};
};

/// The limit that an operator has set for the queues of sessions; see inbox::Insert::cap.
inline queue::Share cap_of(const session::Limits& limits) {
  queue::Share cap;
  if (limits.caps_bytes) cap.bytes = limits.max_queued_bytes;
  if (limits.max_queued_messages != session::Limits::kAnyNumber)
    cap.messages = limits.max_queued_messages;
  return cap;
}

class InboxCalls {
 public:
  using Wait = std::variant<AttachWait, DetachWait, SubscribeWait, UnsubscribeWait, AcceptWait,
                            InsertWait, ReceivedWait, ReleaseWait, FeedWait, QueueWait>;

  explicit InboxCalls(LoopState& loop);

  void learn(const range::Descriptor& range) { client_.learn(range); }
  RangeId range_for(const inbox::Name& name) const { return client_.range_for(name); }

  /// Submits an operation whose answer is ignored.
  void submit(inbox::Operation operation) { submit_under(0, std::move(operation)); }
  void submit(inbox::Operation operation, Wait wait) {
    submit_under(wait_for(std::move(wait)), std::move(operation));
  }
  /// Registers `wait`, and returns the token that identifies it. Several calls of insert() may
  /// share one token.
  std::uint64_t wait_for(Wait&& wait);
  void insert(const mqtt::PublicationRef& publication, const inbox::Client::Options& options,
              std::vector<inbox::Insert::Target> targets, std::uint64_t token) {
    client_.insert(publication, options, std::move(targets), token);
    loop_.commits.add(client_.take_gathered());
  }
  /// Sends a QoS 0 message to a connected session. Returns false if it is dropped.
  bool pass(const mqtt::PublicationRef& publication, inbox::Insert::Target target) {
    return client_.pass(publication, std::move(target));
  }
  /// True if part of this insert is delayed because connected subscribers are behind
  /// (mqtt/state/inbox/insert_throttle.h).
  bool is_held(std::uint64_t token) const { return client_.is_held(token); }
  /// Requests a later call of tick_throttle(), which sends the delayed inserts.
  void watch_throttle() { loop_.ready.watch_throttle = true; }
  void tick_throttle(std::uint64_t now_us);
  /// Returns the Wait that is registered under `token`, or null if it has been answered. Requires:
  /// that Wait is a T.
  template <class T>
  T* waiting(std::uint64_t token) {
    Wait* const found = waits_.find(token);
    return found == nullptr ? nullptr : &std::get<T>(*found);
  }

  void on_replies(const Replies& replies);
  void tick(std::uint64_t now_us) {
    client_.set_loops(loop_.node.loops * loop_.node.shared.nodes());
    client_.tick(now_us);
  }
  /// Sends the gathered operations and returns completions. Call it again until there are none.
  std::vector<inbox::Completion> send();
  /// Removes and returns the wait of an answered operation.
  Wait take(std::uint64_t token);

  std::size_t size() const { return waits_.size(); }
  std::size_t waiting_bytes() const { return client_.waiting_bytes(); }
  const inbox::InsertThrottle& throttle() const { return client_.throttle(); }

 private:
  void submit_under(std::uint64_t token, inbox::Operation&& operation);

  LoopState& loop_;
  inbox::Client client_;
  Slots<Wait> waits_;  // by token
};

}  // namespace skald::broker
