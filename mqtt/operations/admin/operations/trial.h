// Tries the changes of a plan on the cluster's recent traffic (docs/internals/set-up.md#the-trial).
//
// Add each change to one TryOnTraffic, and ask it unless it is empty. add_findings() turns its
// answer into the losses and notes of the plan.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/definition.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/records/command.h"
#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/plan.h"

namespace skald::admin {

/// One effect of one change.
struct Finding {
  static constexpr std::size_t kClientsMax = 1000;
  static constexpr std::size_t kTopicsShown = 3;

  // The kinds for a role or user, each with what `count` counts:
  static constexpr const char* kClosed = "closed";                ///< connections
  static constexpr const char* kShutOut = "shut_out";             ///< connections
  static constexpr const char* kRefused = "refused";              ///< nothing
  static constexpr const char* kPublishes = "publishes";          ///< nothing
  static constexpr const char* kWills = "wills";                  ///< connections
  static constexpr const char* kSubscriptions = "subscriptions";  ///< sessions
  static constexpr const char* kQueued = "queued";                ///< messages
  // Those for a filter, which count sampled messages:
  static constexpr const char* kOld = "old";
  static constexpr const char* kNew = "new";
  static constexpr const char* kOnlyOld = "only_old";

  std::string subject;  ///< the changed object, such as "role device" or "queue acme/jobs"
  std::string kind;
  std::uint64_t count = 0;
  /// Hashes of the clients' names, because one client can be in the samples of many loops.
  std::vector<std::uint64_t> clients{};
  std::vector<std::string> topics{};  ///< the first by name; one more than is shown
  SKALD_RECORD(subject, kind, count, clients, topics)

  /// Removes repeated clients and topics, and those beyond the limits.
  void trim();
};

struct Trial {
  Scope scope;
  std::vector<Finding> findings;
  bool more = false;  ///< a loop or store has run out of time
  SKALD_RECORD(scope, findings, more)
};

/// Internal: finds what changes of rights and of filters would take away. It changes nothing.
struct TryOnTraffic {
  using Answer = Trial;
  static constexpr OperationInfo kInfo{
      .name = "try_on_traffic",
      .handler = {Handler::parts, Handler::loops | Handler::inbox, Handler::all}};
  static constexpr char kBetweenFilters = '\0';

  // The new records of roles and users; an empty value deletes one.
  std::vector<std::string> keys{};
  std::vector<std::string> values{};
  // The definitions whose filters change.
  std::vector<std::string> subjects{};
  std::vector<std::string> tenants{};
  std::vector<std::string> old_filters{};
  std::vector<std::string> new_filters{};
  /// The listeners whose clients would be closed. No parameter, so only the asked node gets them.
  std::vector<config::Listener> listeners{};

  /// Ignores a change that touches no role and no filter, and a new definition. Requires: both
  /// definitions are valid.
  void add(const config::DefinitionId& id, const std::optional<config::Definition>& before,
           const std::optional<config::Definition>& after);
  /// Ignores all but the changes of roles, and of the roles and client ids of users, that `present`
  /// has; and the first role or user, which affect the clients that have none.
  void add(const records::Changes& changes, const auth::Directory& present);
  bool empty() const { return keys.empty() && subjects.empty() && listeners.empty(); }

  Parameters parameters();
  Status check() const;
  void merge(Trial& whole, Trial& part) const;
};

/// The name of a role or user in the findings: "role device", "user acme/bob". Requires: it is the
/// key of such a record.
std::string subject_of(std::string_view record_key);

/// Gives each effect of `plan` the loss that the trial has found, which then needs a yes. Notes
/// tell what each changed filter matches, and where the changes were not tried.
void add_findings(const TryOnTraffic& tried, const Trial& trial, const ClusterStatus& status,
                  Differences& plan);
/// Begins a note that names clients which a change affects without asking.
inline constexpr const char* kMayAffect = "that may affect ";
/// The notes of these two kinds, to be appended to the answer of a command; usually empty.
std::string gaps_in(const Differences& plan);
/// Takes the names of nodes out of those notes, because a tenant's token may not see them.
void hide_nodes(Differences& plan);

}  // namespace skald::admin
