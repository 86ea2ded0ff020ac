#include "mqtt/broker/queues/declarations.h"

#include <algorithm>

#include "mqtt/broker/loop/timing_wheel.h"

namespace skald::broker {

void Declarations::set(std::vector<Table> tables) {
  tables_ = std::move(tables);
  is_due_ = true;
}

bool Declarations::holds_clients() const {
  if (!is_starting_) return missing_ > 0 && held_ms_ < kHoldClientsMs;
  return !loop_.node.shared.stores_definitions() &&
         std::ranges::any_of(tables_, [](const Table& one) { return !one.exists(); });
}

void Declarations::tick() {
  if (missing_ > 0 && (held_ms_ += TimingWheel::kTickMs) == kHoldClientsMs) {
    loop_.ready.notices.push_back(
        {Notice::Level::error,
         "[[" + noun_ + "]]: ranges do not answer, so new " + noun_ +
             "s are not declared yet; clients are served, and their messages miss these " + noun_ +
             "s"});
  }
  // Wait for the serve lease. Without it, this node's routes may be stale, so what exists could
  // seem to be missing.
  if (!is_due_ || of_file_ > 0 || !loop_.node.shared.leases().may_act()) return;
  if (loop_.node.shared.stores_definitions()) tables_.clear();  // see FileEdits
  for (const Table& table : tables_) declare(table);
  is_due_ = is_starting_ = false;
}

void Declarations::declare(const Table& table) {
  const bool is_new = !table.exists();
  const bool is_awaited = is_new && is_starting_;
  if (loop_.index != 0 && !is_awaited) return;
  ++of_file_;
  if (is_awaited) ++missing_;
  table.declare([this, is_new, is_awaited, place = table.place](const Result<std::string>& result) {
    --of_file_;
    if (is_awaited) --missing_;
    if (loop_.index != 0 || (result && !is_new)) return;
    loop_.ready.notices.push_back({result ? Notice::Level::info : Notice::Level::error,
                                   place + ": " + (result ? *result : result.error().message)});
  });
}

bool Declarations::admit(Told& told) {
  if (!loop_.node.shared.leases().may_act()) {
    told(Error{"this node does not reach its cluster; `status` tells why"});
    return false;
  }
  if (commands_ == kCommandsMax) {
    told(Error{"too many commands wait for their " + noun_ +
               "s; `status` names ranges without a leader"});
    return false;
  }
  ++commands_;
  told = [this, requester = std::move(told)](Result<std::string> result) {
    --commands_;
    requester(std::move(result));
  };
  return true;
}

}  // namespace skald::broker
