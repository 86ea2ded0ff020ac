// A naive implementation of the rules in mqtt/state/inbox/types.h, for comparison with the real
// state machine. It does not predict incarnation or intent numbers: it copies them from the real
// replies, and checks that they grow. Effects are reported as lines of text.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/base/assert.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox {

class Model {
 public:
  struct Told {
    std::vector<OperationResult> results;
    std::vector<std::string> hints;    // Deliver and Evict, in order
    std::vector<std::string> intents;  // intents and Settled effects, in any order
  };

  /// Applies the command to the model. `said` is the real state machine's reply to the same
  /// command.
  Told apply(std::uint64_t stamp_us, const Command& command, const Reply& said);

  struct Entry {
    Seq seq = 0;
    std::string payload;
    mqtt::TimeMs expiry_ms = 0;
    std::uint64_t bytes = 0;
    bool counts = true;
  };
  struct One {
    std::string user;
    std::optional<Owner> owner;
    Incarnation incarnation = 0;
    Incarnation birth = 0;
    bool persistent = false;
    std::uint32_t expiry_s = 0;
    std::optional<Will> will;
    std::uint64_t will_us = 0;  // when the will is due; valid only while the session is offline
    std::optional<std::uint64_t> end_us;  // when the session expires; set only while it is offline
    bool drained = false;
    Quota quota;
    std::map<std::string, Subscription> subscriptions;
    std::vector<Entry> queue;
    std::map<std::uint16_t, Accepted> accepted;
    std::set<Seq> received;
    std::map<std::pair<std::uint64_t, std::uint64_t>,
             std::pair<std::uint64_t, std::set<std::uint64_t>>>
        // Deduplication state: maps a publisher's (node, session) to its done_below and the
        // sequence numbers seen.
        seen;
    Seq last = 0;
    Seq sent_up_to = 0;
    std::optional<Seq> mark;
    mqtt::TimeMs hidden_ms = 0;  // the connection does not see messages that had expired by then
  };

  const std::map<Name, One>& sessions() const { return sessions_; }
  std::size_t outbox = 0;

 private:
  void run(const Attach& attach);
  void run(const Detach& detach);
  void run(const Subscribe& subscribe);
  void run(const Unsubscribe& unsubscribe);
  void run(const Accept& accept);
  void run(const HandedOut& handed_out);
  void run(const Fed& fed);
  void run(const SetQuota& set);
  // The simulator tests these (tests/sim/cases/); no model test draws them.
  void run(const Clean&) { SKALD_ASSERT(false); }
  void run(const LimitExpiry&) { SKALD_ASSERT(false); }
  void run(const Probe&) { SKALD_ASSERT(false); }
  void run(const Release& release);
  void run(const Insert& insert);
  void run(const Finish& finish);
  void run(const Received& received);
  void run(const Tick& tick);
  void run(const EndEpoch& end);
  void run(const OutboxDone& done);
  // Queues and streams have models of their own, in tests/mqtt/state/queue and
  // tests/mqtt/state/stream.
  void run(const StreamCall&) { SKALD_ASSERT(false); }
  void run(const Advance&) { SKALD_ASSERT(false); }
  void run(const QueueCall&) { SKALD_ASSERT(false); }
  void run(const HandOver&) { SKALD_ASSERT(false); }
  // See backlogs_test.cc.
  void run(const CutOff&) { SKALD_ASSERT(false); }
  void run(const EndIdle&) { SKALD_ASSERT(false); }
  // See receipts_test.cc.
  void run(const SendDirect&) { SKALD_ASSERT(false); }
  void run(const Erase&) { SKALD_ASSERT(false); }
  void run(const AskReceipt&) { SKALD_ASSERT(false); }
  void run(const ReportDirect&) { SKALD_ASSERT(false); }

  void list(Result result, std::uint32_t target = 0);
  One* since(const Name& name, Incarnation incarnation);
  One* of_filter(const Name& name, Incarnation incarnation, const std::string& filter);
  One* owned(const Name& name, Incarnation incarnation);
  void fire(const Name& name, One& one);
  void end(const Name& name, One& one);
  void catch_up(const Name& name);
  void leave(const Name& name, Detach::Why why, std::uint64_t stamp_us, std::optional<Seq> sent);
  void fall_due(const Name& name);
  Result insert_into(const Insert& insert, const Insert::Target& target);
  std::optional<std::size_t> first_expired(const One& one) const;
  static void count_as_sent(One& one, Seq up_to);
  std::string raise_mark(One& one, std::uint32_t reach);
  bool make_room(One& one, queue::Share cap, std::uint64_t bytes);
  static bool is_half_full(const One& one);
  OperationResult said() const;

  std::map<Name, One> sessions_;
  std::map<LivenessEpoch, std::uint64_t> ended_;
  std::map<Name, std::size_t> open_;     // number of unfinished intents per session
  std::map<Name, std::size_t> told_of_;  // like open_, but only intents from earlier commands
  std::uint64_t now_us_ = 0;
  const Command* command_ = nullptr;
  const Reply* reply_ = nullptr;
  std::uint32_t operation_ = 0;
  Told told_;
};

/// Formats the real state machine's output like the model's, so that the two can be compared.
Model::Told lines_of(const StateMachine::Applied& applied);

}  // namespace skald::inbox
