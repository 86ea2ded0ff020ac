// Records how far an operator has read a trace, separately for each loop of each node. Passed as
// text in ReadTrace::after and Trace::next.
//
// A pure value. The text form is meant for programs only. It consists of entries of the form
// "NODE.LOOP.NUMBER", joined by "_".
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "config/base/ids.h"

namespace skald::admin {

class TraceMarks {
 public:
  TraceMarks() = default;
  /// Parses the output of text(), ignoring what is malformed.
  explicit TraceMarks(std::string_view text);

  /// The read position on this loop of this node; 0 if nothing has been read there.
  std::uint64_t of(NodeId node, std::uint64_t loop) const;
  void set(NodeId node, std::uint64_t loop, std::uint64_t number);
  /// Merges `others` in. Read positions only grow, so the higher one wins for each loop.
  void add(const TraceMarks& others);
  std::string text() const;

 private:
  // Read positions, keyed by node and loop.
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::uint64_t> numbers_;
};

}  // namespace skald::admin
