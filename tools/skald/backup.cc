#include "tools/skald/backup.h"

#include <fmt/format.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "actors/backup/backup.h"
#include "actors/process/new_file.h"
#include "config/keys.h"
#include "kv/store/files.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/units.h"
#include "mqtt/operations/restore/restore.h"
#include "tools/skald/complaints.h"
#include "tools/skald/operator.h"

namespace skald::tools {

namespace {

volatile std::sig_atomic_t interrupted = 0;

Status write_to_output(std::string_view bytes) {
  store::PosixFileSystem files;
  const int failed = store::write_fully(files, STDOUT_FILENO, bytes);
  return failed < 0 ? Status(store::io_error("standard output", "write", failed)) : Status();
}

int report_failure(const Error& error) { return conclude(error, "skald ctl: "); }

}  // namespace

int back_up(const std::string& file, std::uint64_t megabytes, bool json, const AskFunction& ask) {
  if (file.empty()) return report_failure({"the name of the file is empty"});
  const bool is_piped = file == "-";
  if (is_piped && isatty(STDOUT_FILENO) == 1) {
    return report_failure(
        {"a terminal would damage the backup; redirect the output, and run `exec` without -t"});
  }
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    if (!is_piped) std::signal(signal, [](int) { interrupted = 1; });
  }
  actors::NewFile target(file);
  if (const Status created = is_piped ? Status() : target.create(); !created)
    return report_failure(created.error());
  const auto write = [&](std::string_view bytes) {
    return is_piped ? write_to_output(bytes) : target.write(bytes);
  };
  const auto made = actors::make_backup({ask, write, [] { return interrupted != 0; }, megabytes});
  if (!made) return report_failure(made.error());
  if (const Status done = is_piped ? Status() : target.finish(); !done)
    return report_failure(done.error());
  const std::string text =
      json ? fmt::format("{{\"ranges\": {}, \"bytes\": {}}}\n", made->ranges, made->bytes)
           : fmt::format("{}: {} ranges, {} bytes\n", file, made->ranges, made->bytes);
  std::fputs(text.c_str(), is_piped ? stderr : stdout);
  return 0;
}

int verify(const std::string& file, bool json) {
  store::PosixFileSystem files;
  const auto found = restore::verify_backup(files, file);
  if (!found) return report_failure(found.error());
  const std::string words = config::escaped(file) + ": ok; " + std::to_string(found->sessions) +
                            " sessions, " + std::to_string(found->retained) +
                            " retained messages, level " + std::to_string(found->level) +
                            ", last changed " + admin::time_text(found->changed_ms) + " UTC\n";
  return print(json ? admin::json_of(*found) : words);
}

}  // namespace skald::tools
