// Counts the live bytes of blob files, and decides which files to rewrite and when each may go.
//
// The counts are records of the same database, under kPrefix. They are written in one batch with
// the addresses that they count, so the two agree in every state that a crash can leave.
//
// A file is *dead* once no address names it. But a crash can return to any state since the last
// flush. So it goes only after a flush that began later, and when its readers have ended.
//
// Does no I/O. Owned by Blobs, whose lock guards it.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kv/store/blob_codec.h"
#include "kv/store/engine.h"

namespace skald::store {

class BlobLedger {
 public:
  /// Lies above all keys of a data store.
  static constexpr std::string_view kPrefix = "\xff\xff\xff\xff";

  struct File {
    std::uint64_t size = 0;
    std::uint64_t live = 0;
  };

  /// Takes a stored record. Returns false if it is malformed.
  bool load(std::string_view key, std::string_view value);
  const std::map<std::uint64_t, File>& files() const { return files_; }
  std::uint64_t next_file() const { return last_file_ + 1; }

  /// False if the key certainly has no address.
  bool may_have(std::string_view key) const {
    return buckets_.contains(key.substr(0, kBucketBytes));
  }

  // -- one batch

  void add(std::string_view key, const BlobAddress& address);
  void remove(std::string_view key, const BlobAddress& address);
  /// Makes a file dead whose values have all been moved.
  void emptied(std::uint64_t file);
  /// The records for the batch.
  std::vector<EngineWrite> take_changes();
  /// Call it when the database has that batch.
  void written() { ++batches_; }

  // -- removal

  /// A reader keeps the files that are alive now, and with `also_later` those to come.
  struct Reading {
    std::uint64_t batches = 0;
    std::uint64_t last_file = 0;
  };
  using Reader = std::list<Reading>::const_iterator;
  Reader begin_reading(bool also_later);
  void end_reading(Reader reader) { readers_.erase(reader); }
  std::uint64_t batches() const { return batches_; }
  bool has_dead() const { return !dead_.empty(); }
  /// The files to remove after a flush that began at `flushed` batches.
  std::vector<std::uint64_t> take_removable(std::uint64_t flushed);

  /// Marks the files that have any dead bytes now. They stay marked until they are removed.
  void condemn_garbage();
  bool has_condemned() const { return !condemned_.empty(); }
  /// The condemned files, and the sparsest, until the others have at most `garbage_max` dead bytes.
  std::vector<std::uint64_t> sparse(std::uint64_t garbage_max) const;
  /// Bytes are counted by the first five bytes of their keys: a space, and a byte of a hash.
  std::uint64_t live_bytes(std::string_view begin, std::string_view end) const;

 private:
  static constexpr std::size_t kBucketBytes = 5;

  std::uint64_t& bucket_of(std::string_view key);

  std::map<std::uint64_t, File> files_;
  std::map<std::string, std::uint64_t, std::less<>> buckets_;
  std::set<std::uint64_t> changed_files_;
  std::set<std::string> changed_buckets_;
  std::uint64_t last_file_ = 0;
  std::uint64_t batches_ = 0;
  std::map<std::uint64_t, std::uint64_t> dead_;  // each file, and the batch in which it died
  std::set<std::uint64_t> condemned_;
  std::list<Reading> readers_;
};

}  // namespace skald::store
