// The interface through which a range calls its replicated state machine. Commands and replies are
// passed as bytes.
//
// `Machine` is the type-erased form of the contract in state_machine.h; MachineOf<M, Codec> adapts
// any typed machine to it. Owned by one range, used by one thread at a time.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "kv/range/state_machine.h"

namespace skald::range {

using Effects = std::vector<std::pair<EffectScope, std::string>>;
struct MachineResult {
  std::vector<Write> writes;
  std::string reply;
  Effects effects;
  /// If present, this is stored in place of `reply`, and a retry of the command gets it.
  std::optional<std::string> stored_reply{};
};

class Machine {
 public:
  virtual ~Machine() = default;

  /// Applies one committed command. Returns an Error if the command cannot be understood. The
  /// replica then halts; only an operator can make it skip the command.
  virtual Result<MachineResult> apply(const ApplyContext& context, std::string_view command) = 0;
  virtual void boundary_changed(const Boundary& boundary) = 0;
  virtual Effects leader_started(std::uint64_t term, std::uint64_t stamp_us) = 0;
  virtual void leader_stopped() = 0;
  virtual std::optional<std::string> split_key(std::string_view hint) const = 0;
  virtual void rebuild_start() = 0;
  virtual Status rebuild_chunk(std::span<const Record> records) = 0;
  virtual void rebuild_finish() = 0;
};

/// A typed machine. Codec has static functions:
///   Result<M::Command> decode_command(std::string_view)
///   std::string encode_reply(const M::Reply&, std::uint32_t level)
///   std::string encode_effect(const M::Effect&), unless that is NoEffect
template <StateMachine M, class Codec>
class MachineOf final : public Machine {
 public:
  template <class... Args>
  explicit MachineOf(Args&&... args) : machine_(std::forward<Args>(args)...) {}

  M& machine() { return machine_; }

  Result<MachineResult> apply(const ApplyContext& context, std::string_view command) override {
    const Result<typename M::Command> decoded = Codec::decode_command(command);
    if (!decoded.ok()) return decoded.error();
    auto applied = machine_.apply(context, *decoded);
    return MachineResult{std::move(applied.writes),
                         Codec::encode_reply(applied.reply, context.level), bytes(applied.effects)};
  }
  void boundary_changed(const Boundary& boundary) override { machine_.boundary_changed(boundary); }
  Effects leader_started(std::uint64_t term, std::uint64_t stamp_us) override {
    return bytes(machine_.leader_started(term, stamp_us));
  }
  void leader_stopped() override { machine_.leader_stopped(); }
  std::optional<std::string> split_key(std::string_view hint) const override {
    return machine_.split_key(hint);
  }
  void rebuild_start() override { machine_.rebuild_start(); }
  Status rebuild_chunk(std::span<const Record> records) override {
    return machine_.rebuild_chunk(records);
  }
  void rebuild_finish() override { machine_.rebuild_finish(); }

 private:
  static Effects bytes(
      [[maybe_unused]] const std::vector<std::pair<EffectScope, typename M::Effect>>& effects) {
    Effects out;
    if constexpr (!std::is_same_v<typename M::Effect, NoEffect>) {
      for (const auto& [scope, effect] : effects) {
        out.emplace_back(scope, Codec::encode_effect(effect));
      }
    }
    return out;
  }

  M machine_;
};

}  // namespace skald::range
