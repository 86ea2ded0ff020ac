// User properties that tell who has published a message, and when (docs/guides/applications.md).
#pragma once

#include <string>
#include <string_view>

#include "config/base/wall_time.h"
#include "mqtt/publication.h"

namespace skald::broker {

/// Adds user properties with the publisher's identity and the time, replacing any of the same names
/// that the publisher has sent. Afterwards the publication's properties point into `buffer`. `user`
/// is empty for an anonymous client.
void add_publisher_properties(mqtt::PublicationView& publication, std::string_view client_id,
                              std::string_view user, WallTime wall, std::string& buffer);

}  // namespace skald::broker
