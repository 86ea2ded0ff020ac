// The data of the retain range: the last retained message of each (tenant, topic)
// [MQTT-3.3.1-5..8], and the commands on them.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "mqtt/protocol/publication.h"

namespace skald::retain {

/// Maximum number of publications in one Store command. The decoder rejects a larger command, so
/// proposers must keep to this limit.
inline constexpr std::size_t kMaxPublications = 65'536;

/// Limits of one tenant.
struct Limits {
  std::uint64_t max_messages = 1'000'000;
  std::uint64_t max_bytes = 1U << 30;  // maximum sum of Publication::size_bytes()

  bool operator==(const Limits&) const = default;
  void fields(auto& f) { f(max_messages, max_bytes); }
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
    void fields(auto& f) { f(tenant, max_messages, max_bytes); }
  };
  std::vector<Limit> limits{};
  /// Limits for every tenant. They are part of the command, so that it has the same result when it
  /// is applied again after a restart, or on another replica.
  Limits most{};
  /// A will does not replace or clear a message that a newer client has published since the will
  /// was due (design.md section 5). It still gets its number, and the result `done`.
  struct Will {
    std::uint32_t index = 0;  // in `publications`
    mqtt::TimeMs due_ms = 0;

    bool operator==(const Will&) const = default;
    void fields(auto& f) { f(index, due_ms); }
  };
  std::vector<Will> wills{};  // sorted by index

  void fields(auto& f) {
    f.at_most(kMaxPublications, publications);
    f.at_most(publications.size(), limits);  // one for each tenant
    f(most);
    if (f.since(4)) f.at_most(publications.size(), wills);
  }
};

/// Removes messages that have expired by the command's stamp, at most `limit` of them. The proposer
/// repeats it while the reply says that there are more.
struct Expire {
  std::uint32_t limit = 10'000;

  void fields(auto& f) { f(limit); }
};

inline constexpr std::size_t kMaxCleared = 1000;

/// Removes these messages of a tenant, except those that have been replaced. The reply has one
/// result for each that it has removed.
struct Clear {
  struct Message {
    std::string topic;
    mqtt::TimeMs stamp_ms = 0;
    std::uint64_t sequence = 0;

    static Message of(const mqtt::Publication& one) {
      return {std::string(one.topic()), one.info().stamp_ms, one.info().sequence};
    }
    bool operator==(const Message&) const = default;
    void fields(auto& f) { f(topic, stamp_ms, sequence); }
  };
  std::string tenant;
  std::vector<Message> messages;

  void fields(auto& f) {
    f(tenant);
    f.at_most(kMaxCleared, messages);
  }
};

using Command = std::variant<Store, Expire, Clear>;
auto command_fields(auto& command) {
  return [&command](auto& f) { f.template one_of<Store, Expire, Clear>(command, 1); };
}

enum class StoreResult : std::uint8_t {
  done,         // stored, cleared, or ignored as a duplicate or outdated
  quota,        // refused: over the tenant's limit on messages or bytes; the old message stays
  wrong_range,  // refused: outside this range's boundary
  invalid,      // refused: no valid topic name
};
constexpr StoreResult highest(StoreResult) { return StoreResult::invalid; }

constexpr bool is_refused(StoreResult result) { return result != StoreResult::done; }

struct Reply {
  std::vector<StoreResult> results;  // one for each publication
  bool more = false;                 // for Expire: expired messages remain, so repeat the command
  /// The number assigned to the command's first publication; the others are numbered consecutively.
  /// These numbers order all retained publishes. They derive from command stamps, so they keep
  /// growing after a restore. 0 in the reply to an Expire.
  std::uint64_t first_number = 0;

  bool operator==(const Reply&) const = default;
  void fields(auto& f) {
    f(first_number);
    f.constant(3);
    f(more);
    f.sparse(kMaxPublications, results);
  }
};

}  // namespace skald::retain
