// Turns what a loop remembers of its clients (mqtt/broker/monitoring/stories.h) into rows of
// answers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/broker/monitoring/stories.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/clients.h"

namespace skald::admin {

/// Such as "192.0.2.7:41234" or "[::1]:41234".
std::string address_text(const std::string& address, std::uint16_t port);
ClientCounts counts_row(const broker::ClientCounts& counts);

std::vector<StoryEvent> story_of(const broker::Stories& stories, const ClientName& name,
                                 const Node& node);
/// The remembered clients that a search for a part of the id finds: one more than fit on a page.
std::vector<ClientInfo> remembered_clients(const broker::Stories& stories,
                                           const ListClients& question, WallTime wall);

}  // namespace skald::admin
