// Publishes that wait for something to be committed before they are handed to anyone (design.md
// section 5): a retained message to be stored, a QoS 2 publish of a persistent session to be
// accepted by its inbox.
//
// A publish with RETAIN is matched after its commit: every subscriber gets it by one way or the
// other. Later publishes of the same publisher wait, too, so that its order holds; commits of
// several go on side by side.
//
// A publish that is to be accepted is stored only afterwards, and those behind it after it: its
// session has noted it then. So it is not stored again, perhaps over a newer one, when the client
// repeats it at another node.
//
// Owned by the loop actor. Its bytes are lent to the publisher (BackPressure::lend), which
// bounds them.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "mqtt/publication.h"
#include "mqtt/retain/types.h"

namespace skald::dispatch {

/// Bytes of retained messages in one command.
inline constexpr std::size_t kBytesPerStore = 1 << 20;

class RetainHold {
 public:
  struct Held {
    mqtt::PublicationRef publication;
    std::uint64_t session = 0;
    std::optional<std::uint32_t> ticket;  // Session::defer_acknowledge; none for QoS 0 and wills
    std::uint16_t packet_id = 0;          // of a QoS 2 publish that its inbox accepts
    std::uint64_t number = 0;             // of all that was held, rising
    std::uint32_t awaits = 0;             // commits
    retain::StoreResult result = retain::StoreResult::done;
    std::uint64_t retain_number = 0;  // once it is stored
    bool refused = false;             // its inbox would not accept it
    bool awaits_inbox = false;
  };

  /// True when a publish of this session must wait.
  bool holds(std::uint64_t session) const { return !lines_.empty() && lines_.contains(session); }
  /// How a publish is held, beside being retained.
  struct Manner {
    std::optional<std::uint32_t> ticket{};
    std::uint16_t packet_id = 0;
    bool accept = false;  // accepted() is awaited, with the number that is returned
  };
  /// A publish that waits, for the store if it is retained, for accepted(), or only for those
  /// before it. Publications to be stored come back through take_to_store().
  std::uint64_t hold(std::uint64_t session, mqtt::PublicationRef publication, const Manner& manner);

  /// How many retained publishes are held.
  std::size_t retained() const { return retained_; }

  bool has_to_store() const { return !to_store_.empty(); }
  /// The next publications to store, in order: those for one command, which the caller names. At
  /// least one; no more than kBytesPerStore unless that one has more. Requires: has_to_store().
  std::vector<mqtt::PublicationRef> take_to_store(std::uint64_t command);
  /// The results of that command, in its order; those that are missing were refused. Commands may
  /// be answered in any order. Returns what may now be dispatched, in each publisher's order.
  std::vector<Held> stored(std::uint64_t command, const retain::Reply& reply);
  /// The publish of that number is accepted, or will never be.
  std::vector<Held> accepted(std::uint64_t session, std::uint64_t number, bool ok);

 private:
  struct Line {
    std::deque<Held> held;     // by number
    std::uint64_t passed = 0;  // all up to this number have gone to the store, if they are to
  };
  struct Place {
    std::uint64_t session = 0;
    std::uint64_t number = 0;
  };

  Held& find(std::uint64_t session, std::uint64_t number);
  void pass_to_store(Line& line);
  void release(std::uint64_t session, std::vector<Held>& ready);

  absl::flat_hash_map<std::uint64_t, Line> lines_;  // by session
  std::deque<std::pair<Place, mqtt::PublicationRef>> to_store_;
  absl::flat_hash_map<std::uint64_t, std::vector<Place>> storing_;  // by command
  std::size_t retained_ = 0;
  std::uint64_t last_number_ = 0;
};

}  // namespace skald::dispatch
