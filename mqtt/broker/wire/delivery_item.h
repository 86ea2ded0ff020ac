// The wire format of one publication on a delivery channel. The sending loop encodes it once, and
// the receiving loop reads it without copying.
//
// An item is u8 1 | head | strings (see delivery_item.cc). A *short* item is u8 3 | sizes | packet:
// the next publish of the same client, whose other fields are those of the item before it. For a
// member of a shared group, an item is preceded by u8 2 | varint session | varint loop | varint
// group.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/coding.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"

namespace skald::wire {

/// The connected member of a shared group that gets a message of QoS 0.
struct Member {
  /// The number of the member's session. 0 means that the message is not for a group member, but
  /// for the non-shared subscriptions of transient sessions.
  std::uint64_t session = 0;
  std::uint64_t group = 0;  ///< see dispatch::group_hash
  std::uint16_t loop = 0;
};

/// A message as ItemReader reads it.
struct DeliveryItemView {
  mqtt::PublicationView publication;
  /// The publishing session, to be paused if receivers are behind; 0: none.
  std::uint64_t sender = 0;
  Member member;
};

/// Encodes a sequence of items, which must reach their reader together and in this order.
class ItemWriter {
 public:
  /// Appends an item to `out`. It is short if it can be. For the parameters, see DeliveryItemView.
  void put(std::string& out, const mqtt::PublicationView& publication, std::uint64_t sender = 0,
           const Member& member = {});
  /// Begins a new sequence: the next item does not refer to an earlier one.
  void restart() { may_continue_ = false; }

 private:
  bool continues(const mqtt::PublicationView& publication, std::uint64_t sender) const;

  // These fields describe the last item.
  bool may_continue_ = false;
  mqtt::PublicationInfo info_;
  std::uint64_t sender_ = 0;
  std::string tenant_;
};

/// Reads sequences of items. The items point into `bytes`.
class ItemReader {
 public:
  explicit ItemReader(std::string_view bytes) : reader_(bytes) {}

  /// Returns false at the end, or if the bytes are malformed.
  bool next(DeliveryItemView& item);
  /// False once malformed bytes have been found.
  bool ok() const { return reader_.ok(); }

 private:
  void read_full(mqtt::PublicationView& publication);
  void read_short(mqtt::PublicationView& publication);

  Reader reader_;
  // These fields describe the last item.
  bool may_continue_ = false;
  mqtt::PublicationInfo info_;
  std::uint64_t sender_ = 0;
  std::string_view tenant_;
};

}  // namespace skald::wire
