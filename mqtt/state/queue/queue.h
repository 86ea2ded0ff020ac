// One queue: its members and consumers, and the operations on it (types.h).
//
// Owned by the queue machine (machine.h). Operations write only blocks and member records at once,
// and make their other changes in memory. end_command() then assigns claims and writes each changed
// record once.
#pragma once

#include <absl/functional/function_ref.h>

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "mqtt/state/queue/assignment.h"
#include "mqtt/state/queue/backlog.h"
#include "mqtt/state/queue/names.h"
#include "mqtt/state/queue/passes.h"
#include "mqtt/state/queue/recent_numbers.h"
#include "mqtt/state/queue/sink_state.h"

namespace skald::queue {

/// The context of the inbox command being applied.
struct Step {
  /// Once a command has this many writes, non-urgent work is deferred to a Tick.
  static constexpr std::size_t kWritesMax = 4096;

  std::uint64_t now_ms = 0;
  Writes& writes;
  /// Allocates a unique, increasing number (inbox::Incarnation); 0: the command has used up its
  /// supply.
  absl::FunctionRef<std::uint64_t()> next_number;
  std::uint32_t level;  ///< range::ApplyContext::level
  std::vector<Claimed> claimed{};
  std::vector<Reroute> reroutes{};
  std::size_t sweeps_left =
      256;  ///< segments that the command may still search for expired messages
  std::uint64_t expired_bytes = 0;  ///< size of the messages that it has dropped as expired
  bool tells_claims = true;         ///< false: `claimed` stays empty
  std::vector<std::string>
      recalled{};  ///< tenants of which an operator has dropped delayed messages
};

class Queue {
 public:
  /// `recent` must outlive this object.
  Queue(std::string prefix, std::string id, RecentNumbers& recent)
      : prefix_(std::move(prefix)), id_(std::move(id)), recent_(recent) {}
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;

  Answer apply(Step& step, const Operation& operation);
  /// Also drops the messages, wherever they are on their way.
  void blank(Step& step, const Blank& blank);
  /// Marks as lost the consumers of this liveness epoch and of the same node's earlier epochs.
  /// Returns true if there were any.
  bool end_epoch(LivenessEpoch epoch);
  /// Assigns claims, writes changed records, and does the work that next_due_ms() announced.
  void end_command(Step& step);
  /// The time at which end_command() must be called even if no operation arrives; 0 means at once.
  std::optional<std::uint64_t> next_due_ms() const;
  /// Loads one record during a rebuild, in key order. False: the record is malformed.
  bool load(Tag tag, std::string_view rest, std::string_view value);

  /// The age of its oldest message, waiting or claimed; 0 if it has none.
  std::uint64_t oldest_age_ms(std::uint64_t now_ms) const;
  /// See kForgottenMs. Only a group that is not declared can be.
  bool is_forgotten(std::uint64_t now_ms) const;
  bool is_alive() const { return header_.birth != 0; }
  /// True if the queue has ended and none of its records is left.
  bool is_erased() const { return !is_alive() && backlog_.segments().empty() && state_.empty(); }
  /// True for the queue of delayed messages (kDelayedId).
  bool delays() const { return backlog_.segments().delays(); }
  /// True if a consumer holds many messages while another has none, and `prefetch` is not set.
  bool has_hoarder() const;
  const std::string& prefix() const { return prefix_; }
  const std::string& id() const { return id_; }
  Kind kind() const { return kind_; }
  const Header& header() const { return header_; }
  const Backlog& backlog() const { return backlog_; }
  const Consumers& consumers() const { return consumers_; }
  const SinkState& state() const { return state_; }
  /// The persistent members, keyed by rest_of(Member).
  const std::map<std::string, Membership>& members() const { return members_; }

 private:
  Answer run(Step& step, const Append& append);
  Answer run(Step& step, const Join& join);
  Answer run(Step& step, const Settle& settle);
  Answer run(Step& step, const Leave& leave);
  Answer run(Step& step, const Resign& resign);
  Answer run(Step& step, const Declare& declare);
  Answer run(Step& step, const Undeclare& undeclare);
  Answer run(Step& step, const Purge& purge);
  Answer run(Step& step, const MoveBack& move_back);
  Answer run(Step& step, const Remove& remove);
  Answer run(Step& step, const Bar& bar);
  Answer run(Step& step, const Describe&);
  Answer run(Step& step, const PutState& entry);
  Answer run(Step& step, const ReadState& read);
  Answer run(Step& step, const Wake& wake);
  Answer run(Step& step, const CutOff&);

  Settings group_settings() const;
  bool has_active() const;
  void note_wanted(Step& step);
  bool is_wanted() const { return header_.route.declared || !members_.empty() || has_active(); }
  std::size_t count_members() const;
  std::string tombstone_of(const Member& member) const;
  std::uint64_t room_for(const Append& append) const;
  void store(Step& step, const std::vector<Append::Head>& heads, std::string block);
  std::uint64_t admit(const Step& step, std::uint32_t timeout_ms);
  void settle_one(const Step& step, const ConsumerId& id, Consumer& consumer, Offset offset,
                  Outcome outcome, std::string_view words);
  void revoke(Consumer& consumer, std::vector<Claim>::iterator claim);
  bool take_waiting(Offset offset);
  void enrol(Step& step, const Join& join);
  void try_again(const Step& step, Offset offset, bool has_ended);
  void blame(const Step& step, const Consumer& consumer, const Claim& claim, Leave::Blame blame);
  void end_consumer(const Step& step, Consumer& consumer, const Leave& leave);
  void remember_passed(Step& step, Consumer& consumer);
  void end_own_consumer(const Step& step, Stage stage);
  bool reroute(Step& step, Reroute::Change change, std::string dead_letters = {},
               std::string filter = {});
  void drop_expired(Step& step);
  void end();
  void write_consumers(Step& step);

  const std::string prefix_;
  const std::string id_;
  const Kind kind_ = kind_of(id_);
  RecentNumbers& recent_;
  Header header_;
  Backlog backlog_{header_, kind_ == Kind::delayed};
  Consumers consumers_;
  std::map<std::string, Membership> members_;
  SinkState state_;
  Passes passes_{header_, backlog_, consumers_, members_};
};

}  // namespace skald::queue
