// A helper with which the TLS and WebSocket layers send their encoded bytes, and buffer those that
// the socket does not accept.
#pragma once

#include <string>

#include "actors/net/transport.h"

namespace skald::actors::net {

/// Limit on the unsent bytes that a layer buffers for a client that does not read. Beyond it, the
/// TLS layer fails the connection, and the WebSocket layer stops answering pings.
inline constexpr std::size_t kUnsentMax = 128 * 1024;

/// Sends the bytes left over in `unsent`, followed by `encoded`. Afterwards `encoded` is empty, and
/// `unsent` holds the bytes that `below` did not accept.
Io::Status send_encoded(Transport& below, std::string& encoded, std::string& unsent);

}  // namespace skald::actors::net
