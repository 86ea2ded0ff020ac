// Judges the parked messages of a queue (backlog.h) by what its members have passed (passed.h). A
// message that every member has passed, absent ones too unless they are barred, is *unreadable*. A
// group drops it. A declared queue makes it a dead letter if it can, and otherwise keeps it.
//
// A part of a Queue. It has no state of its own.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "mqtt/state/queue/assignment.h"

namespace skald::queue {

class Passes {
 public:
  /// All arguments must outlive this object.
  Passes(const Header& header, Backlog& backlog, Consumers& consumers,
         const std::map<std::string, Membership>& members)
      : header_(header), backlog_(backlog), consumers_(consumers), members_(members) {}

  /// Calls Passed::compact() for the consumers that need it.
  void compact();
  bool has_unreadable() const { return next_unreadable(of_each_member(), 0) != kNoOffset; }
  void drop_unreadable(std::size_t most);
  /// Estimates the size of the messages that only an absent member can take: all parked ones, if
  /// each connected member has passed the oldest.
  std::uint64_t bytes_for_absent() const;

 private:
  /// Empty if no message can leave as unreadable.
  std::vector<const Passed*> of_each_member() const;
  /// The first parked message from `from` on that each member has passed, or kNoOffset.
  Offset next_unreadable(const std::vector<const Passed*>& by_each, Offset from) const;

  const Header& header_;
  Backlog& backlog_;
  Consumers& consumers_;
  const std::map<std::string, Membership>& members_;
};

}  // namespace skald::queue
