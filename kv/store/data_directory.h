// The data directory of a node: its format, its identity, its lock and its databases.
//
//   LOCK              held while a process uses the directory
//   FORMAT            the directory's version, and which databases were made in it
//   NODE              who the node is
//   CLUSTER           which cluster it belongs to; absent: to none but itself
//   MEMBERS           names and addresses of the other nodes of that cluster; absent: none
//   REMOVED           nodes that an operator has taken out of that cluster; absent: none
//   COUNTERS          how far this directory and those of the other nodes have come
//   CLOCK             how far the wall clock was ahead of node time (stored_clock.h); absent: not
//   REBUILT           when the node last emptied the directory because of damage; absent: never
//   BALLAST           holds free space for a full disk (actors/store/ballasted_disk.h)
//   log/              the Raft log of all ranges (disk_log_store.h), with log.synced beside it
//   stores/<name>/    the data of one store (data_store.h)
//   outdated/         the former contents of an outdated directory, until an operator deletes them
//
// Opening fails if a later release wrote the directory, if a file is missing, or if data is
// damaged. The error names the file.
//
// Owned by the node; must outlive the stores it opens.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "config/base/cluster_id.h"
#include "config/base/ids.h"
#include "config/base/result.h"
#include "kv/store/data_store.h"
#include "kv/store/disk_engine.h"
#include "kv/store/disk_log_store.h"
#include "kv/store/file_system.h"
#include "kv/store/inventory.h"
#include "kv/store/stored_clock.h"

namespace skald::store {

inline constexpr char kSetAside[] = "/outdated";

class DataDirectory {
 public:
  /// Opens and locks the directory. On the first start, creates it (but not its parents) and stores
  /// `fresh` as the node's id.
  static Result<std::unique_ptr<DataDirectory>> open(FileSystem& files, std::string path,
                                                     NodeId fresh);
  /// Like open(), but goes on behind damage, which soundness() then tells. What a damaged file held
  /// is 0 or empty.
  static Result<std::unique_ptr<DataDirectory>> open_damaged(FileSystem& files, std::string path,
                                                             NodeId fresh);
  ~DataDirectory();
  DataDirectory(const DataDirectory&) = delete;
  DataDirectory& operator=(const DataDirectory&) = delete;

  const std::string& path() const { return path_; }
  const Status& soundness() const { return soundness_; }
  /// False if the node has certainly never met another one.
  bool may_have_peers() const { return may_have_peers_; }
  NodeId node() const { return node_; }
  /// The cluster that the directory belongs to, or 0 if there is none.
  ClusterId cluster() const { return cluster_; }
  /// True if databases have been created in the directory.
  bool in_use() const { return !databases_.empty(); }

  /// Call this before creating the first ranges of a new cluster. If the process ends before
  /// join(), the next open() empties the directory.
  Status begin_founding(ClusterId cluster);
  /// From now on the directory belongs to `cluster`.
  Status join(ClusterId cluster);
  /// The other nodes that this node has met, one line per node.
  const std::vector<std::string>& members() const { return members_; }
  /// Nodes that an operator has taken out of the cluster for good.
  const std::vector<std::string>& removed() const { return removed_; }
  /// Both setters require that no element of `lines` contains a line break.
  Status set_members(std::vector<std::string> lines);
  Status set_removed(std::vector<std::string> lines);
  /// Returns the contents of the COUNTERS file (actors/cluster/membership.cc), or an empty string
  /// if it does not exist.
  Result<std::string> read_counters();
  Status write_counters(std::string text);
  /// The CLOCK file.
  Result<StoredClock> read_clock();
  Status write_clock(const StoredClock& clock);
  /// Resets the directory to its initial state, and gives the node the id `fresh`. It needs a new
  /// id because other nodes may still believe that the old one holds replicas. Requires: no
  /// database is open.
  Status empty(NodeId fresh);
  /// The same for a damaged directory, which stays in `cluster`, and so never founds one. If this
  /// is interrupted, the directory is still found damaged.
  Status rebuild(NodeId fresh, ClusterId cluster, std::uint64_t now_ms);
  /// Before rebuild(): moves the data into the folder kSetAside, which is then a data directory
  /// itself. It lies inside, because this one may be a mount point. Fails if the folder has
  /// contents. If this is interrupted, the next set_aside() or rebuild() finishes it.
  Status set_aside();
  /// The node time of the last rebuild(); 0 if none is known.
  std::uint64_t rebuilt_ms();

  /// The files that have checksums, with those of the open databases. Thread-safe.
  std::vector<Inventory::File> files() const;
  /// Reads one of them through `disk`, and fails if it is damaged. Thread-safe.
  Status verify(FileSystem& disk, const Inventory::File& file) const;

  /// Opens the log store. Overrides `path` and `must_exist` in the options.
  Result<std::unique_ptr<LogStore>> open_log(DiskLogOptions options);
  /// Opens or creates the data store in stores/<name>. `name` must consist of lowercase letters,
  /// digits, '-' and '_'.
  Result<std::unique_ptr<DataStore>> open_store(const std::string& name, DiskEngineOptions options);

 private:
  DataDirectory(FileSystem& files, std::string path);
  Status take_lock();
  Status read_files(NodeId fresh);
  Status read_format();
  Status read_node(NodeId fresh);
  Status write_node(NodeId node);
  Status read_cluster(NodeId fresh);
  Status write_cluster(std::string_view state, ClusterId cluster);
  struct ListFile;
  Status read_list(const ListFile& list, std::vector<std::string>& into);
  Status write_list(const ListFile& list, std::vector<std::string> lines,
                    std::vector<std::string>& into);
  Status remove_all(const std::string& path);
  /// Records that a database was made, so that its absence is noticed from then on.
  Status remember(const std::string& database);
  Status write_format();
  Status announce_blobs();

  Inventory files_;
  const std::string path_;
  int lock_ = -1;
  Status soundness_;
  bool may_have_peers_ = false;
  NodeId node_;
  ClusterId cluster_;
  std::vector<std::string> members_;
  std::vector<std::string> removed_;
  std::mutex
      format_mutex_;  // guards changes of the following, because stores make blobs on their threads
  int format_ = 1;
  bool has_announced_ = false;
  std::set<std::string> databases_;
};

}  // namespace skald::store
