// Consistency checks across the keys of listeners: addresses, TLS, and access.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"

namespace skald::config {

struct ListenerFault {
  std::size_t listener = 0;  // index in Options::listeners
  std::string_view key;
  std::string what;
};

/// Returns the inconsistencies among the listeners' settings. Requires: each key is valid by
/// itself.
std::vector<ListenerFault> faults_of_listeners(const Options& options);

/// True if `bind` is the path of a unix socket.
bool is_socket_path(const std::string& bind);
/// True if only clients on this machine can reach the address.
bool is_loopback(const std::string& bind);
/// True if two listening addresses conflict. Note that `::` accepts IPv4 connections too.
bool overlap(const std::string& a, std::uint16_t port_a, const std::string& b,
             std::uint16_t port_b);

}  // namespace skald::config
