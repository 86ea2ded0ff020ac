// Converts gossip::Hello to and from Cap'n Proto.
#pragma once

#include "actors/rpc/node.capnp.h"
#include "gossip/hello.h"

namespace skald::actors {

void write_hello(const gossip::Hello& hello, schema::Hello::Builder to);
/// Throws on malformed input, as Cap'n Proto's readers do. Use it in RPC handlers, where the
/// exception goes to the remote caller.
gossip::Hello read_hello(schema::Hello::Reader from);

}  // namespace skald::actors
