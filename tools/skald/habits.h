// Accepts commands as people type them from habit: `user list` means `users`, `remove` is `delete`,
// and a rule is a sink.
#pragma once

#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/descriptor.h"

namespace skald::tools {

/// The index of the first word after the options; at least the size if there is none.
inline std::size_t command_in(const std::vector<std::string>& words) {
  std::size_t at = 0;
  while (at < words.size() && words[at].starts_with('-'))
    at += words[at] == "--json" || words[at].contains('=') ? 1 : 2;
  return at;
}

/// Rewrites the words that follow `skald ctl`, or those of a line in the console.
inline void rewrite_habits(std::vector<std::string>& words) {
  const std::size_t at = command_in(words);
  if (at < words.size() && (words[at] == "rule" || words[at] == "rules"))
    words[at].replace(0, 4, "sink");
  if (at + 1 >= words.size()) return;
  for (const char* verb : {"delete", "remove"}) {
    const bool erases = words[at + 1] == "delete" || words[at + 1] == "remove";
    if (erases && admin::find_descriptor(words[at] + "-" + verb) != nullptr) words[at + 1] = verb;
  }
  if (words[at + 1] != "list") return;
  const std::string plural = words[at] + "s";
  if (admin::find_descriptor(plural) == nullptr && plural != "nodes" && plural != "ranges") return;
  words[at] = plural;
  words.erase(words.begin() + static_cast<std::ptrdiff_t>(at + 1));
}

}  // namespace skald::tools
