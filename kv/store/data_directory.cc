#include "kv/store/data_directory.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <optional>
#include <sstream>
#include <utility>
#include <vector>

#include "config/base/assert.h"
#include "config/base/hex.h"
#include "kv/store/blobs.h"
#include "kv/store/crc32c.h"
#include "kv/store/files.h"
#include "kv/store/last_synced.h"
#include "kv/store/manifest.h"
#include "kv/store/record_log.h"
#include "kv/store/table_file.h"

namespace skald::store {
namespace {

/// A directory has format 1 until its first blob file.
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
/// The name of kSetAside until it is complete.
constexpr const char* kBeingSetAside = "/outdated.part";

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

constexpr std::array<std::string_view, 8> kCheckedFiles = {
    "FORMAT", "NODE", "CLUSTER", "MEMBERS", "REMOVED", "COUNTERS", "CLOCK", "log.synced"};

std::string name_in(const std::string& path) { return path.substr(path.rfind('/') + 1); }

bool is_of_database(const std::string& name) {
  return name == "CURRENT" || name.starts_with("MANIFEST-") ||
         (number_in(name) != 0 &&
          (name.ends_with(".ldb") || name.ends_with(".log") || name.ends_with(".blob")));
}

Status verify_file(FileSystem& disk, const std::string& path, std::uint64_t synced) {
  const std::int64_t size = disk.size(path);
  if (size < 0) return read_error(path, size);
  if (std::cmp_less(size, synced))
    return damage(path + ": has " + std::to_string(size) + " of its " + std::to_string(synced) +
                  " bytes");
  const std::string name = name_in(path);
  if (name.ends_with(".ldb")) return TableFile::verify(disk, path);
  if (name.ends_with(".blob")) return Blobs::verify(disk, path);
  Result<std::string> content =
      name == "CURRENT" ? current_manifest(disk, directory_of(path)) : read_file(disk, path);
  SKALD_RETURN_IF_ERROR(content);
  if (name == "CURRENT") return {};
  content->resize(synced);
  const bool is_sound = is_of_database(name)
                            ? inspect_record_log(*content, RecordLogKind::kManifest).kind ==
                                  RecordLogState::Kind::kClean
                        : name == "log.synced" ? LastSynced::is_sound(*content)
                                               : unsealed(*content).has_value();
  return is_sound ? Status() : damage(path + ": damaged");
}

/// True if the FORMAT file would be sound with one of this release's versions in its first line.
bool has_checksum_of_ours(const std::string& content) {
  const std::string rest = content.substr(std::min(content.find('\n'), content.size()));
  for (int version = 1; version <= kFormat; ++version) {
    if (unsealed(std::string(kFormatWords) + std::to_string(version) + rest)) return true;
  }
  return false;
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
  auto directory = open_damaged(files, std::move(path), fresh);
  if (directory && !(*directory)->soundness_) return (*directory)->soundness_.error();
  return directory;
}

Result<std::unique_ptr<DataDirectory>> DataDirectory::open_damaged(FileSystem& files,
                                                                   std::string path, NodeId fresh) {
  std::unique_ptr<DataDirectory> directory(new DataDirectory(files, std::move(path)));
  SKALD_RETURN_IF_ERROR(ensure_directory(files, directory->path_));
  SKALD_RETURN_IF_ERROR(directory->take_lock());
  SKALD_RETURN_IF_ERROR(directory->read_files(fresh));
  return directory;
}

/// Fails for anything but damage.
Status DataDirectory::read_files(NodeId fresh) {
  files_.add_existing(path_);
  Status failure;
  const auto goes_on = [&](const auto& read) {
    if (!read && !read.error().is_damage) failure = read.error();
    if (!read && soundness_) soundness_ = read.error();
    return failure.ok();
  };
  if (!goes_on(read_format()) || !goes_on(read_node(fresh)) || !goes_on(read_cluster(fresh)))
    return failure;
  const Status members = read_list(ListFile::kMembers, members_);
  may_have_peers_ = !members || !members_.empty();
  if (!goes_on(members) || !goes_on(read_list(ListFile::kRemoved, removed_)) ||
      !goes_on(read_counters()) || !goes_on(read_clock()))
    return failure;
  return ensure_directory(files_, path_ + "/stores");
}

std::vector<Inventory::File> DataDirectory::files() const {
  std::vector<Inventory::File> all = files_.files();
  std::erase_if(all, [this](const Inventory::File& one) {
    const std::string name = name_in(one.path);
    return one.path == path_ + "/" + name ? std::ranges::count(kCheckedFiles, name) == 0
                                          : !is_of_database(name);
  });
  return all;
}

Status DataDirectory::verify(FileSystem& disk, const Inventory::File& file) const {
  const Status verified = verify_file(disk, file.path, file.bytes);
  return files_.has(file) ? verified : Status();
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
      return damage(file + ": missing, in a data directory that has been in use");
    }
    return {};  // a new directory; FORMAT is always written before NODE and the log
  }
  const Result<std::string> content = read_file(files_, file);
  SKALD_RETURN_IF_ERROR(content);
  // A later release may use another checksum, so check the version first.
  std::istringstream lines(*content);
  std::string line;
  std::getline(lines, line);
  int version = 0;
  const bool known = line.starts_with(kFormatWords) &&
                     parse(std::string_view(line).substr(kFormatWords.size()), version, 10);
  if (known && version > kFormat) {
    if (has_checksum_of_ours(*content))
      return damage(file + ": damaged: it names format " + std::to_string(version) +
                    ", but has the checksum of an earlier one");
    return Error{file + ": the data directory has format " + std::to_string(version) +
                 ", this release reads up to " + std::to_string(kFormat) +
                 ". Choices: start the release that wrote it, or a later one; or give this one "
                 "another data directory"};
  }
  const std::optional<std::string> text = unsealed(*content);
  if (!known || version < 1 || !text.has_value()) return damage(file + ": damaged");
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
    if (!databases_.empty() || !soundness_) {
      return damage(file + ": missing, in a data directory that has been in use");
    }
    // Write the FORMAT file first. Otherwise a crash could leave a NODE file without FORMAT, and
    // the next start would refuse the directory.
    SKALD_RETURN_IF_ERROR(write_format());
    return write_node(fresh);
  }
  const Result<std::string> content = read_file(files_, file);
  SKALD_RETURN_IF_ERROR(content);
  const std::optional<std::string> text = unsealed(*content);
  const bool good =
      text.has_value() && text->starts_with(kNodeWords) && text->ends_with('\n') &&
      parse(std::string_view(*text).substr(kNodeWords.size(), text->size() - kNodeWords.size() - 1),
            node_.value, 16);
  if (!good) return damage(file + ": damaged: it does not say who the node is");
  return {};
}

