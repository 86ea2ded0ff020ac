#include "actors/process/watched_files.h"

#include <openssl/sha.h>
#include <sys/stat.h>

#include <chrono>
#include <set>
#include <sstream>
#include <utility>
#include <vector>

#include "actors/process/log.h"
#include "config/accounts.h"
#include "config/base/hex.h"
#include "config/definition.h"
#include "config/file.h"
#include "config/keys.h"

namespace skald::actors {

namespace {

using FileStamp = std::array<std::int64_t, 4>;

/// Returns the file's inode number, size and ctime, or all zeros if the path is not a regular file.
/// Unlike the modification time, the ctime changes even with `cp -p`.
FileStamp stamp_of_file(const std::string& path) {
  struct stat file{};
  if (stat(path.c_str(), &file) != 0 || !S_ISREG(file.st_mode)) return {};
  return {static_cast<std::int64_t>(file.st_ino), file.st_size, file.st_ctim.tv_sec,
          file.st_ctim.tv_nsec};
}

std::int64_t size_in(const FileStamp& stamp) { return stamp[1]; }

bool names_a_file(const config::Key& key) { return key.name.ends_with("_file"); }

/// Returns (key name, file path) for each configuration key that refers to a file.
std::vector<std::pair<std::string_view, std::string>> files_named_in(config::Options options) {
  std::vector<std::pair<std::string_view, std::string>> files;
  for (const config::Key& key : config::keys()) {
    for (std::size_t i = 0; names_a_file(key) && i < config::count_of(options, key.section); ++i) {
      const std::string& path = *std::get<std::string*>(key.field(options, i));
      if (!path.empty()) files.emplace_back(key.name, path);
    }
  }
  return files;
}

/// The field's value as bytes, including secrets.
std::string bytes_of_field(const config::Field& field) {
  return std::visit(
      []<class T>(T value) -> std::string {
        if constexpr (std::is_same_v<T, std::string*>) {
          return *value;
        } else if constexpr (std::is_same_v<T, std::vector<std::string>*>) {
          return config::list_text(*value);
        } else if constexpr (std::is_same_v<T, config::ChoiceField>) {
          return std::to_string(*value.value);
        } else {
          return std::to_string(*value);
        }
      },
      field);
}

std::string short_digest(const std::string& text) {
  unsigned char digest[SHA256_DIGEST_LENGTH];
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest);
  return hex_text({reinterpret_cast<const char*>(digest), 8});
}

}  // namespace

WatchedFiles::WatchedFiles(std::string config_file) : config_file_(std::move(config_file)) {
  noted_[config_file_] = stamp_of_file(config_file_);
  can_reload_ = config_file_.empty() || noted_[config_file_] != FileStamp{};
}

void WatchedFiles::note() { noted_ = look(); }

void WatchedFiles::watch(config::Options at_start, const config::Options& wanted) {
  at_start.listeners.clear();
  std::erase_if(noted_, [this](const auto& file) { return file.first != config_file_; });
  for (const config::Options* options : {&std::as_const(at_start), &wanted}) {
    for (const auto& [key, path] : files_named_in(*options)) noted_[path] = stamp_of_file(path);
  }
}

WatchedFiles::Stamps WatchedFiles::look() const {
  Stamps now;
  for (const auto& [path, stamp] : noted_) now[path] = stamp_of_file(path);
  return now;
}

std::string WatchedFiles::changed(std::uint64_t now_us) {
  const std::chrono::microseconds passed(now_us - seen_us_);
  if (!can_reload_ || passed < std::chrono::seconds(1)) return {};
  seen_us_ = now_us;
  const Stamps before = std::exchange(seen_, look());
  // Do not reload while a previously non-empty file is empty. It may be in the middle of being
  // rewritten, and an empty configuration (no users, no ACL file) would admit more clients.
  for (const auto& [path, stamp] : seen_) {
    if (stamp == FileStamp{} || size_in(stamp) > 0 || size_in(noted_.at(path)) == 0) continue;
    if (before != seen_) {
      log_warning(
          "{} is empty now, so nothing is reloaded; if that is intended, run `skald ctl reload`",
          config::escaped(path));
    }
    return {};
  }
  if (before != seen_) return {};
  for (const auto& [path, stamp] : seen_) {
    if (noted_.at(path) != stamp) return path;
  }
  return {};
}

std::shared_ptr<const std::map<std::string, std::string>> digests_of(const config::Loaded& loaded) {
  constexpr std::size_t kTablesMax = 100;  // more tables of one kind share their digests
  config::Options options = loaded.options;
  std::map<std::string, std::string> all;
  if (!options.cluster.leader_zone.empty())
    all["cluster.leader_zone"] = options.cluster.leader_zone;
  if (!options.backup.directory.empty()) {
    const config::DefinitionId id{config::DefinitionKind::backup};
    all[id.title()] = config::toml_of({{id, config::definitions_of(options)[id]}});
  }
  config::Options one;
  for (const config::UserOptions& user : options.users) {
    (one.users = {user}).front().place = {};
    all["[[user]]" + (options.users.size() > kTablesMax ? "" : " " + user.name)] +=
        user.password + config::print_accounts(one);
  }
  one.users.clear();
  for (const config::TenantOptions& tenant : options.tenants) {
    one.tenants = {tenant};
    std::istringstream lines(config::print_accounts(one));
    for (std::string line; std::getline(lines, line);) {
      const std::size_t end = line.find(" = ");
      if (end == std::string::npos) continue;
      const std::string table = options.tenants.size() > kTablesMax ? "*" : tenant.name;
      all["tenant." + table + "." + line.substr(0, end)] += tenant.name + line;
    }
  }
  for (const config::Key& key : config::keys()) {
    const bool is_own = key.section == "log" || key.section == "backup" ||
                        key.section == config::kListenerSection ||
                        key.section == config::kSecretSection;
    if (key.needs != config::Needs::reload || is_own || names_a_file(key)) continue;
    const std::size_t tables = config::count_of(options, key.section);
    for (std::size_t i = 0; i < tables; ++i) {
      // Include only explicitly set keys, because releases have different sets of keys.
      const std::string path = config::path_of(key.section, key.name, i);
      if (loaded.origins.contains(path))
        all[tables > kTablesMax ? std::string(key.section) : path] +=
            path + bytes_of_field(key.field(options, i));
    }
  }
  std::set<std::pair<std::string, std::string>> contents;
  for (const auto& [key, path] : files_named_in(options)) {
    const bool is_own = key == "certificate_file" || key == "key_file" || key == "value_file";
    if (is_own || stamp_of_file(path) == FileStamp{}) continue;
    if (const auto text = config::read_account_file(path))
      contents.emplace(key, short_digest(*text));
  }
  for (const auto& [key, digest] : contents) all["the content of " + key] += digest;
  for (auto& [key, bytes] : all) bytes = short_digest(bytes);
  return std::make_shared<const std::map<std::string, std::string>>(std::move(all));
}

}  // namespace skald::actors
