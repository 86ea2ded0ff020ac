#include "kv/liveness/liveness_messages.h"

#include "config/base/fields.h"

namespace skald::liveness {

constexpr Format kMessage{1, "liveness message of a peer"};

std::string encode_liveness_message(const LivenessMessage& message, std::uint32_t level) {
  return kMessage.encode(level, message);
}
Result<LivenessMessage> decode_liveness_message(std::string_view bytes) {
  return kMessage.decode<LivenessMessage>(bytes);
}

}  // namespace skald::liveness
