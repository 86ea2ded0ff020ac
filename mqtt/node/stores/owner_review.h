// Finds out what the earlier owners of names still have (docs/internals/owners.md). It reports the
// names for which an operator must decide, ends the sessions of deleted owners whose names are in
// use again, and erases the records that are no longer needed.
//
// The leader of the first inbox range drives it. It takes a batch of records, and asks the leader
// of each range about them, one slice of sessions at a time. It keeps nothing that a new leader
// would need.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "config/problems/symptoms.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/records/command.h"
#include "mqtt/node/stores/service.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::stores {

/// One step of a search For::owners at the leader of a range. The answer's `clients` are the names
/// that own anything, `unsearched` those for which something is held, and `hits` counts `ends`.
inbox::SearchAnswer find_owners(const inbox::StateMachine& machine, const range::Boundary& boundary,
                                const auth::Directory& users, const inbox::SearchQuestion& question,
                                std::vector<inbox::Operation>& ends);

class OwnerReview : public std::enable_shared_from_this<OwnerReview> {
 public:
  /// True if it needs ticks. Otherwise, call step() once a second.
  bool is_busy() const { return is_under_way_; }
  /// Appends the changes of records that it has found.
  void step(Service& service, records::Changes& changes);
  void report(const auth::Directory& users, problem::Symptoms& symptoms) const;

 private:
  struct Batch {
    std::map<std::string, std::string> records{};  // their values by name
    std::set<std::string> owning{};
    std::set<std::string> held{};
    bool ends_sessions = false;
    std::optional<std::string> from = "";  // the key of the next search; absent after the last
  };

  void take_batch(const auth::Directory& users);
  void search(Service& service);
  void settle(const auth::Directory& users, records::Changes& changes);

  bool is_under_way_ = false;
  bool is_asking_ = false;
  std::string news_;  // auth::owners_news() at the beginning of the round
  std::uint64_t ended_us_ = 0;
  std::uint64_t pause_us_ = 0;  // until the next round, unless there is news
  std::string from_;            // the name at which the next batch begins
  Batch batch_;
  std::set<std::string> contested_;  // as far as this round has come
  std::set<std::string> contested_before_;
};

}  // namespace skald::stores
