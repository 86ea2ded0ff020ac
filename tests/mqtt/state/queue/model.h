// A naive model of one queue: a map of its messages. It predicts the effect of each operation. The
// machine chooses which consumer gets which message, and the model checks that choice.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "tests/mqtt/state/queue/replica.h"

namespace skald::queue {

class Model {
 public:
  struct Taker {
    Stage stage = Stage::active;
    bool is_persistent = false;
    codec::QoS qos = codec::QoS::exactly_once;
    std::size_t credit = kMaxBlockMessages;
    std::uint64_t last = 0;
    std::map<std::uint64_t, Offset> claims{};
    Member member{};
    bool is_alone = false;
  };

  Model(const Replica& replica, std::string id) : replica_(replica), id_(std::move(id)) {}

  // Call each of these after the same call on the real state machine.
  void apply(const Operation& operation, const Answer& answer);
  void end_epoch(LivenessEpoch epoch);
  void end_command(bool is_busy);

  const std::string& id() const { return id_; }
  std::uint64_t birth() const { return birth_; }
  Offset next() const { return next_; }
  const std::map<ConsumerId, Taker>& takers() const { return takers_; }

 private:
  using Result = Answer::Result;
  struct Message {
    Append::Head head;
    std::string bytes;
    std::uint64_t appended_ms = 0;
    std::uint32_t tries = 0;
    bool is_suspect = false;
    std::set<ConsumerId> passed_by{};
    std::uint32_t ends = 0;
    std::uint64_t paused_until_ms = 0;
    bool awaits_join = false;  // a Join ends its pause
    Reason given_up = Reason::none;
    bool is_picked = false;  // an operator has taken it out of its order
  };

  Result run(const Append& append, const Answer& answer);
  Result run(const Join& join, const Answer& answer);
  Result run(const Settle& settle, const Answer& answer);
  Result run(const Leave& leave, const Answer& answer);
  Result run(const Resign& resign, const Answer& answer);
  Result run(const Declare& declare, const Answer& answer);
  Result run(const Undeclare& undeclare, const Answer& answer);
  Result run(const Purge& purge, const Answer& answer);
  Result run(const MoveBack& move_back, const Answer& answer);
  Result run(const Remove& remove, const Answer& answer);
  /// The model has no users; the simulator's world `mixed` has.
  static Result run(const Describe&, const Answer& answer) { return answer.result; }
  static Result run(const Bar&, const Answer&) { return Result::invalid; }
  // Nor has it a sink; see sink_state_test.cc.
  static Result run(const PutState&, const Answer&) { return Result::invalid; }
  static Result run(const ReadState&, const Answer&) { return Result::done; }
  static Result run(const CutOff&, const Answer&) { return Result::done; }
  static Result run(const Wake&, const Answer&) { return Result::invalid; }

  const Queue* real() const { return replica_.machine.find(Replica::prefix_of(id_)); }
  bool is_ordered() const { return declared_ ? declared_->ordered : id_.starts_with("$oshare"); }
  bool is_used_up(const Message& message) const;
  bool goes_alone(const Message& message, bool is_first = false) const;
  bool has_dead_letters() const { return declared_ && !declared_->dead_letters.empty(); }
  std::size_t credit_of(const ConsumerId& id) const;
  bool is_held_back(const Message& message) const;
  std::set<ConsumerId> active() const;
  std::set<ConsumerId> holders_of(std::uint8_t hash) const;
  bool is_first_of_topic(Offset offset, const ConsumerId& id) const;
  bool all_have_passed(const Message& message) const;
  void remember(const ConsumerId& id, const Taker& taker);
  void found(const Answer& answer);
  void finish(Offset offset, Counter reason);
  void try_again(Offset offset, bool is_suspect);
  void give_up(Offset offset, Reason reason);
  void blame(const Taker& taker, std::uint64_t number, Offset offset, Leave::Blame blame);
  void end_taker(Taker& taker, const Leave& leave);
  void end_takers(Stage stage);
  void follow_drops();
  void follow_given_up();
  void follow_claims(const ConsumerId& id, const Consumer& consumer);
  void judge_claim(const ConsumerId& id, Offset offset) const;
  void require_nobody_idles() const;

  const Replica& replica_;
  const std::string id_;
  std::uint64_t birth_ = 0;  // the incarnation of the queue's route; 0: the queue does not exist
  std::uint64_t last_birth_ = 0;
  Offset next_ = 0;
  Offset move_below_ = 0;
  std::optional<Settings> declared_;
  std::map<Offset, Message> messages_;
  std::set<Offset> waiting_;
  std::map<ConsumerId, Taker> takers_;
  // For each client id, the highest incarnation that has joined, and the highest that has resigned.
  std::map<std::string, std::uint64_t> members_, resigned_;
  // The consumer of each subscription (client id, incarnation) that has ended last.
  std::map<std::pair<std::string, std::uint64_t>, ConsumerId> last_of_;
  // The (publisher session, sequence number) pairs appended so far, for detecting duplicates.
  std::set<std::pair<std::uint64_t, std::uint64_t>> seen_;
  Counters counters_;
};

}  // namespace skald::queue
