// One publication on a delivery channel, as bytes: the loop that publishes writes them once, the
// loop that delivers reads them without a copy.
//
//   u8 kind | for all: see delivery_item.cc | for a member: varint session, varint loop, u8 qos,
//   varint redispatches, bytes group, bytes filter, the publication (mqtt/publication_codec.h)
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/coding.h"
#include "mqtt/codec/types.h"
#include "mqtt/publication.h"
#include "mqtt/session/delivery.h"

namespace skald::wire {

/// For one connected member of a shared group.
struct DeliveryItem {
  mqtt::PublicationRef publication;
  std::uint64_t member = 0;  ///< its session
  std::uint16_t member_loop = 0;
  codec::QoS member_qos = codec::QoS::at_most_once;
  std::uint32_t redispatches = 0;
  /// If the publication came from another node, that node keeps it for as long as this is held.
  session::GroupKeyRef group{};
};

/// A message as next_item() reads it; `member` 0: for all subscribers that are neither shared nor
/// persistent.
struct DeliveryItemView {
  bool withdrawn = false;  ///< see DeliverySender: there is nothing else
  mqtt::PublicationView publication;
  std::uint64_t sender = 0;  ///< the session that waits for receivers that are behind; 0: none
  std::uint64_t member = 0;
  std::uint16_t member_loop = 0;
  codec::QoS member_qos = codec::QoS::at_most_once;
  std::uint32_t redispatches = 0;
  std::string_view group{};
  std::string_view filter{};
};

void put_item(std::string& out, const mqtt::PublicationView& for_all, std::uint64_t sender = 0);
/// Requires: `item` has its group.
void put_item(std::string& out, const DeliveryItem& item);
/// Keeps the number of an item that another member got.
void put_withdrawn(std::string& out);
/// False at the end, and when the reader has failed: the bytes are no item.
bool next_item(Reader& reader, DeliveryItemView& item);

}  // namespace skald::wire
