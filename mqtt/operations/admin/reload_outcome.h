// The outcome of a reload, and what `skald ctl reload` says about it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/question.h"
#include "mqtt/setup/file.h"

namespace skald::admin {

struct ReloadOutcome {
  /// Of the settings in effect; see digests_of() in actors/process/watched_files.h.
  std::shared_ptr<const std::map<std::string, std::string>> digests;
  std::string error;                       ///< why the last reload failed; empty if it succeeded
  std::vector<std::string> needs_restart;  ///< changed settings that apply only after a restart
  std::string skipped{};  ///< the edits of definitions that have not taken effect, one a line
  std::vector<std::string> listeners{};  ///< see config::ListenerChange::text()

  Answer answer() const {
    if (!error.empty()) return Refused{"the old configuration is kept: " + error};
    std::string text = "reloaded";
    for (const std::string& line : listeners) text += "; " + line;
    for (const std::string& key : needs_restart) text += "; needs a restart: " + key;
    return skipped.empty() ? Answer(Done{text}) : Refused{text + ", except for:" + skipped};
  }
};

/// For ReloadOutcome::skipped. `outcome` is null if the cluster has not taken the edits in time.
inline std::string skipped_edits(const setup::FileOutcome* outcome) {
  if (outcome == nullptr) return "\nthe definitions, which follow when the cluster can store them";
  std::string lines;
  for (const auto& one : outcome->conflicts) {
    if (one.is_new) lines += "\n" + one.title + ": " + one.detail;
  }
  return lines;
}

}  // namespace skald::admin
