// The message that hands listening sockets over to the acceptor.
#pragma once

#include <vector>

#include "actors/net/listening_socket.h"

namespace skald::actors {

/// Node -> acceptor: all sockets that it is to own. It closes its others, and answers with Listens.
struct Listen {
  std::vector<net::ListeningSocket> sockets;
  bool accepts = true;  ///< otherwise new clients wait in the backlogs
};
struct Listens {};

}  // namespace skald::actors
