// Reads the lines of mosquitto.conf and of the folders that it includes, as Mosquitto reads them.
//
// It does no I/O: the caller supplies an Include callback that reads the folders.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/load.h"

namespace skald::config::mosquitto {

/// One line of the file, such as "max_queued_messages 100", with its location.
struct Line {
  std::string place;  // "mosquitto.conf:12"
  // The index of the file that contains the line. Needed because a listener's section ends at the
  // end of its file.
  std::size_t file = 0;
  std::string name;
  std::string rest;  // the value as text, without white space around it

  /// The first word of the value. For options that take one word, the rest may be a comment.
  std::string word() const { return rest.substr(0, rest.find(' ')); }
};

/// A callback that reads the `*.conf` files in a folder, and returns them in Mosquitto's order (see
/// sort_included()).
using Include = std::function<Result<std::vector<ConfigFile>>(const std::string& folder)>;

/// Sorts case-insensitively. If two names differ only in case, capitals come first.
void sort_included(std::vector<std::string>& names);

/// Returns the option lines of `file` and of the files that it includes. Fails if an option is
/// unknown or has no value; the error lists those lines.
Result<std::vector<Line>> read_lines(const ConfigFile& file, const Include& include);

}  // namespace skald::config::mosquitto
