// The readable records of a damaged database: the newest surviving version of each key, and the
// *holes* in which others were lost. It needs no MANIFEST, and changes nothing.
//
// Keeps the write-ahead logs and one block of each table in memory. For one thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "kv/store/extents.h"
#include "kv/store/manifest.h"
#include "kv/store/table_file.h"

namespace skald::store {

/// Whether a newer version of a key, or its deletion, was lost.
enum class Doubt : std::uint8_t {
  none,
  possible,  ///< a hole spans the key
  likely,    ///< the hole's Bloom filter has it, too, which is wrong once in a hundred times
};

struct Hole {
  Interval keys{};
  std::uint64_t newest = UINT64_MAX;  ///< no lost version had a higher sequence number
  std::string filter{};               ///< empty: unknown
};

class Remains {
 public:
  Remains(FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}

  /// Finds the holes. Fails only for other reasons than damage, such as a lack of rights.
  Status open(bool has_logs);
  /// Visits the keys that are not deleted, in order, until `visit` fails. The value is absent if it
  /// was in a blob that is lost.
  Status each(const std::function<Status(Version)>& visit);

  /// For a loss that only the content shows.
  void add(Hole hole, const Error& cause);
  const std::vector<Hole>& holes() const { return holes_; }
  Doubt doubt_of(std::string_view key, std::uint64_t sequence) const;
  /// One line for each damaged file.
  std::vector<std::string> findings() const;

 private:
  /// Sorted versions: a table, or all logs.
  struct Run {
    std::unique_ptr<TableFile> table{};
    std::vector<std::size_t> blocks{};  ///< the sound ones that are still to be read, backwards
    std::vector<Version> ahead{};       ///< backwards
  };

  void note(const Error& error);
  Manifest find_manifest(const std::vector<std::string>& names);
  void add_table(std::uint64_t number, const Manifest& manifest);
  void add_logs(const std::set<std::uint64_t>& numbers);
  Status refill(Run& run);
  void read_blob(Version& version);

  FileSystem& files_;
  const std::string path_;
  std::vector<Run> runs_;
  std::vector<Hole> holes_;
  std::map<std::string, std::string> findings_;  // by file
  Status failure_;
};

}  // namespace skald::store
