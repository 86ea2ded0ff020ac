// Collects the result of an import: TOML tables, and a row for each line of the old file that tells
// the operator what became of that line.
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
  Rule rule = Rule::taken;
  std::string place;
  std::string old;   // the Mosquitto setting, such as "max_inflight_messages 20"
  std::string now;   // what it became, such as "[mqtt] max_inflight = 20"; may be empty
  std::string note;  // explains how Skald differs, or what to do instead
};

/// Formats the line for the import report. Passwords are omitted. So are the values of unknown
/// options and plug-in options, which might be passwords.
std::string shown(const Line& line);

/// One table of the new file. If a key is set twice, the last value wins.
class Table {
 public:
  explicit Table(std::string title) : title_(std::move(title)) {}

  /// Sets `key` to `value`, which must be in TOML syntax. `origin` is written as a comment on it.
  void set(std::string_view key, std::string value, std::string origin);
  /// The same, unless the key is set.
  void complete(std::string_view key, std::string value, std::string origin);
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
