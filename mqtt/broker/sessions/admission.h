// Limits the attaches that a loop has open at each inbox range. So a storm of CONNECTs stands in
// line here, where a client that gives up costs nothing more, and not in front of the commands of
// the clients that are in.
//
// While the oldest CONNECT of a range has waited for long, the newest go first: their clients are
// still there when the answer comes (adaptive LIFO; Maurer, "Fail at Scale", 2015).
//
// A pure value, owned by Attachments. Bound: kWaitingBytes; beyond it no further CONNECT is served.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "config/base/ids.h"
#include "mqtt/publication.h"

namespace skald::broker {

class Admission {
 public:
  static constexpr std::size_t kWindow = 64;
  /// While the clients that are in wait for much: they come first.
  static constexpr std::size_t kBusyWindow = 8;
  static constexpr std::size_t kWaitingBytes = 32 << 20;
  static constexpr mqtt::TimeMs kLongMs = 500;

  void set_busy(bool is_busy) { window_ = is_busy ? kBusyWindow : kWindow; }
  /// True: the attach may leave now, and is open until answered(). Otherwise it waits. Sessions
  /// have rising numbers.
  bool enter(RangeId range, std::uint64_t session, std::size_t bytes, mqtt::TimeMs now_ms);
  void answered(RangeId range) { --lines_[range].open; }
  /// Of one that waits.
  void withdraw(RangeId range, std::uint64_t session);
  /// The next one that may leave; it is open from now on.
  std::optional<std::uint64_t> next(mqtt::TimeMs now_ms);

  bool is_full() const { return bytes_ > kWaitingBytes; }

 private:
  struct Waiting {
    mqtt::TimeMs since_ms = 0;
    std::size_t bytes = 0;
  };
  struct Line {
    std::size_t open = 0;
    std::map<std::uint64_t, Waiting> waiting;  // by session
  };

  std::map<RangeId, Line> lines_;
  std::size_t window_ = kWindow;
  std::size_t waiting_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace skald::broker
