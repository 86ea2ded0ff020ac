// The inbox state machine: sessions, their queues and deadlines, written to the contract of
// kv/range/state_machine.h.
//
// Owned by the replica of one inbox range (or by a test), used by one thread at a time. It is the
// directory of sessions. Its files:
// * attach.cc: which connection has a session, and when the others are fenced
// * subscriptions.cc, queue.cc: the contents of a persistent session
// * deadlines.cc: when wills are published and sessions end
// * backlogs.cc: when a session counts as forgotten, and what then becomes of it
// * message_expiry.cc: when expired messages leave a session
// * remains.cc: the messages of ended sessions, until Ticks have erased them
// * cleanup.cc: bulk deletion
// * outbox.cc: work to be carried out in other ranges
// * presence.cc: events about connections
// * rebuild.cc: restoring all of that from the records
// * queue_calls.cc: calls to queues (mqtt/state/queue/machine.h) and streams
//   (mqtt/state/stream/machine.h)
// * positions.cc: how far a session has read streams
// * direct.cc: messages to one client, and their receipts
//
// Only the size and expiry of a queued message are in memory. To deliver messages, list them with
// page(), and read each at its message_key(). A queue's last sequence number is derived from its
// newest message, and gets a record of its own only when that message is erased. So an insert
// is one write. Messages may share a payload (Insert::shares), which is erased with the last of
// them; a rebuild counts the references.
//
// Ending a session erases its subscriptions in one command, and its messages if they are few. A
// Tick stops after about Tick::limit writes.
//
// Each session is limited by its Quota, kMaxPublishers and kMaxSeenSequences. While the outbox
// holds kMaxOutbox intents or more, Ticks handle no session deadlines, but Attach and Detach still
// work.
#pragma once

#include <absl/container/btree_map.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kv/range/state_machine.h"
#include "mqtt/access/tenant/cost.h"
#include "mqtt/state/drops.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/receipt_table.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/inbox/session_table.h"
#include "mqtt/state/inbox/types.h"
#include "mqtt/state/queue/machine.h"
#include "mqtt/state/stream/machine.h"

namespace skald::inbox {

inline constexpr std::size_t kMaxTenantBytes = 255;
// Maximum length of a client id, user name or filter.
inline constexpr std::size_t kMaxNameBytes = 65535;
inline constexpr std::size_t kMaxOutbox = 100'000;
/// Maximum total size of one tenant's pending presence events. Once it is reached, new connections
/// get no events.
inline constexpr std::size_t kMaxPresenceBytes = 32 << 20;
inline constexpr std::uint32_t kDrainGraceS = 30;
inline constexpr std::uint32_t kMaxTick = 10'000;  // caps Tick::limit, which roughly counts writes
/// Once a command has this many writes, it leaves the bulk erasure of messages to Ticks.
inline constexpr std::size_t kBulkWrites = 1000;

class StateMachine {
 public:
  using Command = inbox::Command;
  using Reply = inbox::Reply;
  using Effect = inbox::Effect;
  using Applied = range::Applied<Reply, Effect>;
  using Effects = std::vector<std::pair<range::EffectScope, Effect>>;

  /// Requires: not between rebuild_start and rebuild_finish.
  Applied apply(const range::ApplyContext& context, const Command& command);

  void boundary_changed(const range::Boundary& boundary);
  /// Repeats all intents of the outbox that are not known to be done.
  Effects leader_started(std::uint64_t term, std::uint64_t stamp_us);
  void leader_stopped() {}
  /// If false, apply() may leave out Deliver and queue::Claimed, which only a leader carries out.
  void set_delivers(bool delivers) { delivers_ = delivers; }
  /// Returns a split key that keeps all keys with the same first byte (the hash byte) together.
  std::optional<std::string> split_key(std::string_view hint) const;
  void rebuild_start();
  Status rebuild_chunk(std::span<const range::Record> records);
  void rebuild_finish();