Status DataDirectory::write_node(NodeId node) {
  SKALD_ASSERT(node.value != 0);
  const std::string text = std::string(kNodeWords) + hex_id(node.value) + "\n";
  SKALD_RETURN_IF_ERROR(replace_file(files_, path_ + "/NODE", sealed(text)));
  node_ = node;
  return {};
}

Status DataDirectory::read_cluster(NodeId fresh) {
  const std::string file = path_ + "/CLUSTER";
  if (!files_.exists(file)) {
    if (!databases_.contains(kClusterName)) return {};
    return damage(file + ": missing, in the data directory of a cluster's node");
  }
  const Result<std::string> content = read_file(files_, file);
  SKALD_RETURN_IF_ERROR(content);
  const std::optional<std::string> text = unsealed(*content);
  std::istringstream words(text.value_or(""));
  std::string what, state, number;
  words >> what >> state >> number;
  if (what + " " != kClusterWords || !parse(number, cluster_.value, 16) || !cluster_) {
    return damage(file + ": damaged: it does not say which cluster the node belongs to");
  }
  return state == kFounding ? empty(fresh) : Status{};
}

Status DataDirectory::write_cluster(std::string_view state, ClusterId cluster) {
  std::string text(kClusterWords);
  text.append(state).append(" ").append(hex_id(cluster.value)).append("\n");
  SKALD_RETURN_IF_ERROR(replace_file(files_, path_ + "/CLUSTER", sealed(std::move(text))));
  cluster_ = cluster;
  return {};
}

