#include "tools/skald/salvage.h"

#include <cstdio>
#include <filesystem>

#include "actors/process/clock.h"
#include "actors/process/new_file.h"
#include "config/keys.h"
#include "kv/store/data_directory.h"
#include "kv/store/overlay_file_system.h"
#include "mqtt/node/salvage/salvage.h"
#include "mqtt/operations/admin/operations/views.h"
#include "mqtt/operations/restore/restore.h"
#include "tools/skald/complaints.h"

namespace skald::tools {
namespace {

Status check_paths(const SalvageArguments& arguments) {
  namespace fs = std::filesystem;
  std::error_code failed;
  if (!fs::exists(arguments.directory + "/stores", failed))
    return Error{
        arguments.directory + ": " +
        (failed ? failed.message() : "it has no folder `stores`, so there is nothing to save")};
  if (fs::exists(arguments.file, failed)) return Error{arguments.file + ": exists already"};
  const std::string file = fs::weakly_canonical(fs::absolute(arguments.file, failed), failed);
  if (file.starts_with(fs::canonical(arguments.directory, failed).string() + "/"))
    return Error{arguments.file +
                 ": must lie outside of the damaged directory, best on another disk"};
  return {};
}

/// `scratch` is the path of a new database for the work.
Result<salvage::Losses> salvage_into(actors::NewFile& target, const std::string& path,
                                     const std::string& scratch) {
  store::OverlayFileSystem view;
  const auto directory = store::DataDirectory::open_damaged(view, path, NodeId{1});
  SKALD_RETURN_IF_ERROR(directory);
  store::PosixFileSystem files;
  auto engine = store::open_disk_engine(files, {.path = scratch});
  SKALD_RETURN_IF_ERROR(engine);
  const auto work = store::DataStore::open(std::move(*engine));
  SKALD_RETURN_IF_ERROR(work);
  const Result<store::StoredClock> clock = (*directory)->read_clock();
  auto losses = salvage::salvage(
      {view, path, WallTime{clock ? clock->ahead_ms : 0}, actors::Clock::wall_ms()}, **work,
      [&target](std::string_view bytes) { return target.write(bytes); });
  if (losses && !(*directory)->soundness())
    losses->files.push_back((*directory)->soundness().error().message);
  return losses;
}

std::string text_of(const salvage::Losses& losses) {
  std::string text;
  for (const std::string& line : losses.files) text += config::escaped(line) + "\n";
  admin::Rows rows = {{"TENANT", "KIND", "NAME", "LOST"}};
  for (const auto& [owner, loss] : losses.owners) {
    std::string what = loss.messages == 0 ? ""
                                          : std::to_string(loss.messages) +
                                                (loss.messages == 1 ? " message" : " messages");
    for (const std::string& more : loss.more) what += (what.empty() ? "" : "; ") + more;
    rows.push_back({config::escaped(owner.tenant), owner.kind, config::escaped(owner.name), what});
  }
  if (rows.size() > 1) text += admin::table(rows);
  for (const std::string& line : losses.notes) text += config::escaped(line) + "\n";
  if (rows.size() == 1 && losses.notes.empty() && !losses.hits_rights) text += "Nothing is lost.\n";
  if (losses.hits_rights) {
    text +=
        "Users, roles, tokens or bans may be lost or outdated. The restored node admits no client "
        "from another machine until you have checked them, and run `skald ctl confirm`. If no user "
        "is left, clients on its own machine need no login.\n";
  }
  return text;
}

Status salvage_and_report(const SalvageArguments& arguments) {
  SKALD_RETURN_IF_ERROR(check_paths(arguments));
  actors::NewFile target(arguments.file);
  SKALD_RETURN_IF_ERROR(target.create());
  const std::string scratch = target.temporary_path() + ".d";
  const Result<salvage::Losses> losses = salvage_into(target, arguments.directory, scratch);
  std::error_code ignored;
  std::filesystem::remove_all(scratch, ignored);
  SKALD_RETURN_IF_ERROR(losses);
  store::PosixFileSystem disk;
  const auto saved = restore::verify_backup(disk, target.temporary_path());
  SKALD_RETURN_IF_ERROR(saved);
  SKALD_RETURN_IF_ERROR(target.finish());
  const std::string file = config::escaped(arguments.file);
  const auto folder = std::filesystem::weakly_canonical(arguments.directory, ignored);
  // The node of an outdated folder serves in its cluster again, which a restore would leave.
  const std::string next =
      folder.filename() == "outdated"
          ? "to look into it, start a separate node"
          : "move " + config::escaped(arguments.directory) + " away, and start the node once";
  const std::string text =
      text_of(*losses) + file + ": " + std::to_string(saved->sessions) + " sessions, " +
      std::to_string(saved->retained) + " retained messages, " + std::to_string(target.bytes()) +
      " bytes\nNext: " + next + " with `--restore " + config::shell_word(arguments.file) + "`.\n";
  std::fputs(text.c_str(), stdout);
  return {};
}

}  // namespace

CLI::App* add_salvage_command(CLI::App& app, SalvageArguments& arguments) {
  CLI::App* command = app.add_subcommand(
      "salvage", "make a backup of what can be read in a damaged data directory");
  command->add_option("directory", arguments.directory, "that of a stopped node; it is not changed")
      ->required();
  command
      ->add_option("file", arguments.file,
                   "the backup to write; its disk needs room for the data twice")
      ->required();
  return command;
}

int run_salvage(const SalvageArguments& arguments) {
  return conclude(salvage_and_report(arguments), "skald salvage: ");
}

}  // namespace skald::tools