  /// The time at which the leader must propose a Tick; 0 means at once. It may change with each
  /// apply().
  std::optional<std::uint64_t> next_due_us() const;
  /// Like next_due_us(), for the expired messages of sessions, and for remains.
  std::optional<std::uint64_t> next_sweep_us() const;
  /// Returns nullopt unless a persistent session with this name exists.
  std::optional<SessionState> session_state(const Name& name) const;
  /// The sequence numbers of some queued messages of a persistent session.
  struct Page {
    std::vector<Seq> seqs;
    Seq last = 0;  ///< of the newest message that the session has ever had
  };
  /// Lists up to `count` messages, beginning at `from`; nullopt if there is no such session.
  std::optional<Page> page(const Name& name, Seq from, std::size_t count) const;
  /// Returns the session's current connection, if any. `route` is the incarnation of a
  /// subscription. If that subscription was made by an earlier session with this client id, returns
  /// nullopt. Pass 0 to skip this check.
  std::optional<Owner> owner(const Name& name, Incarnation route = 0) const;

  /// Returns null if there is no such session. The pointer is valid until the next apply().
  const Session* session(const Name& name) const { return find(name).session; }
  /// The newest message of ended sessions with this inbox_prefix() that is not erased yet; 0: none.
  Seq last_of_remains(std::uint64_t hash, std::string_view prefix) const;
  /// Calls visit(const Session&) for each session that follows `after` (an inbox_prefix(), or
  /// empty), until visit returns false.
  template <class Visit>
  void visit_sessions(std::string_view after, Visit&& visit) const {
    const SessionSet& all = table_.sessions();
    auto next = all.begin();
    if (!after.empty()) {
      next = all.upper_bound(SessionOrder::Probe{name_hash(name_of(after)), after});
    }
    while (next != all.end() && visit(static_cast<const Session&>(*next->session))) ++next;
  }

  /// Calls `visit` with the inbox_prefix() of the tenant's clients that have this hash byte and a
  /// receipt of this id. `with_others` adds its other sessions, with null. Each client that it
  /// looks at lowers `steps`, and `visit` may do so too. When none are left, it returns the `after`
  /// of the next call. At the end it returns an empty text.
  std::string visit_receipts(std::uint8_t hash, const std::string& tenant, const std::string& id,
                             bool with_others, std::string_view after, std::int64_t& steps,
                             absl::FunctionRef<void(std::string_view, const Receipt*)> visit) const;
  bool has_receipt(std::string_view prefix, std::string_view id) const {
    return receipts_.find(prefix, receipt_number(id)) != nullptr;
  }
  const queue::Machine& queues() const { return queues_; }
  queue::LossesByQueue take_queue_losses() { return queues_.take_losses(); }
  const stream::Machine& streams() const { return streams_; }
  /// See stream::Machine::take_grown().
  std::set<std::string> take_grown() { return streams_.take_grown(); }
  std::set<std::string> take_unweighed() { return streams_.take_unweighed(); }

  /// The messages that wait for one persistent session or shared group.
  struct Backlog {
    enum class State : std::uint8_t {
      wanted,
      forgotten,  ///< see queue::kForgottenMs
      cut_off,
      drained,  ///< a session that is cut off, and has nothing left
    };
    std::uint64_t messages = 0;
    std::uint64_t bytes = 0;
    tenant::Amount cost{};
    State state = State::wanted;
    mqtt::TimeMs cut_off_ms = 0;
  };
  /// Empty unless the session or group with this inbox_prefix() is large, or cut off.
  std::optional<Backlog> backlog(std::string_view prefix, mqtt::TimeMs now_ms) const;
  /// The prefixes of the large backlogs (queue::is_large()) that have grown since the last call.
  /// After a rebuild it has all of them, and those that are cut off.
  std::set<std::string, std::less<>> take_large() { return std::exchange(large_, {}); }
  const SessionTable& table() const { return table_; }

