// The data directory of a node, from the look before its start to its rebuild
// (docs/internals/damage.md).
//
// Owned by the node, and used on its main thread.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "actors/state/node_state.h"
#include "actors/store/scrubber.h"
#include "kv/store/overlay_file_system.h"
#include "mqtt/node/stores/inspection.h"

namespace skald::actors {

class NodeDirectory {
 public:
  /// The arguments must outlive this object.
  NodeDirectory(NodeState& node, store::FileSystem& files) : node_(node), files_(files) {}

  /// Opens and locks the directory, or creates it. If this fails for damage, or for its level,
  /// nothing has changed. Errors are worded for the operator.
  Status open();
  /// Null if the node keeps all data in memory. If inspection().lacks_log, changes stay in memory.
  store::DataDirectory* get() const { return directory_.get(); }
  store::DataDirectory* operator->() const { return directory_.get(); }
  const stores::Inspection& inspection() const { return inspection_; }

  /// Logs new damage or a rollback, measures the data that is set aside, and starts a scrub that is
  /// due. Call it five times a second.
  void look();
  /// Adds the operator's choices to an error that is damage.
  Error with_choices(Error error) const;

  /// The directory that a stopped node may empty, and its identity afterwards.
  struct Permit {
    std::string path;
    NodeId successor;
    ClusterId cluster;
    std::uint64_t now_ms = 0;
    bool sets_aside = false;
    std::string cause;  ///< for the journal
  };
  Permit permit(NodeId successor, ClusterId cluster) const;
  static Status rebuild(const Permit& permit);

 private:
  const std::string& path() const { return node_.options.node.data_dir; }
  bool heals() const { return node_.options.cluster.port != 0 && !directory_->members().empty(); }
  Status inspect();
  void look_at_rollback(const host::DiskHealth& health);

  NodeState& node_;
  store::FileSystem& files_;
  stores::Inspection inspection_;
  std::optional<store::OverlayFileSystem> overlay_;
  std::unique_ptr<store::DataDirectory> directory_;
  Scrubber scrubber_{node_.disk};
  bool has_logged_ = false;
  Standing logged_ = Standing::current;
};

}  // namespace skald::actors
