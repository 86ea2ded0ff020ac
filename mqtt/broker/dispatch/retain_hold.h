// Holds publishes that need a commit before they are dispatched (design.md section 5): a retained
// message until it is stored, and a QoS 2 publish of a persistent session until its inbox has
// accepted it.
//
// A publish with RETAIN is matched after its commit, so every subscriber gets it, either live or as
// a retained message. Later publishes of the same publisher wait, too, to preserve their order.
// Several commits may be in flight at once.
//
// A retained QoS 2 publish of a persistent session needs two commits, in order. First the
// publisher's inbox records (accepts) it, and then it is stored as retained. The record lets any
// node recognise a resent copy, which could otherwise overwrite a newer retained message.
//
// Owned by broker::HeldPublishes. Held bytes count against the publisher's credit
// (BackPressure::lend), which bounds them.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/container/inlined_vector.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "mqtt/protocol/publication.h"
#include "mqtt/state/retain/types.h"

namespace skald::dispatch {

/// Limit on the bytes of retained messages in one command.
inline constexpr std::size_t kBytesPerStore = 1 << 20;

class RetainHold {
 public:
  struct Held {
    mqtt::PublicationRef publication;
    std::uint64_t session = 0;
    bool retains = false;
    std::uint64_t number = 0;  // increases with each held publish
    std::uint32_t awaits = 0;  // commits still outstanding
    retain::StoreResult result = retain::StoreResult::done;
    std::uint64_t retain_number = 0;  // set once the message is stored
    // True if the publisher's inbox has refused this publish, or an earlier one that it waited
    // behind.
    bool refused = false;
    bool awaits_inbox = false;
    mqtt::TimeMs due_ms = 0;
  };

  /// True if the session has held publishes, so that its next publish must wait behind them.
  bool holds(std::uint64_t session) const { return !queues_.empty() && queues_.contains(session); }
  /// Options for hold().
  struct Options {
    bool may_retain = true;   // if not, a publish with RETAIN only waits behind earlier ones
    bool accept = false;      // if set, the publish is held until accepted() is called for it
    mqtt::TimeMs due_ms = 0;  // of a will; see retain::Store::Will
  };
  /// Holds a publish until its commits are done and the session's earlier publishes are released.
  /// If it is retained, take_to_store() later returns it for storing.
  std::uint64_t hold(std::uint64_t session, mqtt::PublicationRef publication,
                     const Options& options);

  /// The number of retained publishes that are held.
  std::size_t retained() const { return retained_; }

  bool has_to_store() const { return !to_store_.empty(); }
  /// Returns the publications for the next store command, in order. `command` is an id that the
  /// caller chooses. The result has at most kBytesPerStore bytes, unless it is a single
  /// publication.
  /// Requires: has_to_store().
  std::vector<mqtt::PublicationRef> take_to_store(std::uint64_t command);
  /// The wills among the publications that take_to_store() has returned for this command.
  std::vector<retain::Store::Will> wills_in(std::uint64_t command) const;
  /// Takes the results of a store command; publications without a result were refused. Commands may
  /// be answered in any order. Returns the publishes that may now be dispatched, in each
  /// publisher's order.
  std::vector<Held> stored(std::uint64_t command, const retain::Reply& reply);
  /// Reports the inbox's answer for publish `number`: accepted if `ok`, and otherwise refused for
  /// good.
  std::vector<Held> accepted(std::uint64_t session, std::uint64_t number, bool ok);

 private:
  struct WaitQueue {
    /// The session's held publishes, oldest first.
    std::span<Held> held() { return {all.data() + released, all.size() - released}; }

    absl::InlinedVector<Held, 1> all;  // most publishers have only one under way
    std::size_t released = 0;          // so many at the front of `all` are no longer held
    std::uint64_t passed = 0;  // the Held::number of the last publish that pass_to_store() handled
  };
  struct Place {
    std::uint64_t session = 0;
    std::uint64_t number = 0;
    mqtt::TimeMs due_ms = 0;
  };

  Held& find(std::uint64_t session, std::uint64_t number);
  void pass_to_store(WaitQueue& queue);
  void release(std::uint64_t session, std::vector<Held>& ready);

  absl::flat_hash_map<std::uint64_t, WaitQueue> queues_;  // by session
  std::deque<std::pair<Place, mqtt::PublicationRef>> to_store_;
  // The publishes in each unanswered store command, by command id.
  absl::flat_hash_map<std::uint64_t, std::vector<Place>> storing_;
  std::size_t retained_ = 0;
  std::uint64_t last_number_ = 0;
};

}  // namespace skald::dispatch