  /// Returns the usage of each tenant, keyed by tenant name. Entries are never removed.
  const auto& usages() const { return usages_.all(); }
  /// See Tallies::take_changed(). It includes the changes of queues and streams.
  void take_changed(const auto& known, auto visit) {
    usages_.take_changed(known, visit);
    queues_.tallies().take_changed(known, visit);
    streams_.tallies().take_changed(known, visit);
  }
  /// Sessions that have expired or were replaced since the last call, kToldLost at most.
  std::vector<LostSession> take_lost() { return std::exchange(lost_, {}); }
  static constexpr std::size_t kToldLost = 1000;
  /// The messages that sessions and queues have dropped since the last call. Those that found no
  /// room are left out, because the publisher's loop counts them.
  mqtt::DropsByTenant take_drops() {
    drops_.take_from(queues_.drops());
    return std::exchange(drops_, {});
  }
  /// The messages that the range has dropped because they had expired.
  struct Swept {
    std::uint64_t bytes = 0;        ///< their approximate size in the store, with queues and Clean
    std::vector<Name> sessions{};   ///< kToldLost at most
    const Session* last = nullptr;  ///< only to list a session once; it may have ended
    std::vector<std::string> recalled{};  ///< see queue::Step
  };
  /// Returns those since the last call.
  Swept take_swept() { return std::exchange(swept_, {}); }
  /// Returns the inbox_prefix() of each client that the range has forgotten since the previous
  /// call. A client is forgotten once its session has ended and all its intents are done. Call this
  /// after each apply().
  std::vector<std::string> take_forgotten() { return std::exchange(forgotten_, {}); }
  /// True if the client with this inbox_prefix() has a session or an intent.
  bool knows(std::string_view prefix) const {
    return table_.find(name_hash(name_of(prefix)), prefix) != nullptr ||
           unsettled_.contains(prefix);
  }
  /// Frees up to 1000 of the sessions that a split has moved to another range. Until they are
  /// freed, such sessions take memory and count in Usage, but no command sees them.
  void free_split_off();
  bool has_split_off() const { return table_.has_aside(); }
  /// Calls visit(prefix) for each name that has a session or an intent, possibly twice.
  template <class F>
  void for_each_name(F&& visit) const {
    for (const SessionEntry& entry : table_.sessions()) visit(entry.session->key());
    for (const auto& [prefix, intents] : unsettled_) visit(std::string_view(prefix));
  }
  /// The operations since the last call. Each copy of a message counts as one.
  std::uint64_t take_operations() { return std::exchange(operations_, 0); }
  std::uint64_t invalid_operations() const { return invalid_; }
  std::size_t outbox_size() const { return outbox_.size(); }
  /// The will that this intent has yet to publish; null if there is none.
  const PublishWill* will(std::uint64_t intent) const {
    const auto found = outbox_.find(intent);
    return found == outbox_.end() ? nullptr : std::get_if<PublishWill>(&found->second.effect);
  }
  void visit_wills(auto visit) const {
    for (const auto& [id, intent] : outbox_) {
      if (const auto* one = std::get_if<PublishWill>(&intent.effect)) visit(*one);
    }
  }
  std::size_t open_events() const { return events_.size(); }
  /// The pending orders to close connections whose session was taken over by force.
  std::vector<Evict> evictions() const;
  /// Calls visit(const Waiting&) for each session that is online and has messages in its queue.
  template <class Visit>
  void for_each_queue(Visit visit) const {
    for (const auto& [epoch, online] : table_.epochs()) {
      for (const SessionEntry& entry : online.sessions) {
        const Session& session = *entry.session;
        if (session.inbox == nullptr || session.inbox->traffic().messages.empty()) continue;
        visit(Waiting{*table_.owner_of(session), session.incarnation, session.inbox->last});
      }
    }
  }

 private:
  /// The state of the command being applied.
  struct Work {
    const range::ApplyContext& context;
    const Command& command;
    Applied applied;
    std::uint32_t operation = 0;
    std::uint64_t numbers = 0;  // incarnations and intent ids allocated so far
    std::uint64_t events = 0;   // presence event numbers allocated so far

