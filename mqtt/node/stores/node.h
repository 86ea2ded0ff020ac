// The interface through which the services (service.h) update the tables that the node's loops
// read.
//
// The shell (the I/O code around the services) implements it. The updates are direct calls instead
// of being queued in a Ready, because the loops must see a command's result before its reply is
// sent.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string_view>

#include "config/base/release.h"
#include "config/tenant_settings.h"
#include "kv/host/environment.h"
#include "mqtt/access/records/table.h"
#include "mqtt/access/tenant/changes.h"
#include "mqtt/access/tenant/storage_budgets.h"
#include "mqtt/broker/dispatch/receivers.h"
#include "mqtt/state/inbox/in_memory_sessions.h"
#include "mqtt/state/retain/snapshot.h"

namespace skald::auth {
class Directory;
}

namespace skald::stores {

class Node : public host::Environment {
 public:
  /// Reports the data format level of one range. Returns the cluster's level, which is the highest
  /// level reported on this node so far.
  virtual std::uint32_t merge_level(std::uint32_t level) = 0;
  std::uint32_t level() { return merge_level(kOldestLevel); }
  /// Reports the result of this store's host::Store::rewrite(), and returns the least of all
  /// stores.
  virtual std::uint64_t merge_rewritten(std::uint64_t number) = 0;
  virtual tenant::StorageBudgets& budgets() = 0;

  // -- for dist

  virtual dispatch::NodeReceivers& receivers() = 0;
  /// Publishes the most recently ended liveness epoch of each node.
  virtual void publish_ended(const std::map<NodeId, EpochNumber>& ended) = 0;
  /// Publishes the records that operators manage (users, roles, bans and so on). Called after each
  /// change.
  virtual void publish_records(records::TableRef table) = 0;

  // -- for retain

  /// Creates an empty table of retained messages. Loops can read it while the state machine changes
  /// it.
  virtual std::shared_ptr<retain::Messages> make_retained() = 0;
  /// Called after each change of the retained messages.
  virtual void publish_retained(const std::shared_ptr<retain::Messages>& messages) = 0;

  // -- for inbox

  /// Null until the node knows its operators' changes. A change of the limits changes the pointer.
  virtual std::shared_ptr<const tenant::ExpiryLimits> expiry_limits() = 0;
  struct Users {
    std::shared_ptr<const auth::Directory> files;  ///< a reload changes the pointer
    records::TableRef records;
  };
  /// Both are null unless the records are current.
  virtual Users users() = 0;
  virtual inbox::InMemorySessions& in_memory_sessions() = 0;
  // For these functions, see tenant::Usage.
  virtual void stored(std::string_view tenant, config::TenantKey total, std::int64_t more) = 0;
  virtual void led(std::string_view tenant, config::TenantKey total, std::int64_t more) = 0;
  virtual void set_has_all(bool has_all) = 0;

 protected:
  ~Node() = default;
};

}  // namespace skald::stores
