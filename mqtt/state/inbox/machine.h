// Wraps the inbox state machine in the byte interface of a range (kv/range/machine.h), without
// encoding its effects.
//
// Effects are on the hot path from a commit to a client and never leave the process, so they are
// not serialised. Instead, this object keeps the effects of each command and gives the range a
// small ticket. The range's owner passes the ticket to take(), on the same thread.
//
// Effects are kept only while the replica leads. After a leader change, sessions fetch the messages
// they have missed, and the new leader repeats the unfinished intents.
//
// Memory use: if take() is called promptly, only the effects of the range's latest step are held.
// Taking a ticket also discards the effects of all earlier tickets.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "kv/range/machine.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {

class Machine final : public range::Machine {
 public:
  Machine() { machine_.set_delivers(false); }

  StateMachine& machine() { return machine_; }

  /// Removes and returns the effects for `ticket`, in order. Empty if the replica has since lost
  /// leadership.
  StateMachine::Effects take(std::string_view ticket);

  /// Asks for the inbox_prefix() of an inbox that one of the next commands addresses. `number`
  /// selects it, as in some_name_of(). Applying has decoded the command anyway.
  void want_sample(std::uint64_t number) { wanted_sample_ = number; }
  /// Empty until such a command has been applied.
  std::string take_sample() { return std::exchange(sample_, {}); }

  skald::Result<range::MachineResult> apply(const range::ApplyContext& context,
                                            std::string_view command) override;
  void boundary_changed(const range::Boundary& boundary) override {
    machine_.boundary_changed(boundary);
  }
  range::Effects leader_started(std::uint64_t term, std::uint64_t stamp_us) override;
  void leader_stopped() override;
  std::optional<std::string> split_key(std::string_view hint) const override {
    return machine_.split_key(hint);
  }
  void rebuild_start() override { machine_.rebuild_start(); }
  Status rebuild_chunk(std::span<const range::Record> records) override {
    return machine_.rebuild_chunk(records);
  }
  void rebuild_finish() override { machine_.rebuild_finish(); }

 private:
  struct Waiting {
    std::uint64_t ticket = 0;
    StateMachine::Effects effects;
  };
  range::MachineResult run(const range::ApplyContext& context, const Command& command);
  range::Effects hold(StateMachine::Effects effects);

  StateMachine machine_;
  Command command_;  // empty between commands; it keeps a little memory for the next one
  bool leads_ = false;
  std::uint64_t last_ticket_ = 0;
  std::deque<Waiting> waiting_;
  std::optional<std::uint64_t> wanted_sample_;
  std::string sample_;
};

}  // namespace skald::inbox
