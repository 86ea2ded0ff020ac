#include "tools/skald/service_user.h"

#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <set>

namespace skald::tools {

namespace {

constexpr const char* kUser = "skald";

std::set<std::string> files_of(const config::Options& options) {
  std::set<std::string> files = {
      options.auth.password_file,       options.auth.acl_file,
      options.auth.token_file,          options.admin.login_key_file,
      options.auth.http_ca_file,        options.cluster.key_file,
      options.cluster.certificate_file, options.cluster.authority_file,
      options.admin.key_file,           options.admin.certificate_file,
      options.cluster.revoked_file,     options.auth.sql_password_file,
      options.auth.sql_ca_file,
  };
  for (const config::Listener& listener : options.listeners) {
    files.insert({listener.certificate_file, listener.key_file, listener.client_ca_file,
                  listener.revoked_file, listener.psk_file});
  }
  for (const config::BridgeOptions& bridge : options.bridges) {
    files.insert({bridge.ca_file, bridge.ca_dir, bridge.certificate_file, bridge.key_file});
  }
  for (const config::SinkOptions& sink : options.sinks) {
    files.insert({sink.ca_file, sink.certificate_file, sink.key_file, sink.password_file,
                  sink.headers_file, sink.signing_secret_file, sink.token_file});
  }
  files.erase("");
  return files;
}

/// Returns true if `user` can read the file. The test runs in a child process as that user, so that
/// folder permissions and ACLs are taken into account.
bool can_read(const passwd& user, const std::string& file) {
  const pid_t child = fork();
  if (child == 0) {
    const bool became = initgroups(user.pw_name, user.pw_gid) == 0 && setgid(user.pw_gid) == 0 &&
                        setuid(user.pw_uid) == 0;
    _exit(became && access(file.c_str(), R_OK) != 0 ? 1 : 0);
  }
  int status = 0;
  return child < 0 || waitpid(child, &status, 0) != child || status == 0;
}

}  // namespace

std::vector<std::string> unreadable_for_service(const config::Options& options) {
  const passwd* user = geteuid() == 0 ? getpwnam(kUser) : nullptr;
  std::vector<std::string> lines;
  if (user == nullptr) return lines;
  for (const std::string& file : files_of(options)) {
    if (access(file.c_str(), R_OK) == 0 && !can_read(*user, file)) {
      lines.push_back(file + ": the service cannot read it; it runs as the user " + kUser +
                      ": chgrp " + kUser + ", and chmod g+r");
    }
  }
  return lines;
}

std::optional<gid_t> group_of_service() {
  const passwd* user = geteuid() == 0 ? getpwnam(kUser) : nullptr;
  return user == nullptr ? std::nullopt : std::optional(user->pw_gid);
}

FutureOwner owner_of(const std::string& directory) {
  if (geteuid() != 0) return {};
  struct stat found{};
  if (stat(directory.c_str(), &found) == 0) return {true, found.st_uid, found.st_gid};
  const passwd* user = getpwnam(kUser);
  if (user == nullptr) return {};
  return {true, user->pw_uid, user->pw_gid};
}

Status give_to(const FutureOwner& owner, const std::string& directory) {
  if (!owner.known) return {};
  const auto give = [&owner](const std::filesystem::path& path) {
    return lchown(path.c_str(), owner.user, owner.group) == 0;
  };
  std::error_code failed;
  bool given = give(directory);
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory, failed)) {
    given = give(entry.path()) && given;
  }
  if (given && !failed) return {};
  return Error{directory + ": cannot be given to the user of the service; use chown -R"};
}

}  // namespace skald::tools
