#include "mqtt/state/inbox/peer_messages.h"

#include "mqtt/protocol/publication_codec.h"

namespace skald::inbox {

constexpr Format kPeerMessage{1, "message of another node's inbox store"};

/// An estimate that saves reallocations.
static std::size_t expected_bytes(const PeerBatch& batch) {
  constexpr std::size_t kItemBytes = 96;
  std::size_t bytes = 0;
  for (const Deliver& one : batch.deliveries) bytes += kItemBytes + one.publication->size_bytes();
  for (const queue::Claims& one : batch.claims)
    bytes += kItemBytes + one.numbers.size() * sizeof(std::uint64_t) + one.messages.size();
  return bytes;
}

std::string encode_peer_message(const PeerMessage& message, std::uint32_t level) {
  std::string bytes;
  if (const auto* batch = std::get_if<PeerBatch>(&message)) bytes.reserve(expected_bytes(*batch));
  kPeerMessage.append(bytes, level, message);
  return bytes;
}
skald::Result<PeerMessage> decode_peer_message(std::string_view bytes) {
  return kPeerMessage.decode<PeerMessage>(bytes);
}

}  // namespace skald::inbox
