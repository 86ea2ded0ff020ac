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
  std::uint64_t max_bytes = 1U << 30;  // Publication::size_bytes

  bool operator==(const Limits&) const = default;
};

/// Publishes with RETAIN set, in order. An empty payload clears its topic [MQTT-3.3.1-6]. The last
/// one of a topic wins; the ones before it in the same command are never stored.
struct Store {
  std::vector<mqtt::PublicationRef> publications;
  /// For tenants with their own limits, below those for all; 0: none.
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
  done,         // stored, or cleared
  quota,        // refused: the tenant's limit of messages or bytes; an old message stays
  wrong_range,  // refused: outside this range's boundary
  invalid,      // refused: no valid topic name
};

constexpr bool is_refused(StoreResult result) { return result != StoreResult::done; }

struct Reply {
  std::vector<StoreResult> results;  // one for each publication
  bool more = false;                 // for Expire: repeat the command
  /// Of the first publication; the others follow. Numbers give all retained publishes one order.
  /// They come from the stamps of commands, so they grow over a restore, too. 0: of an old command.
  std::uint64_t first_number = 0;

  bool operator==(const Reply&) const = default;
};

}  // namespace skald::retain
