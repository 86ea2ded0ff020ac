// Tombstones keep a late or repeated command from undoing a newer one. A tombstone stores a number
// for a key. A command for that key is outdated unless it carries a higher number.
//
// This class is part of a state machine, and stores one record per key. The record's value is: u8
// version (1) | varint number. The number is an incarnation or a publisher's sequence number; both
// grow with time.
//
// Tombstones do not expire, but only recent ones matter. A command can be only seconds late,
// because ranges reject commands from an ended liveness epoch.
//
// There are at most kMax tombstones, whose keys take at most kBytesMax bytes in total. Beyond that,
// the tombstone with the lowest number is forgotten, and a command that it would have blocked takes
// effect.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/result.h"
#include "kv/range/state_machine.h"

namespace skald::mqtt {

class Tombstones {
 public:
  static constexpr std::size_t kMax = 100'000;
  static constexpr std::size_t kBytesMax = 16 << 20;

  bool outdates(std::string_view key, std::uint64_t number) const;
  /// Records that a command for `key` is outdated unless its number is greater than `number`. Does
  /// nothing if the key lies outside `boundary`. take_writes() then returns the records to put and
  /// erase.
  void add(const std::string& key, std::uint64_t number, const range::Boundary& boundary);
  void take_writes(std::vector<range::Write>& writes);

  void boundary_changed(const range::Boundary& boundary);
  void clear() { *this = {}; }
  Status load(const range::Record& record);
  bool empty() const { return highest_.empty(); }

 private:
  void set(const std::string& key, std::uint64_t number);
  void forget(const std::string& key);

  std::map<std::string, std::uint64_t, std::less<>> highest_;
  std::set<std::pair<std::uint64_t, std::string>> by_number_;
  std::size_t bytes_ = 0;          // total size of the keys
  std::set<std::string> changed_;  // keys changed since take_writes()
};

}  // namespace skald::mqtt
