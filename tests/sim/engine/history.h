// Records, for each key, the requests that clients send to the simulated stores and the replies
// that they get. At the end of a run, this history is checked for linearizability.
//
// A write returns the previous value, so it counts as a successful compare-and-swap. An unanswered
// write may or may not have happened.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "tests/chaos/linearizable/linearizable.h"
#include "tests/sim/engine/outcome.h"

namespace skald::sim {

class History {
 public:
  void write_asked(std::uint64_t client, std::uint64_t op, const std::string& key, Micros now);
  void write_told(std::uint64_t client, std::uint64_t op, const std::string& before, Micros now);
  /// Records a read that has been answered. Unanswered reads are not part of the history.
  void read(const std::string& key, const std::string& value, Micros asked, Micros told);

  Violation check() const;

 private:
  struct Write {
    std::string key;
    std::size_t place = 0;  ///< index into the key's operations
  };

  std::map<std::string, std::vector<checker::Operation>> keys_;
  /// Writes that have not been answered yet, keyed by client and operation number.
  std::map<std::pair<std::uint64_t, std::uint64_t>, Write> open_;
};

}  // namespace skald::sim
