// Finds the offline sessions of one inbox range whose expiry exceeds their tenant's limit.
//
// A part of the replica (inbox_replica.h), used while it leads. It searches in small steps when the
// limits change, and again after timing::kExpirySearchUs, for clients that have left meanwhile.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "kv/timing.h"
#include "mqtt/access/tenant/changes.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::stores {

class ExpirySearch {
 public:
  bool is_due(const std::shared_ptr<const tenant::ExpiryLimits>& limits,
              std::uint64_t now_us) const {
    return limits && !limits->empty() && (limits != limits_ || now_us >= next_us_);
  }
  /// Returns the operations to propose. `limits` may be null.
  std::vector<inbox::Operation> step(const inbox::StateMachine& machine,
                                     const std::shared_ptr<const tenant::ExpiryLimits>& limits,
                                     std::uint64_t now_us) {
    if (limits != limits_) *this = {};
    limits_ = limits;
    std::vector<inbox::Operation> found;
    if (!is_due(limits, now_us)) return found;
    std::size_t visits = 0, bytes = 0;
    machine.visit_sessions(std::exchange(after_, {}), [&](const inbox::Session& session) {
      if (!session.online() && session.inbox != nullptr) {
        inbox::Name name = inbox::name_of(session.key());
        const auto limit = limits->find(name.tenant);
        if (limit != limits->end() &&
            (session.expiry_s > limit->second || session.inbox->idle.is_overdue) &&
            !name.client_id.starts_with(inbox::kOwnClientIds)) {
          bytes += session.key().size();
          found.emplace_back(inbox::LimitExpiry{std::move(name), limit->second});
        }
      }
      if (++visits == kVisitsMax || bytes > kBytesMax) after_ = session.key();
      return after_.empty();
    });
    if (after_.empty()) next_us_ = now_us + timing::kExpirySearchUs;
    return found;
  }

 private:
  static constexpr std::size_t kVisitsMax = 500;
  static constexpr std::size_t kBytesMax = 256 << 10;

  std::shared_ptr<const tenant::ExpiryLimits> limits_;
  std::string after_;  // the key of the last session visited; empty between searches
  std::uint64_t next_us_ = 0;
};

}  // namespace skald::stores
