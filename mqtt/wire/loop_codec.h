// Batches and answers of delivery channels as bytes (loop.capnp).
//
// Pure functions. Decoding takes any bytes of a peer: what does not fit is an Error. The items of a
// batch stay where they are: it is valid for as long as the bytes that it was read from.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/wire/delivery_channel.h"

namespace skald::wire {

std::string encode(const DeliveryBatch& batch);
std::string encode(const DeliveryAck& ack);
std::string encode(const HeldList& list);
Result<LoopFrame> decode_loop_frame(std::string_view bytes);

}  // namespace skald::wire
