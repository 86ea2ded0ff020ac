// The outcome of a reload, and what `skald ctl reload` says about it.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "mqtt/admin/operations/question.h"

namespace skald::admin {

struct ReloadOutcome {
  /// Of the settings in effect; see digests_of() in actors/process/watched_files.h.
  std::shared_ptr<const std::map<std::string, std::string>> digests;
  std::string error;                       ///< why the last reload failed; empty if it succeeded
  std::vector<std::string> needs_restart;  ///< changed settings that apply only after a restart
  std::string skipped{};  ///< the edits of definitions that have not taken effect, one a line

  Answer answer() const {
    if (!error.empty()) return Refused{"the old configuration is kept: " + error};
    std::string text = "reloaded";
    for (const std::string& key : needs_restart) text += "; needs a restart: " + key;
    return skipped.empty() ? Answer(Done{text}) : Refused{text + ", except for:" + skipped};
  }
};

}  // namespace skald::admin