    void put(std::string key, std::string value, bool is_new = false);
    void erase(std::string key);
    OperationResult& list(Result result, std::uint32_t target = 0);
  };
  struct Found {
    std::uint64_t hash = 0;
    Prefix key;
    Session* session = nullptr;    // null: absent
    Result result = Result::done;  // done, or why the session cannot be used
  };
  /// The publication of one operation.
  struct Content {
    const mqtt::Publication& publication;
    bool shares = false;
    std::map<std::uint8_t, std::uint32_t> payloads{};  // shared payload numbers by hash byte
  };
  struct Intent {
    std::string prefix;
    Effect effect;
  };
  /// A PresenceEvent, as it is stored.
  struct OpenEvent {
    std::string prefix;
    std::string value;
    UsageRef usage;  // the tenant's usage

    std::size_t bytes() const { return 128 + prefix.size() + value.size(); }
  };
  using OpenEvents = std::map<std::uint64_t, OpenEvent>;

  void run(Work& work, const Attach& attach);
  void run(Work& work, const Detach& detach);
  void run(Work& work, const Subscribe& subscribe);
  void run(Work& work, const Unsubscribe& unsubscribe);
  void run(Work& work, const Accept& accept);
  void run(Work& work, const HandedOut& handed_out);
  void run(Work& work, const Release& release);
  void run(Work& work, const Insert& insert);
  void run(Work& work, const Finish& finish);
  void run(Work& work, const Received& received);
  void run(Work& work, const Tick& tick);
  void run(Work& work, const EndEpoch& end);
  void run(Work& work, const OutboxDone& done);
  void run(Work& work, const Fed& fed);
  void run(Work& work, const SetQuota& set);
  void run(Work& work, const Probe& probe);
  void run(Work& work, const QueueCall& call);
  void run(Work& work, const HandOver& hand_over);
  void run(Work& work, const Clean& clean);
  void run(Work& work, const LimitExpiry& limit);
  void run(Work& work, const StreamCall& call);
  void run(Work& work, const Advance& advance);
  void run(Work& work, const SendDirect& send);
  void run(Work& work, const AskReceipt& ask);
  void run(Work& work, const ReportDirect& report);
  void run(Work& work, const Erase& erase);
  void run(Work& work, const CutOff& cut_off);
  void run(Work& work, const EndIdle& end);

  // state_machine.cc
  static bool has_numbers(const Work& work);
  static Incarnation next_number(Work& work);
  Found find(const Name& name) const;
  /// Like find(), for operations that only the session's current connection may request.
  Found find_owned(const Name& name, Incarnation incarnation) const;
  /// Like find(), but for operations that an earlier connection of the session may also send. Such
  /// operations only record something that the client has already done.
  Found find_since(const Name& name, Incarnation incarnation) const;
  /// Like find_since(), for removing a subscription. Fences an earlier connection if the current
  /// one has subscribed to the filter again.
  Found find_filter(const Name& name, Incarnation incarnation, const std::string& filter) const;
  void refuse(Work& work, Result result, std::uint32_t target = 0);
  static void refuse_foreign(Work& work, const Session& session, bool doubts_mount);
  UsageRef usage_of(std::string_view tenant) { return usages_.of(tenant); }
  UsageRef usage_of(const Session& session);
  void put_session(Work& work, Session& session, bool is_new = false);
  /// Brings the session's names and will up to date in Usage::record_bytes.
  void count_record(Session& session);
  void uncount_session(const Session& session);
  void count_message(const Session& session, Seq seq, const Queued& queued, std::size_t ids);
  static void uncount_message(const Session& session, Seq seq, const Queued& queued);

  // attach.cc
  static bool is_valid(const Work& work, const Attach& attach);
  void ask_to_leave(Work& work, Session& session, const Attach& attach, bool resumes);
  void leave_behind(Work& work, Session& session, const Attach& attach, bool resumes);
  void take(Work& work, Session& session, const Attach& attach, bool resumes,
            const std::optional<Owner>& previous);

