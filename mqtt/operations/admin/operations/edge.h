// The operations that the socket and the console of an edge node accept. Such a node faces the
// devices, so a shell on it must not be the key to the whole cluster.
#pragma once

#include <algorithm>

#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/descriptor.h"

namespace skald::admin {

inline constexpr const char* kNotForEdge =
    "the socket of an edge node serves only what concerns that node; ask a core node, or use "
    "--url with a token";

/// Fails unless the question concerns the node `self`. One that all nodes would answer must then go
/// to no other.
inline Status check_concerns_edge(Question question, NodeId self) {
  // A new operation is refused until it is listed here.
  constexpr std::string_view kOwn[] = {"status",
                                       "health",
                                       "problems",
                                       "explain",
                                       "stats",
                                       "waits",
                                       "listeners",
                                       "versions",
                                       "reload",
                                       "log",
                                       "may-stop",
                                       "drain",
                                       "remove",
                                       "clients",
                                       "client",
                                       "disconnect",
                                       "kick",
                                       "denials",
                                       "may",
                                       "busiest",
                                       "topics",
                                       "usage",
                                       "actors",
                                       "sessions",
                                       "fail",
                                       OpenConsole::kInfo.name,
                                       RestartNode::kInfo.name};
  const Descriptor& descriptor = descriptor_of(question);
  const auto is_other_node = [self](const Parameter& one) {
    auto* const* node = std::get_if<NodeId*>(&one.value);
    return node != nullptr && **node && **node != self;
  };
  if (std::ranges::count(kOwn, descriptor.name) > 0 &&
      std::ranges::none_of(descriptor.parameters(question), is_other_node))
    return {};
  return Error{kNotForEdge};
}

}  // namespace skald::admin
