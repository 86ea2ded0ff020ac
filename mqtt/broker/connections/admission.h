// Limits the Attach requests, one per CONNECT, that a loop has in flight to each inbox range. In a
// connection storm, the excess waits here, so it does not delay the commands of connected clients.
// A client that gives up while it waits causes no further work.
//
// Once the oldest CONNECT for a range has waited long, the newest go first, because their clients
// will still be there when the answer comes (adaptive LIFO; Maurer, "Fail at Scale", 2015).
//
// Owned by Attachments; does no I/O. While more than kWaitingBytes are queued, no further CONNECT
// is processed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "config/base/ids.h"
#include "mqtt/protocol/publication.h"

namespace skald::broker {

class Admission {
 public:
  static constexpr std::size_t kWindow = 64;
  /// The maximum number of attaches in flight to one range while many acks for connected clients
  /// are pending. It is lower than the usual kWindow, because those clients take priority.
  static constexpr std::size_t kBusyWindow = 8;
  static constexpr std::size_t kWaitingBytes = 32 << 20;
  static constexpr mqtt::TimeMs kLongMs = 500;

  void set_busy(bool is_busy) { window_ = is_busy ? kBusyWindow : kWindow; }
  /// Returns true if the attach may be sent now; it then counts as in flight until answered().
  /// Otherwise it is queued. `session` numbers must increase with time, because they order the
  /// queue.
  bool enter(RangeId range, std::uint64_t session, std::size_t bytes, mqtt::TimeMs now_ms);
  void answered(RangeId range) { --queues_[range].open; }
  /// Removes a queued attach.
  void withdraw(RangeId range, std::uint64_t session);
  /// Returns the next session whose attach may be sent, and counts that attach as in flight.
  std::optional<std::uint64_t> next(mqtt::TimeMs now_ms);

  bool is_full() const { return bytes_ > kWaitingBytes; }

 private:
  struct Waiting {
    mqtt::TimeMs since_ms = 0;
    std::size_t bytes = 0;
  };
  struct WaitQueue {
    std::size_t open = 0;
    std::map<std::uint64_t, Waiting> waiting;  // by session
  };

  std::map<RangeId, WaitQueue> queues_;
  std::size_t window_ = kWindow;
  std::size_t waiting_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace skald::broker
