// Which QoS 2 publishes of persistent sessions the range has stored or cleared a message for.
//
// A client that has seen no PUBREC sends such a publish again, perhaps after another client has
// written to the topic. Stored a second time, it would win over that later write. Publishes of one
// session come in the order of their sequences, so the highest one for each topic is enough.
//
// A part of the state machine. Each pair of topic and publisher is a record of its own, in front of
// the messages of its tenant. Key: ordered tenant | ordered "" | ordered topic | be64 publisher
// node | be64 session. Value: u8 version (1) | varint sequence.
//
// Bound: kMax pairs. Beyond that the one with the lowest sequence is forgotten, which is of the
// session that was taken up first; a publish that it repeats may win again.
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
#include "mqtt/publication.h"

namespace skald::retain {

class StoredPublishes {
 public:
  static constexpr std::size_t kMax = 100'000;

  /// It was stored before.
  bool has(const mqtt::Publication& publication) const;
  /// It is stored now. What that changes is written by take_writes().
  void add(const mqtt::Publication& publication, const range::Boundary& boundary);
  void take_writes(std::vector<range::Write>& writes);

  void boundary_changed(const range::Boundary& boundary);
  void clear() { *this = {}; }
  Status load(const range::Record& record);
  std::size_t size() const { return highest_.size(); }

 private:
  void set(const std::string& key, std::uint64_t sequence);
  void forget(const std::string& key);

  std::map<std::string, std::uint64_t, std::less<>> highest_;  // sequence, by key
  std::set<std::pair<std::uint64_t, std::string>> by_sequence_;
  std::set<std::string> changed_;  // keys, since take_writes()
};

}  // namespace skald::retain
