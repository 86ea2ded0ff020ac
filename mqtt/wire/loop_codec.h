// Batches and answers of lanes as bytes (loop.capnp).
//
// Pure functions. Decoding takes any bytes of a peer: what does not fit is an Error. The items of a
// batch stay where they are: it is valid for as long as the bytes that it was read from.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/wire/lane.h"

namespace skald::wire {

std::string encode(const LaneBatch& batch);
std::string encode(const LaneAck& ack);
std::string encode(const OpenList& list);
Result<LoopFrame> decode_loop_frame(std::string_view bytes);

}  // namespace skald::wire
