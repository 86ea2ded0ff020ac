#include "kv/store/data_directory.h"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "config/base/assert.h"
#include "config/base/hex.h"
#include "kv/store/crc32c.h"
#include "kv/store/database.h"
#include "kv/store/files.h"

namespace skald::store {
namespace {

/// A directory has format 1 until its first blob file, so that release 1.1.0 opens it.
constexpr int kFormat = 2;
constexpr std::string_view kFormatWords = "skald-data-directory ";
constexpr std::string_view kNodeWords = "skald-node ";
constexpr std::string_view kClusterWords = "skald-cluster ";
constexpr std::string_view kClockWord = "skald-wall-clock-ahead-ms";
constexpr std::string_view kFounding = "founding";
constexpr std::string_view kMember = "member";
/// Once the CLUSTER file exists, this name is added to the list of databases in the FORMAT file. A
/// later start can then detect that CLUSTER has been lost.
constexpr const char* kClusterName = "cluster";

Error with_choices(std::string what) { return Error{std::move(what) + ". " + kDamageChoices}; }

/// Adds a last line with the checksum of the text.
std::string sealed(std::string text) {
  char line[32];
  std::snprintf(line, sizeof line, "crc32c %08x\n", crc32c(text));
  return std::move(text) + line;
}

constexpr std::size_t kSealBytes = 16;

/// Returns the text without its checksum line, or nothing if the checksum does not match.
std::optional<std::string> unsealed(const std::string& content) {
  if (content.size() < kSealBytes) return std::nullopt;
  std::string text = content.substr(0, content.size() - kSealBytes);
  if (sealed(text) != content) return std::nullopt;
  return text;
}

template <class T>
bool parse(std::string_view text, T& value, int base) {
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), value, base);
  return failed == std::errc() && end == text.data() + text.size();
}

}  // namespace

struct DataDirectory::ListFile {
  const char* name;
  const char* first_line;
  const char* content;  ///< describes the file's content to the operator

  static const ListFile kMembers;
  static const ListFile kRemoved;
};
const DataDirectory::ListFile DataDirectory::ListFile::kMembers{"/MEMBERS", "skald-members",
                                                                "the nodes of the cluster"};
const DataDirectory::ListFile DataDirectory::ListFile::kRemoved{
    "/REMOVED", "skald-removed-nodes", "the nodes that were removed from the cluster"};

DataDirectory::DataDirectory(FileSystem& files, std::string path)
    : files_(files), path_(std::move(path)) {}

DataDirectory::~DataDirectory() {
  if (lock_ >= 0) files_.close(lock_);
}

Result<std::unique_ptr<DataDirectory>> DataDirectory::open(FileSystem& files, std::string path,
                                                           NodeId fresh) {
  std::unique_ptr<DataDirectory> directory(new DataDirectory(files, std::move(path)));
  if (Status s = ensure_directory(files, directory->path_); !s) return s.error();
  if (Status s = directory->take_lock(); !s) return s.error();
  if (Status s = directory->read_format(); !s) return s.error();
  if (Status s = directory->read_node(fresh); !s) return s.error();
  if (Status s = directory->read_cluster(fresh); !s) return s.error();
  if (Status s = directory->read_list(ListFile::kMembers, directory->members_); !s)
    return s.error();
  if (Status s = directory->read_list(ListFile::kRemoved, directory->removed_); !s)
    return s.error();
  if (Status s = ensure_directory(files, directory->path_ + "/stores"); !s) return s.error();
  return directory;
}

Status DataDirectory::take_lock() {
  lock_ = files_.lock(path_ + "/LOCK");
  if (lock_ == -EWOULDBLOCK) {
    return Error{path_ + ": in use by another process (it holds " + path_ + "/LOCK)"};
  }
  if (lock_ < 0) return io_error(path_ + "/LOCK", "lock", lock_);
  return {};
}

Status DataDirectory::read_format() {
  const std::string file = path_ + "/FORMAT";
  if (!files_.exists(file)) {
    if (files_.exists(path_ + "/NODE") || files_.exists(path_ + "/log")) {
      return with_choices(file + ": missing, in a data directory that has been in use");
    }
    return {};  // a new directory; FORMAT is always written before NODE and the log
  }
  const Result<std::string> content = read_file(files_, file);
  if (!content) return content.error();
  // A later release may use another checksum, so check the version first.
  std::istringstream lines(*content);
  std::string line;
  std::getline(lines, line);
  int version = 0;
  const bool known = line.starts_with(kFormatWords) &&
                     parse(std::string_view(line).substr(kFormatWords.size()), version, 10);
  if (known && version > kFormat) {
    return Error{file + ": the data directory has format " + std::to_string(version) +
                 ", this release reads up to " + std::to_string(kFormat) +
                 ". Choices: start the release that wrote it, or a later one; or give this one "
                 "another data directory"};
  }
  const std::optional<std::string> text = unsealed(*content);
  if (!known || version < 1 || !text.has_value()) return with_choices(file + ": damaged");
  format_ = version;
  lines.str(*text);
  std::getline(lines, line);
  while (std::getline(lines, line)) databases_.insert(line);
  return {};
}

