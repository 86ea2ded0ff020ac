// What a sink's target says to a batch.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace skald::sink {

struct Outcome {
  enum class Kind : std::uint8_t {
    taken,
    refused,  ///< the batch may have a bad message, or be too large; see batcher.h
    failed,   ///< the sink must wait and retry; the batch may still have arrived
  };
  /// Whether the content of the batch may have caused a failure.
  enum class Blame : std::uint8_t {
    none,     ///< any batch would have failed
    unclear,  ///< the target got the batch, and then fell silent or seemed to be down
    batch,    ///< the target got the batch, and answered with an error
  };

  Kind kind = Kind::taken;
  std::string why{};  ///< for the log and all operators, so it never quotes a message
  std::uint64_t retry_after_ms = 0;  ///< the delay that the target requests before a retry
  std::vector<bool> taken{};         ///< after a partial success, marks the rows that arrived
  /// The target's own words. They may quote a message, so they are treated as payload.
  std::string remote_text{};
  Blame blame = Blame::none;
  /// True if the batch went over a new connection, so that the target may have restarted.
  bool is_new_connection = false;
  /// True if the target is known to confirm a batch before it has written it.
  bool confirms_early = false;
  /// True if the refusal itself shows that the batch is at fault, as for its size.
  bool concerns_batch = false;
  /// True if nothing was written or tried, so that this does not show whether the target works.
  bool proves_nothing = false;
  struct BadRow {
    std::string why;
    std::string remote_text;
  };
  /// After a refusal: the rows that are to blame, by their index, if there is evidence for it.
  std::map<std::size_t, BadRow> bad_rows{};

  std::string full_text() const { return remote_text.empty() ? why : why + ": " + remote_text; }
};

}  // namespace skald::sink
