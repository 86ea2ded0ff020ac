// Encodes and decodes the frames of delivery channels (loop.capnp).
//
// Pure functions. Decoding is safe for any bytes from a peer; malformed input yields an Error. The
// items of a batch are not copied, so the batch is valid only as long as the input bytes are.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/broker/wire/delivery_channel.h"

namespace skald::wire {

std::string encode(const DeliveryBatch& batch);
std::string encode(const DeliveryAck& ack);
std::string encode(const HeldList& list);
Result<LoopFrame> decode_loop_frame(std::string_view bytes);

}  // namespace skald::wire