  // deadlines.cc
  struct Leaving {
    Detach::Why why = Detach::Why::broken;
    std::uint64_t stamp_us = 0;
    // The highest Seq that was sent to the client. If absent, any queued message may have been
    // sent.
    std::optional<Seq> sent_up_to;
    EndReason reason = EndReason::node_down;
    std::string_view details{};
    mqtt::TimeMs closed_ms = 0;  // see Detach
  };
  void detach(Work& work, Session& session, const Leaving& leaving);
  /// Publishes the will of an offline session and ends the session, each if it is due. Returns
  /// roughly the number of writes.
  std::size_t settle(Work& work, Session& session);
  std::size_t end_inbox(Work& work, Session& session, mqtt::Drop reason);
  std::size_t end_session(Work& work, Session& session, mqtt::Drop reason);
  void detach_ended(Work& work, Session& session, std::uint64_t ended_us);
  /// Handles the session's overdue deadlines, and updates `found`. Requires: has_numbers(work).
  void catch_up(Work& work, Found& found);
  std::size_t sweep_ended_epochs(Work& work, std::size_t limit);

  // subscriptions.cc
  static void erase_subscription(Work& work, Session& session, const std::string& filter);

  // backlogs.cc
  void note_large(std::string_view prefix);
  void find_large();
  /// Restarts the day after which a session counts as forgotten. True if its record has changed.
  static bool note_progress(const Work& work, Inbox& inbox);
  bool spare(const Work& work, Session& session);
  static bool begin_anew(Inbox& inbox);

  // message_expiry.cc
  static bool is_hidden(const Session& session, Seq seq, mqtt::TimeMs expiry_ms);
  void index_expiry(Session& session, Seq seq, mqtt::TimeMs expiry_ms);
  void unindex_expiry(Session& session, Seq seq, mqtt::TimeMs expiry_ms);
  void plan_sweep(Session& session);
  void hide_expired(const Work& work, Session& session);
  void count_as_sent(Work& work, Session& session, Seq up_to);
  std::string raise_mark(Work& work, Session& session, std::uint32_t reach);
  void drop_expired(Work& work, Session& session, Seq seq);
  void sweep_session(Work& work, Session& session, absl::FunctionRef<bool()> is_enough);
  void sweep_messages(Work& work, std::size_t limit);

  // remains.cc
  Session& remains_of(std::uint64_t hash, std::string_view prefix);
  void leave_remains(Work& work, Session& session);
  void erase_remains(Work& work, std::size_t limit);

  // cleanup.cc
  bool clean_sessions(Work& work, const Clean& clean, Cleaned& done);
  bool clean_queues(Work& work, const Clean& clean, Cleaned& done);
  bool clean_streams(Work& work, const Clean& clean, Cleaned& done);
  bool clean_receipts(Work& work, const Clean& clean, Cleaned& done);
  void erase_queued(Work& work, Session& session, const Erase::OfMessage& message);
  void discard(Work& work, Session& session);
  bool has_intents(const std::string& tenant) const;

  // outbox.cc
  void publish_will(Work& work, Session& session);
  void add_intent(Work& work, std::string_view prefix, std::uint64_t id, Effect effect);
  void evict(Work& work, const Session& session, const Evict& evict);
  void keep_intent(std::uint64_t id, std::string_view prefix, Effect effect);
  /// Removes an intent from the outbox. If no other intent of the same session remains, tells the
  /// connections that wait for that.
  void close_intent(Work& work, std::uint64_t id);
  /// Emits Settled for a connection that was sent away, as soon as its session has no intent.
  void settle_sent_away(Work& work, std::string_view prefix, const Owner& owner);

  // presence.cc
  void tell_connected(Work& work, Session& session, const Attach& attach);
  /// Emits the "disconnected" presence event with `session.reason`. `lasts` is true if the session
  /// outlives the connection.
  void tell_disconnected(Work& work, Session& session, bool lasts, std::string_view details);
  void clear_state(Work& work, Session& session);
  void add_event(Work& work, const Session& session, PresenceEvent event);
  void keep_event(std::uint64_t number, OpenEvent event);
  OpenEvents::iterator forget_event(OpenEvents::iterator at);