Status DataDirectory::read_list(const ListFile& list, std::vector<std::string>& into) {
  const std::string file = path_ + list.name;
  if (!files_.exists(file)) return {};
  const Result<std::string> content = read_file(files_, file);
  SKALD_RETURN_IF_ERROR(content);
  const std::optional<std::string> text = unsealed(*content);
  std::istringstream lines(text.value_or(""));
  std::string line;
  if (!std::getline(lines, line) || line != list.first_line) {
    return damage(file + ": damaged: it does not list " + list.content);
  }
  while (std::getline(lines, line)) into.push_back(line);
  return {};
}

Status DataDirectory::write_list(const ListFile& list, std::vector<std::string> lines,
                                 std::vector<std::string>& into) {
  std::string text = std::string(list.first_line) + "\n";
  for (const std::string& line : lines) {
    SKALD_ASSERT(!line.contains('\n'));
    text += line + "\n";
  }
  SKALD_RETURN_IF_ERROR(replace_file(files_, path_ + list.name, sealed(std::move(text))));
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
  SKALD_RETURN_IF_ERROR(content);
  if (std::optional<std::string> text = unsealed(*content)) return std::move(*text);
  return damage(file + ": damaged");
}

Status DataDirectory::write_counters(std::string text) {
  return replace_file(files_, path_ + "/COUNTERS", sealed(std::move(text)));
}

Result<StoredClock> DataDirectory::read_clock() {
  const std::string file = path_ + "/CLOCK";
  StoredClock clock;
  if (!files_.exists(file)) return clock;
  const Result<std::string> content = read_file(files_, file);
  SKALD_RETURN_IF_ERROR(content);
  std::istringstream words(unsealed(*content).value_or(""));
  std::string what, number;
  // Older files end after `number`.
  words >> what >> number >> clock.doubt_until_ms >> clock.lag_ms;
  if (what == kClockWord && parse(number, clock.ahead_ms, 10)) return clock;
  return damage(file +
                ": damaged. It says by how much this machine's clock has been set. If you delete "
                "the file, sessions, messages and bans may expire early by that much");
}

Status DataDirectory::write_clock(const StoredClock& clock) {
  return replace_file(
      files_, path_ + "/CLOCK",
      sealed(std::string(kClockWord) + " " + std::to_string(clock.ahead_ms) + " " +
             std::to_string(clock.doubt_until_ms) + " " + std::to_string(clock.lag_ms) + "\n"));
}

Status DataDirectory::begin_founding(ClusterId cluster) {
  SKALD_ASSERT(!in_use());
  return write_cluster(kFounding, cluster);
}

Status DataDirectory::join(ClusterId cluster) {
  // Write nothing if the directory has already joined, because the disk may be full.
  if (cluster == cluster_ && databases_.contains(kClusterName)) return {};
  SKALD_RETURN_IF_ERROR(write_cluster(kMember, cluster));
  return databases_.contains(kClusterName) ? Status{} : remember(kClusterName);
}

