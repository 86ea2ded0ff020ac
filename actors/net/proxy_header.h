// The PROXY protocol, by which HAProxy and cloud load balancers pass on a client's address.
//
// Pure. Version 1 is a line of text, version 2 is binary; either precedes all other bytes of a
// connection. See haproxy.org/download/2.6/doc/proxy-protocol.txt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "actors/net/peer.h"

namespace skald::actors::net {

struct ProxyHeader {
  enum class Status : std::uint8_t {
    incomplete,  // more bytes are needed
    complete,
    invalid,  // `why` says what is wrong
  };
  Status status = Status::incomplete;
  std::size_t size = 0;  // if complete: offset where MQTT, TLS or HTTP begins
  std::optional<Peer>
      peer;  // the client's address; absent if the header has none, as in a health check
  const char* why = "";
};

/// The maximum size of a header. It leaves room for the TLS details that some proxies add after the
/// addresses.
inline constexpr std::size_t kProxyHeaderMax = 4096;

/// Parses the header at the start of `bytes`. Other data may follow the header.
ProxyHeader read_proxy_header(std::string_view bytes);

}  // namespace skald::actors::net
