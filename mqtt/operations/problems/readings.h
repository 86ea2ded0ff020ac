// The readings of a node, from which its own symptoms follow. A shell takes them once a second,
// without waiting for a thread that may hang. Counters start at 0 with the process.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "config/base/standing.h"
#include "mqtt/access/records/table.h"
#include "mqtt/access/tenant/outlook.h"
#include "mqtt/node/expiry.h"
#include "mqtt/node/state.h"
#include "mqtt/operations/problems/fleets.h"
#include "mqtt/operations/problems/tracker.h"

namespace skald::problem {

/// A digest of each setting that the nodes of a cluster should share, by its key.
using Digests = std::map<std::string, std::string>;

struct Readings {
  struct Disk {
    std::string path{};
    std::uint64_t writing_ms = 0;  ///< the duration so far of the log's present write
    std::uint64_t syncs = 0;
    std::uint64_t sync_ms = 0;  ///< of all those
    std::string damage{};       ///< see host::DiskHealth
    std::string loss{};
    Finding rollback{};
    std::optional<std::uint64_t> set_aside_bytes{};
  };
  /// A sink or a bridge that runs on this node.
  struct Integration {
    std::string name;
    std::string trouble{};        ///< empty: it works
    std::uint64_t dropped = 0;    ///< a bridge's of QoS 0; a sink's messages without a birth
    std::string dropped_topic{};  ///< of a sink's last one
    std::uint64_t dead = 0;       ///< a bridge's dead letters
  };
  /// An API token that expires. Its times are in seconds since 1970.
  struct Token {
    std::string tenant{};
    std::int64_t ends_s = 0;
    std::int64_t seen_s = 0;  ///< when this node first saw it
    bool is_new = false;      ///< it has come while the node served
  };
  using Tokens = std::map<std::string, Token>;  ///< by name
  /// The JWK set of an issuer of tokens.
  struct Keys {
    std::string setting;
    std::uint64_t failing_ms = 0;  ///< auth::JwksCache::failing_ms()
    bool are_known = false;
  };

  Time now{};
  std::uint64_t node_ms = 0;  ///< node time
  node::State state{};
  bool has_lease = true;
  std::string waits_for{};              ///< why it does not serve, or is not ready
  std::string refusal{};                ///< why other nodes refuse its connections
  std::set<std::string> early_nodes{};  ///< their clocks precede the certificates of the cluster
  /// The loops and stores that owe an answer, each with the time since it was asked, in ms.
  std::map<std::string, std::uint64_t> unanswered{};
  Disk disk{};
  std::shared_ptr<const std::vector<tenant::BudgetOutlook>> budgets{};
  ClientCounts clients{};

  records::TableRef records{};
  std::shared_ptr<const Digests> settings{};  ///< the pointer changes when they do
  std::string reload_error{};
  std::vector<std::string> needs_restart{};
  // Both are by the title of a definition.
  std::map<std::string, std::string> conflicts{};   ///< of this node's file
  std::map<std::string, std::string> unrunnable{};  ///< on any node
  std::vector<std::string> role_warnings{};
  std::vector<node::Expiry> expiries{};  ///< sorted by file, and then by time
  std::shared_ptr<const Tokens> tokens{};
  std::vector<Keys> keys{};
  std::string database_trouble{};  ///< auth::DatabaseWatch::trouble()
  std::string backup_error{};
  std::string backup_of_other_data{};  ///< see admin::BackupInfo::other_data
  std::uint64_t backup_due_ms = 0;     ///< wall time; 0 without a schedule
  std::vector<Integration> sinks{};
  std::vector<Integration> bridges{};
};

}  // namespace skald::problem