Status DataDirectory::remember(const std::string& database) {
  const std::lock_guard lock(format_mutex_);
  databases_.insert(database);
  return write_format();
}

Status DataDirectory::announce_blobs() {
  const std::lock_guard lock(format_mutex_);
  if (has_announced_) return {};
  format_ = kFormat;
  const Status written = write_format();
  has_announced_ = written.ok();
  return written;
}

Status DataDirectory::write_format() {
  std::string content = std::string(kFormatWords) + std::to_string(format_) + "\n";
  for (const std::string& name : databases_) content += name + "\n";
  return replace_file(files_, path_ + "/FORMAT", sealed(std::move(content)));
}

Status DataDirectory::read_node(NodeId fresh) {
  const std::string file = path_ + "/NODE";
  if (!files_.exists(file)) {
    if (!databases_.empty()) {
      return with_choices(file + ": missing, in a data directory that has been in use");
    }
    // Write the FORMAT file first. Otherwise a crash could leave a NODE file without FORMAT, and
    // the next start would refuse the directory.
    if (Status s = write_format(); !s) return s;
    return write_node(fresh);
  }
  const Result<std::string> content = read_file(files_, file);
  if (!content) return content.error();
  const std::optional<std::string> text = unsealed(*content);
  const bool good =
      text.has_value() && text->starts_with(kNodeWords) && text->ends_with('\n') &&
      parse(std::string_view(*text).substr(kNodeWords.size(), text->size() - kNodeWords.size() - 1),
            node_.value, 16);
  if (!good) return with_choices(file + ": damaged: it does not say who the node is");
  return {};
}

Status DataDirectory::write_node(NodeId node) {
  SKALD_ASSERT(node.value != 0);
  const std::string text = std::string(kNodeWords) + hex_id(node.value) + "\n";
  if (Status s = replace_file(files_, path_ + "/NODE", sealed(text)); !s) return s;
  node_ = node;
  return {};
}

Status DataDirectory::read_cluster(NodeId fresh) {
  const std::string file = path_ + "/CLUSTER";
  if (!files_.exists(file)) {
    if (!databases_.contains(kClusterName)) return {};
    return with_choices(file + ": missing, in the data directory of a cluster's node");
  }
  const Result<std::string> content = read_file(files_, file);
  if (!content) return content.error();
  const std::optional<std::string> text = unsealed(*content);
  std::istringstream words(text.value_or(""));
  std::string what, state, number;
  words >> what >> state >> number;
  if (what + " " != kClusterWords || !parse(number, cluster_.value, 16) || !cluster_) {
    return with_choices(file + ": damaged: it does not say which cluster the node belongs to");
  }
  return state == kFounding ? empty(fresh) : Status{};
}

Status DataDirectory::write_cluster(std::string_view state, ClusterId cluster) {
  std::string text(kClusterWords);
  text.append(state).append(" ").append(hex_id(cluster.value)).append("\n");
  if (Status s = replace_file(files_, path_ + "/CLUSTER", sealed(std::move(text))); !s) return s;
  cluster_ = cluster;
  return {};
}

Status DataDirectory::read_list(const ListFile& list, std::vector<std::string>& into) {
  const std::string file = path_ + list.name;
  if (!files_.exists(file)) return {};
  const Result<std::string> content = read_file(files_, file);
  if (!content) return content.error();
  const std::optional<std::string> text = unsealed(*content);
  std::istringstream lines(text.value_or(""));
  std::string line;
  if (!std::getline(lines, line) || line != list.first_line) {
    return Error{file + ": damaged. It lists " + list.content +
                 "; delete the file, and this node gets the list from the others"};
  }
  while (std::getline(lines, line)) into.push_back(line);
  return {};
}

Status DataDirectory::write_list(const ListFile& list, std::vector<std::string> lines,
                                 std::vector<std::string>& into) {
  std::string text = std::string(list.first_line) + "\n";
  for (const std::string& line : lines) {
    SKALD_ASSERT(line.find('\n') == std::string::npos);
    text += line + "\n";
  }
  if (Status s = replace_file(files_, path_ + list.name, sealed(std::move(text))); !s) return s;
  into = std::move(lines);
  return {};
}

Status DataDirectory::set_members(std::vector<std::string> lines) {
  return write_list(ListFile::kMembers, std::move(lines), members_);
}

Status DataDirectory::set_removed(std::vector<std::string> lines) {
  return write_list(ListFile::kRemoved, std::move(lines), removed_);
}

