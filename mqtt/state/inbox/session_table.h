// All sessions of an inbox range, indexed by name, by the liveness epoch of their connection, and
// by deadline.
//
// The state machine owns the table, and the table owns the sessions. Every index is sorted by value
// (hash, key, epoch, time), never by address, so that all replicas iterate in the same order.
#pragma once

#include <absl/container/btree_set.h>
#include <absl/functional/function_ref.h>

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/state/inbox/session.h"

namespace skald::inbox {

struct SessionOrder {
  using is_transparent = void;
  struct Probe {
    std::uint64_t hash = 0;
    std::string_view key;
  };
  bool operator()(const SessionEntry& a, const SessionEntry& b) const {
    return a.hash != b.hash ? a.hash < b.hash : a.session->key() < b.session->key();
  }
  bool operator()(const SessionEntry& a, const Probe& b) const {
    return a.hash != b.hash ? a.hash < b.hash : a.session->key() < b.key;
  }
  bool operator()(const Probe& a, const SessionEntry& b) const {
    return a.hash != b.hash ? a.hash < b.hash : a.key < b.session->key();
  }
};

using SessionSet = absl::btree_set<SessionEntry, SessionOrder>;

struct EpochSessions {
  LivenessEpoch epoch;
  SessionSet sessions;
};

class SessionTable {
 public:
  SessionTable() = default;
  SessionTable(const SessionTable&) = delete;
  SessionTable& operator=(const SessionTable&) = delete;
  ~SessionTable() { clear(); }

  /// Returns null if there is no such session. `key` is the session's inbox_prefix().
  Session* find(std::uint64_t hash, std::string_view key) const;
  /// Requires: no session has this key.
  Session& add(std::uint64_t hash, std::string_view key, std::string_view user);
  void remove(Session& session);
  void clear();
  /// Removes from all indexes each session for whose hash `leaves` returns true. The sessions
  /// themselves are not accessed; free_aside() destroys them later.
  void set_aside(absl::FunctionRef<bool(std::uint64_t)> leaves);
  /// Destroys up to `count` sessions that were set aside, calling `look` on each first.
  void free_aside(std::size_t count, absl::FunctionRef<void(const Session&)> look);
  bool has_aside() const { return !aside_.empty(); }

  /// Records which connection has the session. Passing nullopt takes the session offline.
  void set_owner(Session& session, const std::optional<Owner>& owner);
  std::optional<Owner> owner_of(const Session& session) const;

  /// Sets Session::will_due_us and Inbox::end_due_us; 0: none. A session without an end ceases to
  /// be overdue (Idleness).
  void set_deadlines(Session& session, std::uint64_t will_due_us, std::uint64_t end_due_us);
  /// True if the session's will or expiry is due by `now_us`.
  static bool is_due(const Session& session, std::uint64_t now_us) {
    const std::uint64_t due = due_us(session);
    return due != 0 && due <= now_us;
  }
  /// The earliest deadline of any session; absent if there is none.
  std::optional<std::uint64_t> next_due_us() const;
  /// The session with the earliest deadline, if that is due by `now_us`; otherwise null.
  Session* first_due(std::uint64_t now_us) const;

  /// Plans the removal of expired messages; 0: none. Requires: the session has Traffic::expiring.
  void set_sweep(Session& session, std::uint64_t sweep_us);
  // Like next_due_us() and first_due(), for these plans.
  std::optional<std::uint64_t> next_sweep_us() const;
  Session* first_to_sweep(std::uint64_t now_us) const;

  /// Calls visit(const Session&) for each overdue session, the longest absent first.
  void visit_overdue(auto visit) const {
    for (const Deadline& one : overdue_) visit(std::as_const(*one.entry.session));
  }
  bool has_overdue() const { return !overdue_.empty(); }

  const SessionSet& sessions() const { return sessions_; }
  /// Epochs that have sessions online.
  const std::map<LivenessEpoch, EpochSessions>& epochs() const { return epochs_; }
  /// Returns the first of this epoch's sessions that has a hash byte of at least `byte`, or null.
  Session* first_of(LivenessEpoch epoch, std::uint8_t byte) const;

 private:
  struct Deadline {
    std::uint64_t due_us = 0;
    SessionEntry entry;
  };
  struct DeadlineOrder {
    bool operator()(const Deadline& a, const Deadline& b) const {
      return a.due_us != b.due_us ? a.due_us < b.due_us : SessionOrder()(a.entry, b.entry);
    }
  };
  static std::uint64_t due_us(const Session& session);
  static void destroy(Session* session);

  SessionSet sessions_;
  std::map<LivenessEpoch, EpochSessions> epochs_;  // sessions point into it
  absl::btree_set<Deadline, DeadlineOrder> deadlines_;
  absl::btree_set<Deadline, DeadlineOrder> sweeps_;
  absl::btree_set<Deadline, DeadlineOrder> overdue_;  // by Session::left_ms
  std::vector<Session*> aside_;
};

}  // namespace skald::inbox
