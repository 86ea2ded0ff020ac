// What a node says of itself and of its stores, as bytes (cluster.capnp) and as plain structs.
//
// Pure functions. Decoding takes any bytes of a peer.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/landscape/introduction.h"
#include "kv/landscape/known_node.h"
#include "kv/landscape/landscape.h"

namespace skald::wire {

std::string encode(const landscape::Introduction& node);
Result<landscape::Introduction> decode_introduction(std::string_view bytes);

/// Its ranges; who the store is and the version go with the bytes. Equal announcements have equal
/// bytes. Loads and free space are not sent: the balancers that need them act where a range is led.
std::string encode(const landscape::StoreAnnouncement& store);
Result<landscape::StoreAnnouncement> decode_store(std::string_view bytes);

}  // namespace skald::wire
