// User properties that tell who has published a message, and when (docs/guides/applications.md).
#pragma once

#include <string>
#include <string_view>

#include "config/base/wall_time.h"
#include "mqtt/protocol/publication.h"

namespace skald::broker {

inline constexpr const char* kTooManyProperties =
    "the message has too many or too long user properties, with those of publisher_properties";

struct PublisherNames {
  std::string_view client_id;
  std::string_view user;          ///< empty for an anonymous client
  std::string_view token_name{};  ///< of the API token or person that publishes by HTTP
};

/// Adds user properties with the publisher's names and the time, replacing any of the same names
/// that the publisher has sent. Afterwards the publication's properties point into `buffer`.
/// Returns false if they then exceed the limits of the codec, so that no bridge could read them.
bool add_publisher_properties(mqtt::PublicationView& publication, const PublisherNames& names,
                              WallTime wall, std::string& buffer);

}  // namespace skald::broker
