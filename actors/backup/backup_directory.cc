#include "actors/backup/backup_directory.h"

#include <spdlog/fmt/fmt.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <fstream>
#include <utility>
#include <vector>

#include "actors/process/new_file.h"
#include "kv/store/files.h"

namespace skald::actors {

namespace {

constexpr const char* kNameFormat = "%Y%m%dT%H%M%SZ.backup";

}  // namespace

BackupDirectory::BackupDirectory(std::string directory, std::string node)
    : directory_(std::move(directory)), prefix_(std::move(node) + "-") {
  std::ranges::replace(prefix_, '/', '_');
}

std::string BackupDirectory::name_of(std::uint64_t time_s) const {
  const auto time = static_cast<std::time_t>(time_s);
  std::tm parts{};
  gmtime_r(&time, &parts);
  char text[64];
  return prefix_ + std::string(text, std::strftime(text, sizeof text, kNameFormat, &parts));
}

Result<std::set<std::uint64_t>> BackupDirectory::open() {
  SKALD_RETURN_IF_ERROR(store::ensure_directory(files_, directory_));
  std::vector<std::string> names;
  if (const int failed = files_.list(directory_, names); failed < 0)
    return store::io_error(directory_, "list", failed);
  std::set<std::uint64_t> times;
  for (const std::string& name : names) {
    std::tm parts{};
    if (!name.starts_with(prefix_) || !strptime(name.c_str() + prefix_.size(), kNameFormat, &parts))
      continue;
    const auto time_s = static_cast<std::uint64_t>(timegm(&parts));
    if (name == name_of(time_s)) times.insert(time_s);
    if (name.starts_with(name_of(time_s) + ".") && name.ends_with(".part"))
      files_.remove(directory_ + "/" + name);
  }
  return times;
}

std::uint64_t BackupDirectory::size_of(std::uint64_t time_s) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, files_.size(path_of(time_s))));
}

Status BackupDirectory::remove(std::uint64_t time_s) {
  const int failed = files_.remove(path_of(time_s));
  if (failed >= 0 || failed == -ENOENT) return {};
  return store::io_error(path_of(time_s), "remove", failed);
}

Result<node::BackupNotes> BackupDirectory::read_notes() {
  node::BackupNotes notes;
  if (files_.size(notes_path()) == -ENOENT) return notes;
  std::ifstream file(notes_path());
  const bool is_whole{file >> notes.origin >> notes.spared_s >> notes.sent_s};
  file >> notes.writer;
  if (is_whole) return notes;
  return Error{notes_path() + ": cannot be read; delete it, and the existing backups will stay"};
}

Status BackupDirectory::write_notes(const node::BackupNotes& notes) {
  NewFile file(notes_path());
  SKALD_RETURN_IF_ERROR(file.create());
  const Status written = file.write(
      fmt::format("{} {} {} {}\n", notes.origin, notes.spared_s, notes.sent_s, notes.writer));
  return written ? file.finish() : written;
}

}  // namespace skald::actors
