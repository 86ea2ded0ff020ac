// Transient sessions without a will or presence events, on a node that is not part of a cluster.
//
// Such a session does not outlive the process, so it needs no record, command or disk write; this
// table says which connection has it. That is safe because without a cluster this node leads every
// range, so no other node can give the session away (design.md section 5, CONNECT). In a cluster
// every session has a record, and this table stays empty.
//
// **A client id is here or in its inbox range, never in both.** A session that needs a record
// claims its name here before its Attach is submitted. The range then keeps the name until it has
// no session, pending will or pending route removal for it. Takeovers follow the same rules here as
// in the ranges (attach.cc).
//
// All loops of a node share one instance, which outlives them. This base class is single-threaded;
// actors/state/shared_in_memory_sessions.h adds locking.
//
// Bounds: one in-memory session for each connection, one mark for each session with a record.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

class InMemorySessions {
 public:
  InMemorySessions() = default;
  virtual ~InMemorySessions() = default;
  InMemorySessions(const InMemorySessions&) = delete;
  InMemorySessions& operator=(const InMemorySessions&) = delete;

  struct Answer {
    /// The result of the Attach. If absent, the caller must send the Attach to the inbox range, and
    /// call answered() when the range replies.
    std::optional<OperationResult> result{};
    std::optional<Owner> displaced{};  // the connection that must be told to close
  };
  virtual Answer attach(const Attach& attach, std::uint64_t now_us);
  /// Call this when the range has answered an Attach. `recorded`: the range may now have a record
  /// of the name.
  virtual void answered(const Name& name, bool recorded);
  /// Removes the session. Call this when the connection has closed and all its operations have
  /// taken effect. Returns false if the connection has no in-memory session.
  virtual bool detach(const Name& name, std::uint64_t session);

  /// The Owner::session of the connection that has this client id here, if any.
  virtual std::optional<std::uint64_t> find(const Name& name);
  /// The client ids of a tenant's sessions here; only those of `user`, unless that is empty.
  virtual std::vector<std::string> clients_of(std::string_view tenant, std::string_view user);

  /// Call these when a range has created or removed a session's record. `prefix` is the session's
  /// inbox_prefix().
  virtual void recorded(std::string_view prefix);
  virtual void forgotten(std::string_view prefix);

  std::size_t size() const { return in_memory_sessions_.size(); }
  std::size_t marks() const { return marks_.size(); }

 private:
  struct InMemorySession {
    std::uint64_t session = 0;  // the session number of the connection (Owner::session)
    Incarnation incarnation = 0;
    std::string user{};
  };
  /// Marks a client id whose Attaches must go to its inbox range instead of this table. Marks are
  /// keyed by a hash of the name. A collision only sends another client's Attach to the range, too.
  struct Mark {
    std::uint32_t claims = 0;  // Attaches that the range has not answered
    bool recorded = false;
  };

  absl::flat_hash_map<std::string, InMemorySession> in_memory_sessions_;  // by inbox_prefix()
  absl::flat_hash_map<std::uint64_t, Mark> marks_;
  Incarnation last_ = 0;
};

}  // namespace skald::inbox
