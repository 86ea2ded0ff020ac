// A node's announcements about itself and its stores, as bytes (cluster.capnp) and as plain
// structs.
//
// Pure functions. Decoding is safe for arbitrary bytes from a peer.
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

/// Encodes the list of a store's ranges. Equal announcements give equal bytes. The store's id and
/// the announcement's version are sent separately. Load and free space are not sent at all, because
/// only balancers on the same node use them.
std::string encode(const landscape::StoreAnnouncement& store);
Result<landscape::StoreAnnouncement> decode_store(std::string_view bytes);

}  // namespace skald::wire
