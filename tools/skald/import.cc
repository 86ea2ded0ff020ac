#include "tools/skald/import.h"

#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <optional>
#include <utility>

#include "actors/process/new_file.h"
#include "config/endpoint.h"
#include "config/file.h"
#include "config/keys.h"
#include "config/load.h"
#include "config/mosquitto/broker.h"
#include "config/mosquitto/file.h"
#include "config/mosquitto/translate.h"
#include "mqtt/access/auth/load_directory.h"
#include "mqtt/access/auth/mosquitto_files.h"
#include "mqtt/connectors/mosquitto/db_file.h"
#include "tools/skald/certificate_chain.h"
#include "tools/skald/complaints.h"
#include "tools/skald/import_state.h"
#include "tools/skald/import_users.h"
#include "tools/skald/service_user.h"
#include "tools/skald/sqlite_file.h"

namespace skald::tools {

namespace {

namespace fs = std::filesystem;
namespace old = config::mosquitto;

/// Reads the folder's *.conf files. Files below `base` get relative names.
Result<std::vector<config::ConfigFile>> read_folder(const std::string& folder,
                                                    const fs::path& base) {
  std::error_code failed;
  std::vector<std::string> names;
  for (fs::directory_iterator at(folder, failed), end; !failed && at != end; at.increment(failed)) {
    const std::string name = at->path().filename().string();
    if (name.size() > 5 && name.ends_with(".conf")) names.push_back(name);
  }
  if (failed) return Error{folder + ": " + failed.message()};
  old::sort_included(names);
  std::vector<config::ConfigFile> files;
  for (const std::string& name : names) {
    auto file = config::read_config_file((fs::path(folder) / name).string());
    SKALD_RETURN_IF_ERROR(file);
    const std::string below = fs::path(file->name).lexically_relative(base).string();
    if (!below.empty() && !below.starts_with("..")) file->name = below;
    files.push_back(std::move(*file));
  }
  return files;
}

std::string resolve(const std::string& host) {
  if (config::is_address(host)) return host;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (getaddrinfo(host.c_str(), nullptr, &hints, &found) != 0) return {};
  char text[NI_MAXHOST] = {};
  const int failed =
      getnameinfo(found->ai_addr, found->ai_addrlen, text, sizeof text, nullptr, 0, NI_NUMERICHOST);
  freeaddrinfo(found);
  return failed != 0 ? std::string() : text;
}

std::string read_all(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// The first bytes of the file, enough to recognise a database.
std::string head_of(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string head(kSqliteMagic.size(), '\0');
  file.read(head.data(), static_cast<std::streamsize>(head.size()));
  head.resize(static_cast<std::size_t>(file.gcount()));
  return head;
}

/// Reports how each line of Mosquitto's configuration was translated, grouped by outcome. The most
/// important groups come last, so that they stay on the screen.
void print_rows(const std::vector<old::Row>& rows) {
  constexpr std::pair<old::Rule, const char*> kGroups[] = {
      {old::Rule::needless, "Not needed"},
      {old::Rule::taken, "Taken"},
      {old::Rule::other, "Imported with another name or meaning"},
      {old::Rule::missing, "MISSING"},
      {old::Rule::guards,
       "REFUSED, because it would be less secure than before, or would not work"}};
  std::size_t place = 0;
  std::size_t line = 0;
  for (const old::Row& row : rows) {
    place = std::max(place, std::min<std::size_t>(row.place.size(), 40));
    line = std::max(line, std::min<std::size_t>(row.old.size(), 50));
  }
  for (const auto& [rule, title] : kGroups) {
    bool begun = false;
    for (const old::Row& row : rows) {
      if (row.rule != rule) continue;
      if (!std::exchange(begun, true)) std::fprintf(stderr, "%s\n", title);
      std::string text = row.now;
      if (!row.note.empty())
        text += (text.empty() ? "" : "  (") + row.note + (text.empty() ? "" : ")");
      std::fprintf(stderr, "  %-*s  %-*s  %s\n", static_cast<int>(place),
                   config::escaped(row.place).c_str(), static_cast<int>(line), row.old.c_str(),
                   config::escaped(text).c_str());
    }
    if (begun) std::fputc('\n', stderr);
  }
}

/// Validates the translated configuration, and the account files that it names, as a node would.
Status check(const std::string& name, const old::Translation& made) {
  config::LoadRequest request;
  request.file = config::ConfigFile{name, made.toml};
  const auto loaded = config::load(request);
  SKALD_RETURN_IF_ERROR(loaded);
  const auto users = auth::load_directory(loaded->options, config::read_account_file, 0, 0);
  SKALD_RETURN_IF_ERROR(users);
  std::vector<std::string> warnings = loaded->warnings;
  warnings.insert(warnings.end(), (*users)->warnings().begin(), (*users)->warnings().end());
  const std::string& passwords = loaded->options.auth.password_file;
  const auto listed = config::read_account_file(passwords);
  const auto accounts = auth::parse_password_file(passwords, listed ? *listed : std::string());
  for (const auth::Account& account : accounts ? *accounts : std::vector<auth::Account>()) {
    if (!account.login.contains('/')) continue;
    warnings.push_back(account.origin + ": " + account.login + " is a user of the tenant " +
                       account.identity->tenant + " here, and is isolated from other tenants");
  }
  for (std::string& line : unreadable_for_service(loaded->options)) {
    warnings.push_back(std::move(line));
  }
  for (const std::string& line : warnings) warn(line);
  return {};
}

/// Writes the translated configuration. The file is never world-readable, because it may contain a
/// bridge's password. An existing file is renamed to FILE.old, and the new file inherits its owner,
/// its group, and the owner and group permissions.
Status write_file(const std::string& path, const std::string& text) {
  struct stat before{};
  const bool replaces = stat(path.c_str(), &before) == 0;
  const std::string kept = path + ".old";
  if (replaces && !S_ISREG(before.st_mode)) return Error{path + ": is not a regular file"};
  actors::NewFile file(path);
  Status done = file.create();
  if (done && replaces) {
    done = file.share(before.st_uid, before.st_gid, before.st_mode & 0770);
  } else if (const std::optional<gid_t> service = group_of_service(); done && service) {
    done = file.share(geteuid(), *service, 0640);
  }
  if (done) done = file.write(text);
  if (!done) return done;
  if (replaces) {
    std::error_code failed;
    if (fs::exists(kept, failed)) {
      return Error{path + " and " + kept + " exist; move one of them away"};
    }
    fs::rename(path, kept, failed);
    if (failed) return Error{path + ": " + failed.message()};
    std::fprintf(stderr, "%s was there; it is %s now\n", path.c_str(), kept.c_str());
  }
  return file.finish();
}

/// Prints the translated configuration, which may hold passwords. If standard output is redirected
/// to a file, first removes other users' access to that file.
Status print_result(const std::string& text) {
  struct stat out{};
  const bool is_open_file =
      fstat(STDOUT_FILENO, &out) == 0 && S_ISREG(out.st_mode) && (out.st_mode & S_IRWXO) != 0;
  if (is_open_file && fchmod(STDOUT_FILENO, out.st_mode & 0770) != 0) {
    return Error{"standard output is a file that other users may read; use -o"};
  }
  const bool printed = std::fputs(text.c_str(), stdout) >= 0 && std::fflush(stdout) == 0;
  return printed ? Status() : Status(Error{"standard output cannot be written"});
}

Status run_database(const ImportArguments& arguments, const Result<mosquitto::Database>& database) {
  SKALD_RETURN_IF_ERROR(database);
  if (!arguments.out.empty() || !arguments.from.empty()) {
    return Error{arguments.file + " is a database; --out and --from are for mosquitto.conf"};
  }
  config::LoadRequest request;
  if (!arguments.data.empty()) {
    request.overrides.push_back({"--data", "node", "data_dir", arguments.data});
  }
  if (arguments.config.empty()) {
    return Error{
        "name the node's configuration with --config: the sessions are assigned to its users"};
  }
  auto file = config::read_config_file(arguments.config);
  SKALD_RETURN_IF_ERROR(file);
  request.file = std::move(*file);
  const auto loaded = config::load(request);
  return loaded ? import_state(*database, loaded->options) : Status(loaded.error());
}

Status run_dynamic_security(const ImportArguments& arguments) {
  if (arguments.data.empty() || !(arguments.out + arguments.from + arguments.config).empty()) {
    return Error{arguments.file +
                 " has users: name the directory of a running node with --data; --out, --from and "
                 "--config have no use"};
  }
  const Status done = import_dynamic_security(read_all(arguments.file), arguments.data);
  return done ? done : Error{arguments.file + ": " + done.error().message};
}

Status run(const ImportArguments& arguments) {
  const std::string head = head_of(arguments.file);
  if (head.starts_with('{')) return run_dynamic_security(arguments);
  if (head.starts_with(kSqliteMagic)) return run_database(arguments, read_sqlite(arguments.file));
  if (head.starts_with(mosquitto::kMagic)) {
    const std::string text = read_all(arguments.file);  // the parsed messages point into `text`
    return run_database(arguments, mosquitto::read_database(text));
  }
  auto file = config::read_config_file(arguments.file);
  SKALD_RETURN_IF_ERROR(file);
  if (!arguments.config.empty()) {
    return Error{arguments.file +
                 " is not a database, so --config has no use; -o names the file to write"};
  }
  const fs::path path = fs::absolute(arguments.file);
  file->name = path.filename().string();
  const auto lines = old::read_lines(*file, [&path](const std::string& folder) {
    return read_folder(folder, path.parent_path());
  });
  SKALD_RETURN_IF_ERROR(lines);
  const bool first_version = arguments.from.starts_with("1");
  const auto broker = old::understand(*lines, first_version);
  SKALD_RETURN_IF_ERROR(broker);
  old::Request request{.first_version = first_version, .resolve = resolve, .chain = chain_file};
  if (!arguments.data.empty()) {
    request.data_dir = fs::absolute(arguments.data).lexically_normal().string();
  }
  const auto made = old::translate(*broker, request);
  SKALD_RETURN_IF_ERROR(made);
  print_rows(made->rows);
  const std::string name = arguments.out.empty() ? "skald.toml" : arguments.out;
  if (const Status good = check(name, *made); !good) {
    return Error{good.error().message + "\nSkald would not start with this. Nothing was written."};
  }
  if (arguments.out.empty()) return print_result(made->toml);
  SKALD_RETURN_IF_ERROR(write_file(arguments.out, made->toml));
  std::fprintf(stderr, "Written: %s. Stop Mosquitto, then: skald node --config %s\n",
               config::escaped(name).c_str(), config::shell_word(name).c_str());
  return {};
}

}  // namespace

CLI::App* add_import_command(CLI::App& app, ImportArguments& arguments) {
  CLI::App* command =
      app.add_subcommand("import", "import the configuration or the state of Mosquitto");
  command
      ->add_option("file", arguments.file,
                   "mosquitto.conf; dynamic-security.json; or mosquitto.db or its SQLite database, "
                   "with sessions and messages")
      ->required();
  command->add_option("-o,--out", arguments.out, "file to write; without it, to standard output");
  command->add_option("--data", arguments.data,
                      "Skald's data directory; defaults to /var/lib/skald if Mosquitto used "
                      "persistence, or for a database to the one in --config");
  command->add_option("--config", arguments.config,
                      "with mosquitto.db: the node's configuration file; the node may be running");
  command
      ->add_option("--from", arguments.from,
                   "version of Mosquitto (default 2); 1.x allows anonymous clients by default")
      ->check([](const std::string& version) {
        const std::string major = version.substr(0, version.find('.'));
        return std::string(major == "1" || major == "2" ? "" : "must be like 1, 1.6 or 2.0");
      });
  return command;
}

int run_import(const ImportArguments& arguments) { return conclude(run(arguments)); }

}  // namespace skald::tools
