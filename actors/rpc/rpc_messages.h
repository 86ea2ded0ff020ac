// Messages to the actors of the RPC thread.
#pragma once

#include <openssl/ssl.h>

#include <cstdint>
#include <memory>
#include <optional>

#include "config/base/ids.h"
#include "config/endpoint.h"

namespace skald::actors {

/// A node's SendQueue -> its peer actor: frames are queued. One message covers any number of
/// frames.
struct FramesWait {};

/// Anyone -> connection manager: dial this endpoint until a node answers, and again whenever the
/// connection is lost. With `all`, the host is a domain name with an address for each node.
struct DialWanted {
  config::Endpoint endpoint;
  bool all = false;
};

/// Anyone -> connection manager: this node's hello has changed.
struct HelloChanged {
  std::optional<std::uint64_t> cluster;
  std::optional<std::uint64_t> accounts_digest;
};

/// RpcNetwork -> connection manager: see Network::forget() and release().
struct ForgetNode {
  NodeId node;
  config::Endpoint address;
  bool may_return = false;
};

/// RpcNetwork -> connection manager: see Network::renew_tls().
struct TlsRenewed {
  std::shared_ptr<SSL_CTX> context;
};

/// RpcNetwork -> connection manager: say goodbye to all nodes, and end.
struct HangUp {};

}  // namespace skald::actors
