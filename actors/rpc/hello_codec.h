// Converts gossip::Hello to and from Cap'n Proto.
#pragma once

#include "actors/rpc/node.capnp.h"
#include "gossip/hello.h"

namespace skald::actors {

void write_hello(const gossip::Hello& hello, schema::Hello::Builder to);
/// Decodes a hello. It throws on malformed input, as Cap'n Proto's readers do, so call it only in
/// RPC callbacks, where an exception just fails the call.
gossip::Hello read_hello(schema::Hello::Reader from);

}  // namespace skald::actors
