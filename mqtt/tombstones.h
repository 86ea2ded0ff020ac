// What a state machine remembers, so that a command that comes late or again undoes nothing: for
// each key, the highest number up to which commands are outdated.
//
// A part of a state machine. Each key is a record of its own. Value: u8 version (1) | varint
// number. Numbers are incarnations and sequences, which grow with time. No clock ends a tombstone:
// a command is late for seconds at most, because ranges take none of a liveness epoch that has
// ended.
//
// Bound: kMax keys. Beyond that the one with the lowest number is forgotten, and a command that it
// had outdated would take effect.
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

  bool outdates(std::string_view key, std::uint64_t number) const;
  /// What that changes is written by take_writes().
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
  std::set<std::string> changed_;  // keys, since take_writes()
};

}  // namespace skald::mqtt
