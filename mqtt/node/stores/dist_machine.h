// The state machine of the dist range: routes (mqtt/state/dist/) and operators' records
// (mqtt/access/records/).
//
// The first bytes of a command or key tell whether it concerns routes or records. The dist range is
// never split.
#pragma once

#include "mqtt/access/records/state.h"
#include "mqtt/state/dist/codec.h"

namespace skald::stores {

class DistMachine final : public range::Machine {
 public:
  /// See dist::StateMachine.
  DistMachine(std::uint64_t hash_seed, NodeId home) : routes_(hash_seed, 0, home) {}

  dist::RouteTable& routes() { return routes_.machine().table(); }
  records::State& records() { return records_; }

  Result<range::MachineResult> apply(const range::ApplyContext& context,
                                     std::string_view command) override {
    if (!command.starts_with(records::kCommandMark)) return routes_.apply(context, command);
    const Result<records::Command> decoded = records::decode_command(command);
    SKALD_RETURN_IF_ERROR(decoded);
    range::MachineResult result;
    records_.set_level(context.level);
    result.reply.push_back(static_cast<char>(records_.apply(*decoded, result.writes)));
    return result;
  }
  void boundary_changed(const range::Boundary& boundary) override {
    routes_.boundary_changed(boundary);
  }
  range::Effects leader_started(std::uint64_t term, std::uint64_t stamp_us) override {
    return routes_.leader_started(term, stamp_us);
  }
  void leader_stopped() override { routes_.leader_stopped(); }
  std::optional<std::string> split_key(std::string_view) const override { return std::nullopt; }
  void rebuild_start() override {
    records_ = {};
    routes_.rebuild_start();
  }
  Status rebuild_chunk(std::span<const range::Record> chunk) override {
    for (; !chunk.empty() && chunk[0].key.starts_with(records::kStoredPrefix);
         chunk = chunk.subspan(1)) {
      SKALD_RETURN_IF_ERROR(records_.load(chunk[0]));
    }
    return routes_.rebuild_chunk(chunk);
  }
  void rebuild_finish() override { routes_.rebuild_finish(); }

 private:
  dist::Machine routes_;
  records::State records_;
};

}  // namespace skald::stores
