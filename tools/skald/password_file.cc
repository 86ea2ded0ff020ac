#include "tools/skald/password_file.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <functional>
#include <sstream>
#include <vector>

#include "config/file.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/mosquitto_files.h"
#include "tools/skald/files.h"

namespace skald::tools {

namespace {

Error failed(const std::string& path, const char* what) {
  return Error{path + ": cannot " + what + ": " + std::strerror(errno)};
}

struct Lines {
  std::string others;  // all lines except the user's
  bool found = false;
};

Result<Lines> read_lines(const std::string& path, const std::string& user) {
  Lines read;
  const auto file = read_if_there(path);
  SKALD_RETURN_IF_ERROR(file);
  std::istringstream lines(*file);
  for (std::string line; std::getline(lines, line);) {
    const std::size_t first = line.find_first_not_of(" \t");  // the node skips leading blanks, too
    if (first != std::string::npos && line.compare(first, user.size() + 1, user + ":") == 0) {
      read.found = true;
    } else {
      read.others.append(line).append("\n");
    }
  }
  return read;
}

/// Checks the file as a node would.
Status check(const std::string& path, const std::string& text) {
  Result<std::vector<auth::Account>> accounts = auth::parse_password_file(path, text);
  SKALD_RETURN_IF_ERROR(accounts);
  const auto directory = auth::Directory::make({.accounts = std::move(*accounts)});
  SKALD_RETURN_IF_ERROR(directory);
  return {};
}

using Change = std::function<Result<std::string>(const std::string& path, const Lines& lines)>;

/// Replaces the password file `named` with the text that `changed` returns. If `named` is a
/// symbolic link, the file that it points to is replaced.
Status change(const std::string& named, const std::string& user, const Change& changed) {
  std::error_code error;
  const std::filesystem::path path =
      std::filesystem::weakly_canonical(std::filesystem::absolute(named, error), error);
  if (error || std::filesystem::is_symlink(path, error)) {
    return Error{named + ": is a link to a file that does not exist"};
  }
  const FolderLock lock(path.parent_path().string());
  if (!lock.held()) return failed(path.parent_path().string(), "lock it");
  const Result<Lines> lines = read_lines(path.string(), user);
  SKALD_RETURN_IF_ERROR(lines);
  const Result<std::string> text = changed(path.string(), *lines);
  SKALD_RETURN_IF_ERROR(text);
  return replace_file(path.string(), *text, 0600);
}

}  // namespace

Status check_file_name(const std::string& user) {
  const auto hash = auth::PasswordHash::pbkdf2("x", "salt", 1);
  SKALD_RETURN_IF_ERROR(hash);
  const auto read = auth::parse_password_file("", user + ":" + hash->text() + "\n");
  if (read && read->size() == 1 && read->front().login == user) return {};
  return Error{
      "a password file cannot hold this user name: it must not be empty, begin with # or white "
      "space, or contain a colon or a line break; the part before a / must be a tenant's name"};
}

bool is_for_mosquitto(const std::string& path) {
  const auto file = config::read_account_file(path);
  if (!file) return false;
  const auto accounts = auth::parse_password_file(path, *file);
  if (!accounts || accounts->empty()) return false;
  return std::all_of(accounts->begin(), accounts->end(), [](const auth::Account& account) {
    const auth::PasswordHash::Kind kind = account.password.kind();
    return kind == auth::PasswordHash::Kind::pbkdf2_sha512 ||
           kind == auth::PasswordHash::Kind::sha512;
  });
}

Status set_user(const std::string& path, const std::string& user, const auth::PasswordHash& hash) {
  return change(path, user,
                [&](const std::string& real, const Lines& lines) -> Result<std::string> {
                  std::string text = lines.others + user + ":" + hash.text() + "\n";
                  SKALD_RETURN_IF_ERROR(check(real, text));
                  return text;
                });
}

Status remove_user(const std::string& path, const std::string& user) {
  return change(path, user,
                [&](const std::string& real, const Lines& lines) -> Result<std::string> {
                  if (!lines.found) return Error{real + ": no user " + user};
                  return lines.others;
                });
}

}  // namespace skald::tools
