// The state machine of simulated ranges. It is a key-value map in which each value identifies the
// last write to its key.
//
// A command is the text "client op key". It sets the key's value to "client op", and replies with
// the previous value. Each applied command is recorded for the checkers.
#pragma once

#include <map>
#include <string>

#include "kv/range/machine.h"
#include "tests/sim/engine/trace.h"

namespace skald::sim {

struct KvApply {
  std::uint64_t index = 0;
  std::uint64_t client = 0;
  std::uint64_t op = 0;
  std::string key;
};

class KvMachine final : public range::Machine {
 public:
  Result<range::MachineResult> apply(const range::ApplyContext& context,
                                     std::string_view command) override;
  void boundary_changed(const range::Boundary& boundary) override;
  range::Effects leader_started(std::uint64_t, std::uint64_t) override { return {}; }
  void leader_stopped() override {}
  std::optional<std::string> split_key(std::string_view hint) const override;
  void rebuild_start() override;
  Status rebuild_chunk(std::span<const range::Record> records) override;
  void rebuild_finish() override {}

  /// A hash of all keys and values. Replicas at the same index must agree on it.
  std::uint64_t hash() const;
  const std::map<std::string, std::string>& values() const { return values_; }
  std::vector<KvApply> take_applied() { return std::exchange(applied_, {}); }

 private:
  std::map<std::string, std::string> values_;
  range::Boundary boundary_;
  std::vector<KvApply> applied_;
};

}  // namespace skald::sim
