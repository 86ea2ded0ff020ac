// The operations of an inbox range (types.h) by which operators delete in bulk and erase.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "mqtt/state/inbox/name.h"
#include "mqtt/state/queue/blank.h"

namespace skald::inbox {

/// Equals auth::kOwnClientIds. Cleaning up spares these sessions, unless their tenant is deleted.
inline constexpr std::string_view kOwnClientIds = "$bridge/";

/// The sessions that a bulk deletion ends. All conditions must hold.
struct Selection {
  enum class Cause : std::uint8_t {
    ended,           // wills are published; connected transient sessions stay
    tenant_purged,   // likewise, but wills are dropped
    tenant_deleted,  // wills are dropped, queues undeclared, and connected sessions only counted
  };
  friend constexpr Cause highest(Cause) { return Cause::tenant_deleted; }

  Cause cause = Cause::ended;
  std::string tenant{};
  std::string prefix{};                      // of the client id
  std::string user{};                        // empty: any
  std::optional<std::uint32_t> offline_s{};  // the least time offline

  bool operator==(const Selection&) const = default;
  void fields(auto& f) { f(cause, tenant, prefix, user, offline_s); }
};

/// One bounded step of a bulk deletion. Its result has an encoded Cleaned as its answer.
struct Clean {
  /// The last session or queue that a step has visited; empty at the start of a range.
  struct Cursor {
    std::uint64_t hash = 0;  // with `of_queues`: 0 for queues, 1 for streams, 2 for receipts
    std::string key{};

    void fields(auto& f) { f(hash, key); }
  };

  Selection selection;
  bool of_queues = false;  // it purges queues, streams and receipts instead of ending sessions
  // Sessions and queues that began at this stamp or later are only counted. So 0 is a dry run.
  std::uint64_t born_before_us = 0;
  Cursor after{};

  void fields(auto& f) { f(selection, of_queues, born_before_us, after); }
};

struct Cleaned {
  std::uint64_t stamp_us = 0;  // of the command
  Clean::Cursor after{};
  std::uint64_t found = 0;     // sessions, or queues and streams
  std::uint64_t messages = 0;  // in those
  bool at_end = false;
  bool is_busy = false;       // the outbox is long, so the next step should wait
  bool is_unsettled = false;  // with at_end: intents or presence events of the tenant are pending

  void fields(auto& f) { f(stamp_us, after, found, messages, at_end, is_busy, is_unsettled); }
};

/// Erases one thing that the leader's search has found, unless a newer one has taken its place.
struct Erase {
  struct OfSession {  // its will is dropped
    std::uint64_t birth;
    void fields(auto& f) { f(birth); }
  };
  struct OfWill {
    std::uint64_t incarnation;
    void fields(auto& f) { f(incarnation); }
  };
  struct OfMessage {  // in the queue of a session
    std::uint64_t birth;
    std::uint64_t seq;
    bool is_qos2;
    void fields(auto& f) { f(birth, seq, is_qos2); }
  };
  struct OfReceipt {
    std::uint64_t number;
    void fields(auto& f) { f(number); }
  };

  Name name;
  std::variant<queue::Blank, OfSession, OfWill, OfMessage, OfReceipt> what;

  void fields(auto& f) { f(name, what); }
};

/// The data that an erasure removes within a tenant: all that meets any of the conditions.
struct ErasureTarget {
  std::vector<std::string> clients{};  // their ids
  std::string user{};
  std::vector<std::string> filters{};
  /// A tenant's token has ordered it, so it spares the queues of sinks and own clients.
  bool is_by_tenant = false;

  bool operator==(const ErasureTarget&) const = default;
  void fields(auto& f) {
    f(clients, user, filters);
    if (f.since(4)) f(is_by_tenant);
  }
};

/// Asks the leader of the range with the key `from` for one step of
/// mqtt/node/stores/erasure_search.h.
struct SearchQuestion {
  enum class For : std::uint8_t {
    sessions,  // of the target's clients and user
    messages,
    blocks,  // any of the tenant's queues and streams; they are only counted
    owners,  // of any tenant, whose names are the target's clients (owner_review.h); level 5
  };
  friend constexpr For highest(For) { return For::owners; }

  std::uint64_t id = 0;
  std::string tenant{};
  ErasureTarget target{};
  For what = For::messages;
  bool dry_run = true;
  std::string from{};
  /// If set, `tenant` is that of the journal, and this tenant's problems are searched there.
  std::string problems_of{};

  void fields(auto& f) {
    f(id, tenant, target, what, dry_run, from);
    if (f.since(4)) f(problems_of);
  }
};

struct SearchAnswer {
  std::uint64_t id = 0;
  bool is_done = false;               // otherwise the step must be repeated
  std::optional<std::string> next{};  // absent at the end of the last range
  std::uint64_t hits = 0;  // all that it has found, also if that is delivered or cannot go yet
  std::uint64_t sessions = 0;
  std::uint64_t messages = 0;  // in sessions and queues, and wills
  std::uint64_t stream_messages = 0;
  std::uint64_t receipts = 0;
  std::vector<std::string> clients{};     // the ids of the sessions
  std::vector<std::string> unsearched{};  // in words: data that names no author

  void fields(auto& f) {
    f(id, is_done, next, hits, sessions, messages, stream_messages, receipts, clients, unsearched);
  }
};

}  // namespace skald::inbox
