// Tracks the inbox messages in flight on one connection: send window, packet ids, and read
// position.
//
// A message's packet id is computed from its seq. So assigning it needs no commit, and it stays the
// same after a reconnect. Ids repeat every 65,535 messages, and sending pauses if the next id is
// still in use.
//
// Messages that still await PUBCOMP from an earlier connection count against the window, although
// MQTT does not require that (5.0, 4.9). Otherwise the inbox of a client that never sends PUBCOMP
// would grow with each connection.
//
// QoS 1 messages of shared groups (claims, mqtt/state/queue/types.h) use the same window, but have
// no seq. They *borrow* a packet id, which is valid on this connection only. To make clashes rare,
// borrowed ids lie far from the ids that stored messages will need next. On a clash, the stored
// message waits until its id is free.
//
// Invariants: at most `size` messages are sent at once; seqs are sent in rising order, each at most
// once on a connection; no two open messages have the same id.
#pragma once

#include <absl/container/btree_map.h>

#include <cstdint>
#include <optional>

#include "mqtt/broker/session/delivery.h"
#include "mqtt/broker/session/stored.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"

namespace skald::session {

class StoredFlow {
 public:
  enum class Stage : std::uint8_t {
    awaits_puback,
    awaits_pubrec,
    awaits_commit,  // PUBREC has arrived; PUBREL is sent once the inbox has committed that
    awaits_pubcomp,
  };
  struct Open {
    inbox::Seq seq = 0;
    Stage stage = Stage::awaits_puback;
  };

  /// Maps a seq to a packet id from 1 to 65535. Never change this mapping: clients keep the ids of
  /// unfinished messages while their node is upgraded, and would take a QoS 2 message resent under
  /// another id for a new one.
  static constexpr std::uint16_t packet_id(inbox::Seq seq) {
    return static_cast<std::uint16_t>(seq % kIds + 1);
  }

  /// `size` is how many messages may be in flight at once, at least 1.
  void resume(const Resume& resume, std::uint16_t size);

  // -- the queue ----------------------------------------------------------------------------------

  /// Notes that a message with this seq exists.
  void heard_of(inbox::Seq seq) { known_ = std::max(known_, seq); }
  inbox::Seq last_known() const { return known_; }
  /// The next message to send has this seq, or a greater one.
  inbox::Seq next() const { return next_; }
  /// Skips all messages below `seq`.
  void skip_to(inbox::Seq seq) { next_ = std::max(next_, seq); }
  /// True if the inbox has, or may have, messages that this connection has not yet sent or skipped.
  bool behind() const { return next_ <= known_ || unsure_; }

  bool has_room(inbox::Seq seq) const;
  /// True if the queue is worth reading: the next message has room, and either inbox messages fill
  /// at most half of the window or no inbox message was sent in the last kTimeoutMs.
  bool worth_reading(mqtt::TimeMs now_ms) const;
  std::uint32_t free() const {
    return open() < size() ? size() - static_cast<std::uint32_t>(open()) : 0;
  }

  /// True while a read of the queue is in progress. Only one runs at a time.
  bool reading() const { return reading_; }
  /// Returns how many messages to read: enough to fill the window. If the last read has dropped
  /// messages, adds twice as many as have arrived since. Otherwise a backlog could expire faster
  /// than a small window skips it.
  std::uint32_t start_reading();
  /// Call when a fetched message was finished without being sent.
  void dropped() { has_dropped_ = true; }
  /// Call when a fetched message did not fit. The rest of that fetch is discarded.
  void cut() { cut_ = true; }
  /// Ends a read of the queue. `end` is the seq at which it stopped (exclusive), or 0 if it failed.
  /// All messages below `end` count as handled, unless cut() was called. `at_tail` is true if the
  /// read reached the end of the queue, so that any further message will be announced.
  void end_reading(inbox::Seq end, bool at_tail) {
    reading_ = false;
    if (end == 0) return;
    unsure_ = !at_tail || (unsure_ && cut_);
    if (!cut_) skip_to(end);
  }

  // -- messages -----------------------------------------------------------------------------------

  bool is_open(inbox::Seq seq) const { return open_.contains(seq); }
  /// The oldest message that was sent on this connection and has had no ack; 0: none.
  inbox::Seq first_unacknowledged() const;
  /// True if the message may have reached the client on an earlier connection.
  bool sent_before(inbox::Seq seq) const { return seq <= dup_up_to_; }
  /// No message above this seq has been sent on any connection.
  inbox::Seq sent_up_to() const { return sent_up_to_; }
  /// Records that the message has been sent. Requires: has_room(seq), seq >= next().
  void sent(inbox::Seq seq, codec::QoS qos, mqtt::TimeMs now_ms);

  /// The open message with this id.
  std::optional<Open> find(std::uint16_t packet_id) const;
  std::optional<Stage> stage(inbox::Seq seq) const;
  void set_stage(inbox::Seq seq, Stage stage);
  void release(inbox::Seq seq) { open_.erase(seq); }
  std::size_t open() const { return open_.size() + borrowed_.size(); }

  // -- claims -------------------------------------------------------------------------------------

  std::uint16_t window() const { return size_; }
  /// Returns a packet id for the message of another source, or 0 if there is no room.
  std::uint16_t borrow(Claim claim);
  std::size_t borrowed() const { return borrowed_.size(); }
  /// Changes whenever a borrowed id is given back.
  std::uint16_t given_back() const { return static_cast<std::uint16_t>(borrow_at_ - borrowed()); }
  /// Frees a borrowed id and returns its claim, which is empty if the id was not borrowed.
  Claim give_back(std::uint16_t packet_id);

 private:
  std::uint16_t size() const { return next_ <= careful_up_to_ ? 1 : size_; }

  static constexpr std::uint64_t kIds = 65535;
  /// After this long without sending, read the queue as soon as one slot is free.
  static constexpr mqtt::TimeMs kTimeoutMs = 20;

  absl::btree_map<inbox::Seq, Stage> open_;
  absl::btree_map<std::uint16_t, Claim> borrowed_;
  inbox::Seq next_ = 1;
  inbox::Seq known_ = 0;          // the highest seq that we have heard of
  inbox::Seq known_at_read_ = 0;  // known_ when the last read began
  inbox::Seq dup_up_to_ = 0;
  inbox::Seq sent_up_to_ = 0;
  // Messages up to this seq are sent one at a time; see Resume::suspect.
  inbox::Seq careful_up_to_ = 0;
  mqtt::TimeMs last_sent_ms_ = 0;
  std::uint16_t size_ = 1;
  std::uint16_t borrow_at_ = 0;
  bool unsure_ = false;  // there may be messages above known_
  bool reading_ = false;
  bool cut_ = false;
  bool has_dropped_ = false;  // in the current or last read
};

}  // namespace skald::session
