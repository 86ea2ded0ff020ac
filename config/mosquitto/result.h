// The result of an import while it is written: TOML tables, and a row for each line of the old
// file, so that the operator sees what became of it.
//
// Pure.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/mosquitto/file.h"
#include "config/mosquitto/options.h"

namespace skald::config::mosquitto {

struct Row {
  Fate fate = Fate::taken;
  std::string place;
  std::string old;   // "max_inflight_messages 20"
  std::string now;   // "[mqtt] max_inflight = 20"; empty: nothing
  std::string note;  // the difference, or what to do instead
};

/// The line as a row may show it. Of options that hold a password, or may hold one because they are
/// unknown (those of plug-ins, too), only the name.
std::string shown(const Line& line);

/// One table of the new file. A key that is set again has its last value.
class Table {
 public:
  explicit Table(std::string title) : title_(std::move(title)) {}

  /// `value` is TOML. `origin` becomes a comment.
  void set(std::string_view key, std::string value, std::string origin);
  bool empty() const { return entries_.empty(); }
  std::string text() const;

 private:
  struct Entry {
    std::string key;
    std::string value;
    std::string origin;
  };

  std::string title_;  // "[mqtt]"
  std::vector<Entry> entries_;
};

}  // namespace skald::config::mosquitto
