// The messages of one session's inbox that were fetched beyond its send window, so that a backlog
// does not cost a round trip to the leader for each window. They do not count as sent.
//
// A fetch asks for what the client has lately taken in half a second, within kBytesMax. The
// messages count as transit memory of their tenant; without room, none are kept. After kKeptMs they
// are dropped, and fetched again if needed. Owned by PersistentSessions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "mqtt/access/tenant/budget.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/session/stored.h"

namespace skald::broker {

class ReadAhead {
 public:
  static constexpr std::size_t kBytesMax = 512 << 10;
  static constexpr std::uint64_t kMessagesMax = 2048;
  static constexpr mqtt::TimeMs kKeptMs = 1000;

  /// Keeps the messages of `fetched` from the seq `next` on. `memory` must outlive this object.
  ReadAhead(const MessagesFetched& fetched, inbox::Seq next, tenant::Pool::Holder& memory,
            mqtt::TimeMs now_ms);
  ~ReadAhead() { memory_.remove(bytes_); }
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  bool has_expired(mqtt::TimeMs now_ms) const { return now_ms >= since_ms_ + kKeptMs; }
  const MessagesFetched& fetched() const { return kept_; }
  /// The messages of fetched() from this seq on.
  std::span<const inbox::Message> from(inbox::Seq seq) const;
  /// Removes the messages that the inbox has dropped when it raised the mark.
  void forget_dropped(const inbox::Mark& mark);
  /// Widens the next fetch. Requires: the session has taken all messages.
  session::Fetch widened(session::Fetch fetch, mqtt::TimeMs now_ms) const;

 private:
  tenant::Pool::Holder& memory_;
  const mqtt::TimeMs since_ms_;
  std::uint64_t count_;  // of all fetched messages
  MessagesFetched kept_;
  std::size_t bytes_ = 0;
};

}  // namespace skald::broker
