// Turns the definitions of a command into the steps that bring the cluster there. Pure.
#pragma once

#include "config/base/release.h"
#include "config/load.h"
#include "mqtt/setup/file.h"

namespace skald::setup {

/// One definition changes at once, or not at all.
struct Step {
  Id id;
  State before;
  State after;

  bool changes() const { return before != after; }
  /// Each changed key, without secrets: "max_age_s = 60, was 5".
  std::vector<std::string> lines() const;
};

/// The cluster as the node that got the command sees it.
struct Present {
  Definitions definitions;
  auth::DirectoryRef users;  ///< with the records
  FileRef file;
  bool has_secrets = true;  ///< false after hide_secrets()
  std::uint32_t level = kLevelNow;
};

/// Returns a step for each of `wanted` and of `deleted`, each after those that it depends on. The
/// error has a line for each definition that is wrong.
Result<std::vector<Step>> plan(const Definitions& wanted, const std::vector<Id>& deleted,
                               const Present& present);
/// Pauses the definitions of a file that are paused in the cluster, unless the file has that key.
/// Appends a note for each.
void keep_pauses(Definitions& wanted, const Definitions& present, std::vector<std::string>& notes);
/// Leaves only what `export` shows, so that no step and no error of a plan depends on a secret or
/// path. Appends a note for each definition whose secrets are thus not compared. Such a plan must
/// not be carried out.
void hide_secrets(Present& present, const Definitions& wanted, std::vector<std::string>& notes);
/// The definitions that `wanted` lacks, of the kinds that it has.
std::vector<Id> pruned_by(const config::DefinitionsFile& wanted, const Definitions& present);

/// Appends the step's changes of records. `is_whole`: see Origin::is_applied.
Status record(const Step& step, bool is_whole, const auth::Directory& users, const File& file,
              std::uint64_t wall_ms, records::Changes& changes);

/// For a tenant whose sessions get a shorter life: those that are offline for this long will end.
std::optional<std::uint64_t> offline_s_ended_by(const Step& step);

/// The content of a queue or stream.
struct Held {
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;  ///< of a stream below level 5: as if all partitions were the fullest
  std::uint64_t oldest_age_s = 0;
};
/// Says how many messages the step would erase; empty if none.
std::string loss_of(const Step& step, const Held& held);

}  // namespace skald::setup