/// Marks the CLUSTER file as "founding" before it deletes anything. If the process crashes halfway,
/// the next start sees this mark and finishes emptying the directory.
Status DataDirectory::empty(NodeId fresh) {
  SKALD_RETURN_IF_ERROR(write_cluster(kFounding, cluster_ ? cluster_ : ClusterId{1}));
  databases_.clear();
  SKALD_RETURN_IF_ERROR(write_format());
  std::vector<std::string> names;
  if (const int listed = files_.list(path_, names); listed < 0) {
    return io_error(path_, "list", listed);
  }
  for (const std::string& name : names) {
    if (name == "LOCK" || name == "FORMAT" || name == "NODE" || name == "CLUSTER") continue;
    if (("/" + name).starts_with(kSetAside)) continue;
    SKALD_RETURN_IF_ERROR(remove_all(path_ + "/" + name));
  }
  SKALD_RETURN_IF_ERROR(write_node(fresh));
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

Status DataDirectory::set_aside() {
  const std::string part = path_ + kBeingSetAside;
  const auto move = [&](const std::string& from, const std::string& to) -> Status {
    if (const int moved = files_.rename(from, to); moved < 0) return io_error(to, "rename", moved);
    for (const std::string& folder : {directory_of(to), path_}) {
      if (const int synced = files_.sync_directory(folder); synced < 0)
        return io_error(folder, "sync directory", synced);
    }
    return {};
  };
  SKALD_RETURN_IF_ERROR(ensure_directory(files_, part));
  for (const std::string_view file : kCheckedFiles) {
    const std::string name = "/" + std::string(file);
    const Result<std::string> content = read_file(files_, path_ + name);
    if (!content && !content.error().is_damage) return content.error();
    SKALD_RETURN_IF_ERROR(content ? replace_file(files_, part + name, *content) : Status());
  }
  for (const char* name : {"/log", "/stores"}) {
    if (!files_.exists(path_ + name) || files_.exists(part + name)) continue;
    SKALD_RETURN_IF_ERROR(move(path_ + name, part + name));
  }
  return move(part, path_ + kSetAside);
}

/// The node's old id must never vote with an empty log. So FORMAT misses the databases until NODE
/// has the new one.
Status DataDirectory::rebuild(NodeId fresh, ClusterId cluster, std::uint64_t now_ms) {
  SKALD_RETURN_IF_ERROR(files_.exists(path_ + kBeingSetAside) ? set_aside() : Status());
  for (const char* name : {"/log.synced", "/log", "/stores", "/COUNTERS"}) {
    SKALD_RETURN_IF_ERROR(files_.exists(path_ + name) ? remove_all(path_ + name) : Status());
    if (const int synced = files_.sync_directory(path_); synced < 0)
      return io_error(path_, "sync directory", synced);
  }
  if (!read_clock()) files_.remove(path_ + "/CLOCK");  // the other nodes have the time
  SKALD_RETURN_IF_ERROR(set_members(members_));
  SKALD_RETURN_IF_ERROR(set_removed(removed_));
  SKALD_RETURN_IF_ERROR(write_cluster(kMember, cluster));
  SKALD_RETURN_IF_ERROR(write_node(fresh));
  databases_.clear();
  SKALD_RETURN_IF_ERROR(remember(kClusterName));
  return replace_file(files_, path_ + "/REBUILT", sealed(std::to_string(now_ms) + "\n"));
}

std::uint64_t DataDirectory::rebuilt_ms() {
  const Result<std::string> content = read_file(files_, path_ + "/REBUILT");
  return content ? number_in(unsealed(*content).value_or("")) : 0;
}

/// Removes a file, or a directory with all its contents.
Status DataDirectory::remove_all(const std::string& path) {
  if (files_.remove(path) >= 0) return {};
  std::vector<std::string> names;
  if (const int listed = files_.list(path, names); listed < 0) {
    return io_error(path, "remove", listed);
  }
  for (const std::string& name : names) {
    SKALD_RETURN_IF_ERROR(remove_all(path + "/" + name));
  }
  const int gone = files_.remove_directory(path);
  return gone < 0 ? Status(io_error(path, "remove", gone)) : Status{};
}

Result<std::unique_ptr<LogStore>> DataDirectory::open_log(DiskLogOptions options) {
  options.path = path_ + "/log";
  options.must_exist = databases_.contains("log");
  files_.add_existing(options.path);
  Result<std::unique_ptr<LogStore>> log = open_disk_log(files_, options);
  if (!log || options.must_exist) return log;
  SKALD_RETURN_IF_ERROR(remember("log"));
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
  files_.add_existing(options.path);
  options.before_blob = [this] { return announce_blobs(); };
  Result<std::unique_ptr<Engine>> engine = open_disk_engine(files_, options);
  SKALD_RETURN_IF_ERROR(engine);
  if (!options.must_exist) {
    SKALD_RETURN_IF_ERROR(remember(database));
  }
  return DataStore::open(std::move(*engine));
}

}  // namespace skald::store
