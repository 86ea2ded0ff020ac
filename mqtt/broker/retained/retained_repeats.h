// Lets a connected subscriber end with the value that the retain range has kept for a topic.
//
// The range orders the writes, but each publisher's loop hands out its own, so the copies of two
// writers race. And a will that the range has ignored as outdated is delivered all the same. No
// such message may be dropped (P1, P4). So if a session's last message on a topic may be *stale*,
// this class notes that, and any later message on the topic erases the note. A tick then compares
// the note with the retained message. If they differ, the session gets a *repeat*: the retained
// message at QoS 0 with the flags of a live one [MQTT-3.3.1-9], or an empty one for a cleared
// topic. A repeat follows the stale message through the queue, and does not wait for newer ones.
//
// A part of the loop's broker. A publish in the order of its topic costs a lookup in one table,
// however many receivers it has. Tenants share kNotesBytesMax by the rule of tenant/share.h. Beyond
// that, a session may keep a stale value, which is counted.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/flat_hash_map.h>
#include <absl/container/flat_hash_set.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/broker/dispatch/delivery_watcher.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/retained/newest_numbers.h"
#include "mqtt/broker/retained/retained_order.h"

namespace skald::broker {

class RetainedRepeats final : public dispatch::DeliveryWatcher {
 public:
  static constexpr std::size_t kNotesBytesMax = 4 << 20;
  /// RetainedRead::session of the reads that belong to on_read(). No session has this number.
  static constexpr std::uint64_t kReader = ~std::uint64_t{0};

  RetainedRepeats(LoopState& loop, const RetainedOrder& order);

  /// Call when a persistent session has been given a message from its inbox, other than a group's.
  void sent(const session::Session& session, const mqtt::PublicationView& message);
  void tick();
  void on_read(const RetainedRead& read);

  /// The number of notes.
  std::size_t size() const { return notes_.size(); }
  std::uint64_t repeated() const { return repeated_; }
  /// The number of notes for which a tenant had no room.
  std::uint64_t skipped() const { return skipped_; }

 private:
  /// A session's last message on a topic.
  struct Last {
    mqtt::PublicationInfo info;
    bool clears;
    /// The session may have had the topic's messages up to this retain number. It has yet to get
    /// any later one.
    std::uint64_t had;
  };
  struct Note {
    Last last;
    std::string topic;
    tenant::Budget::Account* account;
    mqtt::TimeMs due_ms;
    inbox::Seq behind;  // the end of a persistent session's queue at the time of the note
  };
  /// By the hash of tenant and topic, and the session's number.
  using Notes = absl::btree_map<std::pair<std::uint64_t, std::uint64_t>, Note>;
  /// The retain numbers of the messages in the queues of transient sessions, by session.
  using Queues = absl::flat_hash_map<std::uint64_t, absl::flat_hash_set<std::uint64_t>>;
  /// The publish of the last begin().
  struct Current {
    std::uint64_t hash = 0;
    std::uint64_t newest = 0;  // as newest_ tells; 0 if it is certainly not stale
    /// The topic's retained message, once a receiver has needed it. Null if it has none.
    std::optional<retain::Entry> stored{};
  };

  void prefetch(const mqtt::PublicationView& publication) const override;
  bool begin(const mqtt::PublicationView& publication) override;
  void given(const session::Session& session, const mqtt::PublicationView& publication) override;
  bool may_be_ignored(const mqtt::PublicationInfo& info) const;
  bool needs_note(const Last& last, const mqtt::PublicationView& publication);
  static bool is_stale(const Last& last, const retain::Entry* stored);
  std::shared_ptr<const retain::RetainSnapshot> snapshot() const;
  Notes::iterator erase(Notes::iterator note);
  void send_due(const RetainedRead& read);
  bool must_wait(const session::Session& session, Note& note, Queues& queues) const;
  bool repeat(session::Session& session, Note& note, const mqtt::PublicationRef& stored);

  LoopState& loop_;
  const RetainedOrder& order_;
  NewestNumbers newest_;  // an answer that is too high causes a needless note
  Current current_;
  Notes notes_;
  tenant::Budget room_{kNotesBytesMax};
  bool is_reading_ = false;
  session::WireForms forms_;
  std::uint64_t repeated_ = 0;
  std::uint64_t skipped_ = 0;
};

}  // namespace skald::broker
