#include "mqtt/inbox/peer_messages.h"

#include "mqtt/publication_codec.h"

namespace skald::inbox {

constexpr Format kPeerMessage{1, "message of another node's inbox store"};

std::string encode_peer_message(const PeerMessage& message, std::uint32_t level) {
  return kPeerMessage.encode(level, message);
}
skald::Result<PeerMessage> decode_peer_message(std::string_view bytes) {
  return kPeerMessage.decode<PeerMessage>(bytes);
}

}  // namespace skald::inbox
