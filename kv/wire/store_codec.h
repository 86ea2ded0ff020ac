// Messages between the stores of two nodes, as bytes (store.capnp) and as plain structs.
//
// Pure functions. Decoding is safe for arbitrary bytes from a peer: a message that is truncated,
// out of range or inconsistent gives an Error, never a later assertion. It also checks that the
// entries of an Append are contiguous, and that their configurations can be read.
//
// Limits: the network limits the size of a frame, and that size bounds all nested lists.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/base/result.h"
#include "kv/range/messages.h"
#include "kv/range/reply.h"
#include "kv/range/requests.h"

namespace skald::wire {

/// A request to a range of the receiving store. The reply carries the same id.
struct Request {
  RangeId range;
  std::variant<range::DataRequest, range::ReadRequest, range::ManageRequest> body;
};

struct Reply {
  std::uint64_t id = 0;
  range::Reply reply;
};

/// A query to a range's state machine, or the answer to one. This codec treats it as opaque bytes.
struct Other {
  std::string bytes;
};

using StoreFrame = std::variant<range::Packet, std::vector<Request>, std::vector<Reply>, Other>;

/// Requires: no packet contains an InstallSnapshot. That message never crosses the network: the
/// receiving store creates it once all chunks have arrived.
std::string encode(const StoreFrame& frame);

/// Decodes a frame. Packet::control is not sent and always decodes as false, because the caller
/// knows on which channel the frame arrived.
Result<StoreFrame> decode_store_frame(std::string_view bytes);

}  // namespace skald::wire
