// The queue of a session: the messages that wait in memory for its client, and the places of its
// retained feeds.
//
// Messages and places are numbered in the order of their arrival. Messages wait behind an earlier
// place, so a subscription gets its retained messages before later live ones (P16). QoS 0 has a
// line of its own, and counts against no limit of QoS 1 and 2. It passes a message that waits for
// the send window, and with it the feeds behind that message.
//
// The queue also charges its messages, and the output that the socket has not taken, to the
// tenant's delivery memory. Owned by the Session, which has none until something has had to wait.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "mqtt/access/tenant/budget.h"
#include "mqtt/broker/session/output.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"

namespace skald::session {

/// The number of a message or feed in a queue. Those of one loop only grow. 0: none.
using Place = std::uint64_t;

class SendQueue {
 public:
  struct Message {
    mqtt::PublicationRef publication;
    std::vector<std::uint32_t> subscription_ids;
    Place place;  ///< 0: before all others
    codec::QoS qos;
    bool retain;
  };
  struct Size {
    std::size_t messages = 0;
    std::size_t bytes = 0;  ///< payloads that other sessions share count in full
  };

  /// Both must outlive the queue.
  SendQueue(tenant::Budget::Account& account, tenant::SharedPayloads& payloads)
      : account_(account), payloads_(payloads) {}

  void push(Message message);
  /// The oldest message that is not behind a feed; null if there is none. Set `only_qos0` if that
  /// one waits for the send window: the result is then the oldest message of QoS 0.
  const Message* next(bool only_qos0 = false) const;
  /// Removes the oldest message of QoS 0, or of QoS 1 and 2. Requires: there is one.
  void pop(bool qos0);
  /// That message, even if it is behind a feed; null if there is none.
  const Message* first(bool qos0) const {
    return lines_[qos0].size.messages == 0 ? nullptr : &lines_[qos0].messages->front();
  }
  void erase(absl::FunctionRef<bool(const Message&)> is_erased);
  /// Visits the first `max` messages, oldest first.
  void visit(std::size_t max, absl::FunctionRef<void(const Message&)> visit) const;
  const Size& size(bool qos0) const { return lines_[qos0].size; }
  std::size_t messages() const { return size(false).messages + size(true).messages; }
  std::size_t bytes() const { return size(false).bytes + size(true).bytes; }
  /// True if it has neither a message nor a feed.
  bool empty() const { return messages() == 0 && feeds_.empty(); }

  void push_feed(Place place) { feeds_.push_back(place); }
  /// Removes the places of feeds below `place`.
  void pop_feeds(Place place);
  Place first_feed() const { return feeds_.empty() ? 0 : feeds_.front(); }
  std::size_t feeds() const { return feeds_.size(); }
  /// True if a message of QoS 1 or 2 is not behind a feed.
  bool has_next_with_id() const { return is_before_feeds(first(false)); }

  /// Charges `output` instead of what was charged for it before.
  void count(const Output& output);
  bool counts_output() const { return output_bytes_ > 0; }
  /// Gives back all that is charged. Call it before the queue is destroyed, unless it is empty and
  /// counts no output.
  void give_back();
  const tenant::Budget::Account& account() const { return account_; }

  // Fields that the Session maintains.
  bool is_tight = false;       ///< Account::may_be_tight() as of the last charge
  bool feed_waits = false;     ///< the first feed waits for a slot of the send window
  std::size_t fed_bytes = 0;   ///< what the first feed has sent from its place
  mqtt::TimeMs behind_ms = 0;  ///< since when the client is behind with QoS 0; 0: it is not

 private:
  struct Line {
    std::unique_ptr<std::deque<Message>> messages;  // even an empty deque allocates
    Size size;
  };

  bool is_before_feeds(const Message* message) const {
    return message != nullptr && (feeds_.empty() || message->place < feeds_.front());
  }
  void give_back(const Message& message);

  tenant::Budget::Account& account_;
  tenant::SharedPayloads& payloads_;
  Line lines_[2];             // of QoS 1 and 2; of QoS 0
  std::vector<Place> feeds_;  // ascending
  // The part of the output that is charged: its own bytes, and its references.
  std::size_t output_bytes_ = 0;
  std::vector<mqtt::PublicationRef> output_payloads_;
};

}  // namespace skald::session
