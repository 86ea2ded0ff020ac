// Back-pressure: stops reading from a publisher while one of its receivers is behind.
//
// When a publisher sends a message to a receiver that cannot keep up (Session::behind), we stop
// reading from the publisher. Reading resumes when the receiver has caught up, is gone, or has
// timed out. A receiver that has timed out is marked *slow* until it catches up. Nobody waits for a
// slow receiver, and messages that exceed its limits are dropped.
//
// Nobody waits long for deliveries of QoS 0. A receiver times out for those after kQos0WaitMs, and
// then stays slow until its output is empty. A publisher waits for them only that long over all
// receivers, and earns the time back slowly. Options::waits_for_qos0 switches this paragraph off.
//
// A publisher on another loop is told to pause. Once its receivers have caught up, this loop
// confirms its batch (returns the Credit), and the publisher resumes. A publisher on another node
// is paused while it is listed in held_elsewhere().
//
// Messages that arrive before the publisher is paused are accepted even above the receiver's
// message limit (Session::enqueue). The byte limit still applies.
//
// Owned by the loop's dispatch core. Costs nothing while nobody is behind.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "mqtt/broker/dispatch/pause.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/publication.h"

namespace skald::dispatch {

/// The reply to a batch from another loop, for flow control. It either confirms the batch, whose
/// bytes then no longer count as in flight, or says that the confirmation will come later.
struct Credit {
  enum class News : std::uint8_t {
    returned,
    delayed,        // not confirmed yet, because a receiver is behind; pause the publisher
    returned_late,  // confirmed after an earlier `delayed`; resume the publisher
  };

  std::uint16_t loop = 0;
  std::uint64_t publisher = 0;  // the publisher's session; 0: nobody waits for the credit
  std::uint64_t bytes = 0;
  News news = News::returned;
  bool qos0 = false;  // the delay is for deliveries of QoS 0; it keeps no bytes
};

/// Identifies a publisher that is connected to another node.
struct RemotePublisher {
  LivenessEpoch epoch;
  std::uint16_t loop = 0;
  std::uint64_t session = 0;  // the session number, or 0 if there is no publisher to pause

  auto operator<=>(const RemotePublisher&) const = default;
};

class BackPressure {
 public:
  struct Options {
    mqtt::TimeMs slow_receiver_timeout_ms = 2000;
    std::uint64_t publisher_credit_bytes = 1024 * 1024;
    bool waits_for_qos0 = false;
  };

  static constexpr std::uint64_t kCreditsOfLoop = 8;
  static constexpr mqtt::TimeMs kQos0WaitMs = 1000;
  static constexpr mqtt::TimeMs kQos0EarnMs = 50'000;

  explicit BackPressure(const Options& options) : options_(options) {}
  BackPressure(const BackPressure&) = delete;
  BackPressure& operator=(const BackPressure&) = delete;
  ~BackPressure() { detach_pauses(); }

  /// Pauses a publisher on this loop until `receiver` has caught up. These three functions ignore a
  /// receiver that is slow, or not behind for what has pressed it (Session::pressed_by).
  void wait(session::Session& publisher, session::Session& receiver, mqtt::TimeMs now_ms);
  /// Delays the confirmation of another loop's batch until `receivers` have caught up.
  /// take_credits() then returns the confirmation.
  void wait(const Credit& batch, const std::vector<session::Session*>& receivers,
            mqtt::TimeMs now_ms);
  /// Makes a publisher on another node wait for `receiver`.
  void wait(const RemotePublisher& publisher, session::Session& receiver, mqtt::TimeMs now_ms);
  /// The waiting publishers of other nodes, each with the number of receivers that it waits for.
  const std::map<RemotePublisher, std::uint32_t>& held_elsewhere(bool qos0) const {
    return elsewhere_[qos0];
  }
  /// True if the publishers in held_elsewhere() have changed since the last call.
  bool take_news() { return std::exchange(has_news_, false); }

  /// Counts `bytes` from `publisher` as in flight to other loops, nodes or ranges. The publisher is
  /// paused while it has more than publisher_credit_bytes in flight.
  ///
  /// The whole loop has a budget of kCreditsOfLoop * publisher_credit_bytes. When that is exceeded,
  /// each publisher gets an equal share of it. So under overload, messages wait unread in the
  /// sockets, where they cannot time out.
  void lend(session::Session& publisher, std::uint64_t bytes);
  void give_back(session::Session& publisher, std::uint64_t bytes);
  /// Handles the Credit that another loop sends back for a batch of this publisher's messages.
  void hear(session::Session& publisher, const Credit& credit);

