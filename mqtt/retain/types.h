// The data of the retain range: the last retained message of each (tenant, topic)
// [MQTT-3.3.1-5..8], and the commands on them.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "mqtt/publication.h"

namespace skald::retain {

/// Limits of one tenant.
struct Limits {
  std::uint64_t max_messages = 1'000'000;
  std::uint64_t max_bytes = 1U << 30;  // maximum sum of Publication::size_bytes()

  bool operator==(const Limits&) const = default;
};

/// A batch of publishes with RETAIN set, in order. An empty payload clears its topic
/// [MQTT-3.3.1-6]. If a topic occurs more than once, only its final state is written.
struct Store {
  std::vector<mqtt::PublicationRef> publications;
  /// The limits of one tenant. They can only tighten the general limits in `most`; 0 means not set.
  struct Limit {
    std::string tenant;
    std::uint64_t max_messages = 0;
    std::uint64_t max_bytes = 0;

    bool operator==(const Limit&) const = default;
  };
  std::vector<Limit> limits{};
  /// Limits for every tenant. They are part of the command, so that it has the same result when it
  /// is applied again after a restart, or on another replica.
  Limits most{};
};

/// Removes messages that have expired by the command's stamp, at most `limit` of them. The proposer
/// repeats it while the reply says that there are more.
struct Expire {
  std::uint32_t limit = 10'000;
};

using Command = std::variant<Store, Expire>;

enum class StoreResult : std::uint8_t {
  done,         // stored, cleared, or ignored as a duplicate or outdated
  quota,        // refused: over the tenant's limit on messages or bytes; the old message stays
  wrong_range,  // refused: outside this range's boundary
  invalid,      // refused: no valid topic name
};

constexpr bool is_refused(StoreResult result) { return result != StoreResult::done; }

struct Reply {
  std::vector<StoreResult> results;  // one for each publication
  bool more = false;                 // for Expire: expired messages remain, so repeat the command
  /// The number assigned to the command's first publication; the others are numbered consecutively.
  /// These numbers order all retained publishes. They derive from command stamps, so they keep
  /// growing after a restore. 0 in the reply to an Expire, and in replies of an older format.
  std::uint64_t first_number = 0;

  bool operator==(const Reply&) const = default;
};

}  // namespace skald::retain
