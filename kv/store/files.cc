#include "kv/store/files.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>

namespace skald::store {

Error io_error(const std::string& path, std::string_view action, std::int64_t code) {
  return Error{path + ": " + std::string(action) +
               " failed: " + std::strerror(static_cast<int>(-code))};
}

/// File systems with checksums report them as EIO, EBADMSG or EUCLEAN.
bool means_damage(std::int64_t code) {
  return code == -ENOENT || code == -EIO || code == -EBADMSG || code == -EUCLEAN;
}

Error read_error(const std::string& path, std::int64_t code) {
  return {code == -ENOENT ? path + ": missing" : io_error(path, "read", code).message,
          means_damage(code)};
}

std::uint64_t size_of_tree(FileSystem& files, const std::string& path) {
  std::vector<std::string> names;
  if (files.list(path, names) < 0)
    return static_cast<std::uint64_t>(std::max<std::int64_t>(files.size(path), 0));
  std::uint64_t bytes = 0;
  for (const std::string& name : names) bytes += size_of_tree(files, path + "/" + name);
  return bytes;
}

std::uint64_t number_in(std::string_view name) {
  std::uint64_t n = 0;
  std::from_chars(name.data(), name.data() + name.size(), n);
  return n;
}

/// Compares the message text, because LevelDB does not pass errno on.
bool is_refusal_of_disk(const Error& error) {
  return !error.is_damage &&
         std::ranges::any_of(std::array{ENOSPC, EDQUOT, EIO}, [&error](int code) {
           return error.message.ends_with(std::strerror(code));
         });
}

std::string directory_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

std::int64_t read_fully(FileSystem& files, int file, std::uint64_t offset, std::span<char> into) {
  std::size_t have = 0;
  for (int retries = 2; have < into.size();) {
    const std::int64_t n = files.read_at(file, offset + have, into.subspan(have));
    if (n == -EINTR || (n == -EIO && retries-- > 0)) continue;
    if (n < 0) return n;
    if (n == 0) break;
    have += static_cast<std::size_t>(n);
  }
  return static_cast<std::int64_t>(have);
}

int write_fully(FileSystem& files, int file, std::string_view data) {
  while (!data.empty()) {
    const std::int64_t n = files.write(file, data);
    if (n == -EINTR) continue;
    if (n < 0) return static_cast<int>(n);
    data.remove_prefix(static_cast<std::size_t>(n));
  }
  return 0;
}

Result<std::string> read_file(FileSystem& files, const std::string& path) {
  const int file = files.open_read(path);
  if (file < 0) return read_error(path, file);
  std::string content(static_cast<std::size_t>(std::max<std::int64_t>(files.size(path), 0)) + 1,
                      '\0');
  std::size_t have = 0;
  std::int64_t got = 0;
  // The file may have grown meanwhile.
  while ((got = read_fully(files, file, have, std::span(content).subspan(have))) >= 0 &&
         (have += static_cast<std::size_t>(got)) == content.size())
    content.resize(have + (64 << 10));
  files.close(file);
  if (got < 0) return read_error(path, got);
  content.resize(have);
  return content;
}

Status replace_file(FileSystem& files, const std::string& path, std::string_view content) {
  const std::string temporary = path + ".tmp";
  const int file = files.create(temporary);
  if (file < 0) return io_error(temporary, "create", file);
  int result = write_fully(files, file, content);
  if (result == 0) result = files.sync(file);
  files.close(file);
  if (result < 0) files.remove(temporary);  // it may have taken the last free bytes
  if (result == 0) result = files.rename(temporary, path);
  if (result == 0) result = files.sync_directory(directory_of(path));
  if (result < 0) return io_error(path, "write", result);
  return {};
}

Status ensure_directory(FileSystem& files, const std::string& path) {
  const int made = files.make_directory(path);
  if (made < 0 && made != -EEXIST) return io_error(path, "create directory", made);
  // Sync even if the directory existed, because its creator may have crashed before syncing.
  const int synced = files.sync_directory(directory_of(path));
  if (synced < 0) return io_error(path, "sync directory", synced);
  return {};
}

}  // namespace skald::store