  // queue.cc
  Result insert_one(Work& work, const Insert& insert, const Insert::Target& target,
                    Content& content);
  Seq enqueue(Work& work, Session& session, const Insert::Target& target, Content& content,
              bool counts);
  std::uint32_t share_payload(Work& work, std::uint8_t hash, Content& content);
  void erase_message(Work& work, const Session& session, Seq seq, const Queued& queued);
  Result deliver(Work& work, const Session& session, Seq seq,
                 const mqtt::PublicationRef& publication, const Insert::Target& target,
                 bool is_fed) const;
  bool is_online(const Name& name);
  bool make_room(Work& work, Session& session, queue::Share cap, std::uint32_t bytes);
  void drop_message(Work& work, Session& session, Seq seq, Receipt::Outcome outcome);
  static bool was_seen(const Inbox& inbox, const mqtt::Publisher& publisher,
                       std::uint64_t sequence);
  static void remember(Work& work, Session& session, const mqtt::Publisher& publisher,
                       std::uint64_t sequence, std::uint64_t done_below);

  // queue_calls.cc
  void step_queues(Work& work, absl::FunctionRef<void(queue::Step&)> take);
  stream::Answer call_stream(Work& work, const stream::Machine::Address& address,
                             const stream::Operation& operation);

  // positions.cc
  static bool has_position(const Inbox& inbox, std::string_view filter);
  static void keep_position(Inbox& inbox, std::string_view filter, stream::Position position);
  static void uncount_positions(const Inbox& inbox);

  // direct.cc
  static bool may_be_sent(const Session& session, Seq seq);
  ReceiptAnswer::Result send_direct(Work& work, const Found& found, const SendDirect& send);
  void put_receipt(Work& work, std::string_view prefix, Receipt receipt);
  void settle_receipt(Work& work, const Session& session, Seq seq, Receipt::Outcome outcome);
  static void answer_with(Work& work, const Found& found, ReceiptAnswer answer);

  // rebuild.cc
  Status rebuild_record(const range::Record& record);
  bool rebuild_session(const ParsedKey& key, std::string_view value);
  bool rebuild_message(Session& holder, std::string_view rest, std::string_view value);
  bool rebuild_part(Tag tag, std::string_view rest, std::string_view value);
  void uncount_inbox(const Session& session);

  SessionTable table_;
  SessionTable remains_;  // each has an Inbox with some messages, and nothing else
  queue::Machine queues_;
  stream::Machine streams_;
  ReceiptTable receipts_;
  struct Payload {
    std::uint32_t references = 0;
    std::uint32_t bytes = 0;
    UsageRef usage;
  };
  absl::btree_map<PayloadId, Payload> payloads_;  // the shared ones
  std::set<Quota> quotas_;         // each distinct quota once; inboxes point to the elements
  Session* rebuilt_ = nullptr;     // the persistent session whose records a rebuild is reading
  tenant::Tallies<Usage> usages_;  // inboxes point into it
  mqtt::DropsByTenant drops_;
  std::vector<LostSession> lost_;  // see take_lost
  Swept swept_;
  std::set<std::string, std::less<>> large_;  // see take_large
  std::vector<std::string> forgotten_;        // see take_forgotten
  // Ended liveness epochs whose sessions must still be detached. The key is the epoch and the hash
  // byte of the sessions. The value is the time (stamp_us) at which the epoch ended.
  std::map<std::pair<LivenessEpoch, std::uint8_t>, std::uint64_t> ended_;
  absl::btree_map<std::uint64_t, Intent> outbox_;
  OpenEvents events_;
  struct Eviction {
    std::string prefix;
    Evict evict;
  };
  // Orders to close a connection, keyed by intent id. Each is kept until that connection has
  // closed.
  std::map<std::uint64_t, Eviction> evictions_;
  struct Unsettled {
    std::uint32_t intents = 0;
    // A connection that waits for them before it closes. This is not stored, because the wait has a
    // timeout.
    std::optional<Owner> sent_away;
  };
  /// The sessions that have intents in outbox_, keyed by inbox_prefix().
  std::map<std::string, Unsettled, std::less<>> unsettled_;
  range::Boundary boundary_;
  std::uint64_t operations_ = 0;
  std::uint64_t invalid_ = 0;
  bool rebuilding_ = false;
  bool delivers_ = true;
};

static_assert(range::StateMachine<StateMachine>);

}  // namespace skald::inbox
