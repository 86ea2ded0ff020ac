// The wire format of one publication on a delivery channel. The sending loop encodes it once, and
// the receiving loop reads it without copying.
//
// An item is u8 1 | head | strings (see delivery_item.cc). For a member of a shared group, it is
// preceded by u8 2 | varint session | varint loop | varint group.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/coding.h"
#include "mqtt/codec/types.h"
#include "mqtt/publication.h"

namespace skald::wire {

/// The connected member of a shared group that gets a message of QoS 0.
struct Member {
  /// The number of the member's session. 0 means that the message is not for a group member, but
  /// for the non-shared subscriptions of transient sessions.
  std::uint64_t session = 0;
  std::uint64_t group = 0;  ///< see share::hash_of
  std::uint16_t loop = 0;
};

/// A message as next_item() reads it.
struct DeliveryItemView {
  mqtt::PublicationView publication;
  /// The publishing session, to be paused if receivers are behind; 0: none.
  std::uint64_t sender = 0;
  Member member;
};

void put_item(std::string& out, const mqtt::PublicationView& for_all, std::uint64_t sender = 0);
/// Writes a prefix that addresses the next item to this group member only.
void put_member(std::string& out, const Member& member);
/// Returns false at the end. Also returns false, and fails the reader, if the bytes are malformed.
bool next_item(Reader& reader, DeliveryItemView& item);

}  // namespace skald::wire
