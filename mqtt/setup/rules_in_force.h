// The users, limits, sinks and bridges that a node obeys. They follow from its files, the cluster's
// definitions, and the limits that operators have changed at run time.
//
// A pure value, owned by the node's main thread. Other threads get its immutable Rules.
#pragma once

#include <cstdint>
#include <memory>

#include "mqtt/access/tenant/changes.h"
#include "mqtt/setup/in_force.h"

namespace skald::setup {

struct Rules {
  auth::DirectoryRef users;  ///< those of the files
  /// See in_force(). They lack the limits that operators have changed, which take precedence.
  std::shared_ptr<const config::Options> options;
  FileRef file{};
};
using RulesRef = std::shared_ptr<const Rules>;

class RulesInForce {
 public:
  struct News {
    bool has_options = false;  ///< rules() has changed
    bool has_limits = false;   ///< changes() has changed
  };

  /// Takes the files of a start or a reload.
  void set_files(auth::DirectoryRef users, config::Options options, const records::Table& table,
                 const Author& author);
  /// Follows the records. Requires: set_files() has been called.
  News take(const records::Table& table, const Author& author);

  /// Its members are null before set_files().
  const RulesRef& rules() const { return rules_; }
  const tenant::Changes& changes() const { return changes_; }
  /// The options for the loops: those of rules(), with changes().
  config::Options with_changes() const;
  /// That of the records which take() has read last.
  std::uint64_t revision() const { return revision_; }

 private:
  RulesRef rules_ = std::make_shared<const Rules>();
  tenant::Changes changes_;
  std::uint64_t revision_ = 0;
};

}  // namespace skald::setup
