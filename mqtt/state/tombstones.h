// Tombstones keep a late or repeated command from undoing a newer one. A tombstone stores a number
// for a key. A command for that key is outdated unless it carries a higher number.
//
// This class is part of a state machine, and stores one record per key. The number is an
// incarnation or a publisher's sequence number; both grow with time.
//
// A node's command can be only seconds late, because ranges reject commands from an ended liveness
// epoch. So the tombstones of routes expire, except for streams. Those of retained messages do not,
// because a client can resend a publish after any time.
//
// There are at most kMax tombstones, whose keys take at most kBytesMax bytes in total. Beyond that,
// the oldest tombstone is forgotten, and a command that it would have blocked takes effect.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "config/base/result.h"
#include "kv/range/state_machine.h"

namespace skald::mqtt {

class Tombstones {
 public:
  static constexpr std::size_t kMax = 100'000;
  static constexpr std::size_t kBytesMax = 16 << 20;
  static constexpr std::uint64_t kKeepMs = 10 * 60 * 1000;
  static constexpr std::size_t kExpiredAtOnce = 256;

  bool outdates(std::string_view key, std::uint64_t number) const;
  /// Records that a command for `key` is outdated unless its number is greater than `number`. Does
  /// nothing if the key lies outside `boundary`. take_writes() then returns the records to put and
  /// erase. `until_ms` is for expire(), and requires level 4.
  void add(const std::string& key, std::uint64_t number, const range::Boundary& boundary,
           std::uint64_t until_ms = 0);
  /// Forgets up to kExpiredAtOnce tombstones whose time is over. A tombstone without a time gets
  /// kKeepMs from now. Requires: level 4.
  void expire(std::uint64_t now_ms);
  void take_writes(std::vector<range::Write>& writes);

  void boundary_changed(const range::Boundary& boundary);
  void clear() { *this = {}; }
  Status load(const range::Record& record);
  bool empty() const { return highest_.empty(); }

 private:
  struct Tombstone {
    std::uint64_t number = 0;
    std::uint64_t until_ms = 0;  ///< 0: none

    void fields(auto& f) {
      f(number);
      if (f.since(4)) f(until_ms);
    }
  };

  void set(const std::string& key, Tombstone tombstone);
  void forget(const std::string& key);

  std::map<std::string, Tombstone, std::less<>> highest_;
  std::set<std::tuple<std::uint64_t, std::uint64_t, std::string>> by_age_;  // until_ms, number, key
  std::size_t bytes_ = 0;          // total size of the keys
  std::set<std::string> changed_;  // keys changed since take_writes()
};

}  // namespace skald::mqtt
