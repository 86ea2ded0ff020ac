// Clean sessions without a will, on a node that is not part of a cluster.
//
// Nothing of such a session outlives its process, so nothing of it needs a record, a command or the
// disk: this table says which connection has it. It is the memory of the ranges' leader (design.md
// section 5, CONNECT). Without a cluster every range is led here and has one replica, as long as
// the process runs. In a cluster every session has a record, and this table stays empty.
//
// **A client id is here or in its inbox range, never in both.** A session that needs a record
// claims its name here before its Attach is submitted, and a name with a record is left to the
// range until nothing of it is there any more: no session, and no will or routes that are being
// carried out. The earlier connection of a name is told to close by the same rules as those of the
// ranges (attach.cc), whichever of the two has it.
//
// One for all loops of a node. This one is for loops in one thread; a shell with more threads has
// one that locks (actors/shared_in_memory_sessions.h). Outlives the loops.
//
// Bounds: one in-memory session for each connection, one mark for each session with a record.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "mqtt/inbox/types.h"

namespace skald::inbox {

class InMemorySessions {
 public:
  InMemorySessions() = default;
  virtual ~InMemorySessions() = default;
  InMemorySessions(const InMemorySessions&) = delete;
  InMemorySessions& operator=(const InMemorySessions&) = delete;

  struct Answer {
    /// As the range would answer. Absent: the range has to; the name is claimed until answered().
    std::optional<OperationResult> result{};
    std::optional<Owner> displaced{};  // this connection is to be told to close
  };
  virtual Answer attach(const Attach& attach, std::uint64_t now_us);
  /// The range has answered an Attach that was left to it. `recorded`: it may have the name now.
  virtual void answered(const Name& name, bool recorded);
  /// The connection is over, and all that it did has taken effect. False: it is no in-memory
  /// session.
  virtual bool detach(const Name& name, std::uint64_t session);

  /// A range has a record for the name with this inbox_prefix(), or no longer.
  virtual void recorded(std::string_view prefix);
  virtual void forgotten(std::string_view prefix);

  std::size_t size() const { return in_memory_sessions_.size(); }
  std::size_t marks() const { return marks_.size(); }

 private:
  struct InMemorySession {
    std::uint64_t session = 0;  // Owner::session
    Incarnation incarnation = 0;
    std::string user{};
  };
  /// Of a name that is left to its range. By a hash: two names that share one are both left to it.
  struct Mark {
    std::uint32_t claims = 0;  // Attaches that it has not answered
    bool recorded = false;
  };

  absl::flat_hash_map<std::string, InMemorySession> in_memory_sessions_;  // by inbox_prefix()
  absl::flat_hash_map<std::uint64_t, Mark> marks_;
  Incarnation last_ = 0;
};

}  // namespace skald::inbox