  /// Pauses the publisher until the result is destroyed. Returns null if its session is closed.
  [[nodiscard]] PausePtr pause(session::Session& publisher, PauseReason reason);
  /// One of the reasons why the publisher is paused, if it is.
  std::optional<PauseReason> why_paused(const session::Session& publisher) const;
  /// Makes the destruction of all existing pauses harmless. Call it before a loop is destroyed,
  /// because its sessions may be gone without forget().
  void detach_pauses();
  /// Adds the session to take_released() unless it is still blocked. Call this when the session has
  /// finished waiting for something outside this class, such as a SUBSCRIBE.
  void resume(session::Session& session);

  /// Call when the receiver's socket or client has accepted data.
  void progressed(session::Session& receiver);
  /// Marks receivers that have timed out as slow.
  void tick(mqtt::TimeMs now_ms);
  /// Forgets an ended session, both as a receiver and as a publisher.
  void forget(session::Session& session);

  /// Publishers of this loop that may resume.
  std::vector<session::Session*> take_released() { return std::exchange(released_, {}); }
  bool has_released() const { return !released_.empty(); }
  std::vector<Credit> take_credits() { return std::exchange(credits_, {}); }
  bool has_credits() const { return !credits_.empty(); }

  /// The receivers for which publishers wait now, except for the short waits of QoS 0.
  std::vector<const session::Session*> awaited() const;
  std::size_t receivers_behind() const { return receivers_.size(); }
  /// The number of publishers that wait or have bytes in flight, including those of other loops and
  /// nodes.
  std::size_t publishers_held() const {
    return publishers_.size() + remote_.size() + elsewhere_[0].size() + elsewhere_[1].size();
  }
  std::uint64_t slow_receivers_total() const { return slow_total_; }

 private:
  friend class Pause;

  /// A batch of another loop that waits for some receivers.
  struct RemoteWait {
    Credit credit;
    std::uint32_t receivers = 0;
  };
  struct Receiver {
    mqtt::TimeMs since_ms = 0;
    std::vector<session::Session*> publishers;
    // The batches that wait for this receiver, as keys of remote_.
    std::vector<std::uint64_t> remote;
    std::set<RemotePublisher> elsewhere;
  };
  /// A receiver, and whether it is awaited for deliveries of QoS 0. Arrays of two have that index.
  using Awaited = std::pair<session::Session*, bool>;
  struct PublisherState {
    std::vector<Awaited> waits_for;
    std::uint64_t lent_bytes = 0;
    std::vector<Pause*> pauses;
    std::uint32_t delayed_batches = 0;  // they wait for receivers on other loops
    std::uint32_t holds[2] = {};        // the number of those receivers, pauses and batches
    std::optional<mqtt::TimeMs> waits_since_ms;  // set while only QoS 0 holds it

    bool waits() const { return holds[0] + holds[1] > 0; }
  };
  struct Deadline {
    mqtt::TimeMs since_ms;
    session::Session* receiver;
  };

  Receiver* receiver(Awaited awaited, mqtt::TimeMs now_ms);
  bool is_current(const Deadline& deadline, bool qos0) const;
  void release(Awaited awaited);
  void end(const Pause& pause);
  bool is_over_credit(const PublisherState& state) const;
  void update(session::Session& publisher, PublisherState& state);

  Options options_;
  absl::flat_hash_map<Awaited, Receiver> receivers_;
  // Deadlines of receivers_, oldest first. Some of those receivers may have caught up since.
  std::deque<Deadline> deadlines_[2];
  absl::flat_hash_map<session::Session*, PublisherState> publishers_;
  std::map<std::uint64_t, session::Session*> spending_;  // those with waits_since_ms, by number
  std::uint64_t lent_bytes_ = 0;  // bytes in flight from all publishers of this loop
  absl::flat_hash_map<std::uint64_t, RemoteWait> remote_;
  std::uint64_t last_remote_ = 0;
  std::map<RemotePublisher, std::uint32_t> elsewhere_[2];
  bool has_news_ = false;
  std::vector<session::Session*> released_;
  std::vector<Credit> credits_;
  std::uint64_t slow_total_ = 0;
};

}  // namespace skald::dispatch