Result<std::string> DataDirectory::read_counters() {
  const std::string file = path_ + "/COUNTERS";
  if (!files_.exists(file)) return std::string();
  const Result<std::string> content = read_file(files_, file);
  if (!content) return content.error();
  if (std::optional<std::string> text = unsealed(*content)) return std::move(*text);
  return Error{file +
               ": damaged. Choices: start this node with an empty data directory, and it gets "
               "copies from the others; or stop all nodes, and delete this file on each of them"};
}

Status DataDirectory::write_counters(std::string text) {
  return replace_file(files_, path_ + "/COUNTERS", sealed(std::move(text)));
}

Result<WallTime> DataDirectory::read_clock() {
  const std::string file = path_ + "/CLOCK";
  WallTime wall;
  if (!files_.exists(file)) return wall;
  const Result<std::string> content = read_file(files_, file);
  if (!content) return content.error();
  std::istringstream words(unsealed(*content).value_or(""));
  std::string what, number;
  words >> what >> number;
  if (what == kClockWord && parse(number, wall.ahead_ms, 10)) return wall;
  return Error{file +
               ": damaged. It says by how much this machine's clock has been set. If you delete "
               "the file, sessions, messages and bans may expire early by that much"};
}

Status DataDirectory::write_clock(WallTime wall) {
  return replace_file(files_, path_ + "/CLOCK",
                      sealed(std::string(kClockWord) + " " + std::to_string(wall.ahead_ms) + "\n"));
}

Status DataDirectory::begin_founding(ClusterId cluster) {
  SKALD_ASSERT(!in_use());
  return write_cluster(kFounding, cluster);
}

Status DataDirectory::join(ClusterId cluster) {
  // Write nothing if the directory has already joined, because the disk may be full.
  if (cluster == cluster_ && databases_.contains(kClusterName)) return {};
  if (Status s = write_cluster(kMember, cluster); !s) return s;
  return databases_.contains(kClusterName) ? Status{} : remember(kClusterName);
}

/// Marks the CLUSTER file as "founding" before it deletes anything. If the process crashes halfway,
/// the next start sees this mark and finishes emptying the directory.
Status DataDirectory::empty(NodeId fresh) {
  if (Status s = write_cluster(kFounding, cluster_ ? cluster_ : ClusterId{1}); !s) return s;
  databases_.clear();
  if (Status s = write_format(); !s) return s;
  std::vector<std::string> names;
  if (const int listed = files_.list(path_, names); listed < 0) {
    return io_error(path_, "list", listed);
  }
  for (const std::string& name : names) {
    if (name == "LOCK" || name == "FORMAT" || name == "NODE" || name == "CLUSTER") continue;
    if (Status s = remove_all(path_ + "/" + name); !s) return s;
  }
  if (Status s = write_node(fresh); !s) return s;
  cluster_ = {};
  members_.clear();
  removed_.clear();
  if (const int gone = files_.remove(path_ + "/CLUSTER"); gone < 0) {
    return io_error(path_ + "/CLUSTER", "remove", gone);
  }
  if (const int synced = files_.sync_directory(path_); synced < 0) {
    return io_error(path_, "sync directory", synced);
  }
  return ensure_directory(files_, path_ + "/stores");
}

/// Removes a file, or a directory with all its contents.
Status DataDirectory::remove_all(const std::string& path) {
  if (files_.remove(path) >= 0) return {};
  std::vector<std::string> names;
  if (const int listed = files_.list(path, names); listed < 0) {
    return io_error(path, "remove", listed);
  }
  for (const std::string& name : names) {
    if (Status s = remove_all(path + "/" + name); !s) return s;
  }
  const int gone = files_.remove_directory(path);
  return gone < 0 ? Status(io_error(path, "remove", gone)) : Status{};
}

Result<std::unique_ptr<LogStore>> DataDirectory::open_log(DiskLogOptions options) {
  options.path = path_ + "/log";
  options.must_exist = databases_.contains("log");
  Result<std::unique_ptr<LogStore>> log = open_disk_log(files_, options);
  if (!log || options.must_exist) return log;
  if (Status s = remember("log"); !s) return s.error();
  return log;
}

Result<std::unique_ptr<DataStore>> DataDirectory::open_store(const std::string& name,
                                                             DiskEngineOptions options) {
  const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_';
  });
  SKALD_ASSERT(plain && !name.empty());
  const std::string database = "stores/" + name;
  options.path = path_ + "/" + database;
  options.must_exist = databases_.contains(database);
  options.before_blob = [this] { return announce_blobs(); };
  Result<std::unique_ptr<Engine>> engine = open_disk_engine(files_, options);
  if (!engine) return engine.error();
  if (!options.must_exist) {
    if (Status s = remember(database); !s) return s.error();
  }
  return DataStore::open(std::move(*engine));
}

}  // namespace skald::store
