// Limits of a session, from the configuration and the tenant's profile. Shared by many sessions.
#pragma once

#include <cstddef>
#include <cstdint>

#include "config/tenant_settings.h"

namespace skald::session {

struct Limits {
  static constexpr std::uint32_t kAnyNumber = 0xFFFFFFFF;

  std::uint32_t max_packet_size = 16 * 1024 * 1024;  // size of a whole inbound packet, in bytes
  // Maximum number of unfinished QoS 1 and 2 publishes from a v5 client.
  std::uint16_t receive_maximum = 10'000;
  // Maximum number of unfinished QoS 1 and 2 publishes to the client.
  std::uint16_t max_inflight = 256;
  std::uint16_t topic_alias_maximum_in = 10;
  std::uint16_t topic_alias_maximum_out = 10;
  std::uint16_t max_client_id_bytes = 65535;
  std::uint16_t max_topic_levels = 128;
  std::uint16_t max_topic_bytes = 65535;
  std::uint16_t max_topic_level_bytes = 65535;
  std::uint32_t max_payload_bytes = 268'435'455;
  std::uint32_t max_will_bytes = 268'435'455;  // applies to topic and payload together
  std::uint32_t publishes_per_second = 0;      // maximum for one client; 0: no limit
  std::uint64_t bytes_in_per_second = 0;       // maximum from one client; 0: no limit
  std::uint64_t bytes_out_per_second = 0;      // maximum to one client; 0: no limit
  std::uint8_t maximum_qos = 2;
  bool v31_available = true;
  bool v311_available = true;
  bool v5_available = true;
  bool check_payload_format = true;
  bool subscription_ids_available = true;
  // A publish that would end the connection for its QoS, retain flag or size is refused by its ack.
  bool refuses_by_ack = false;
  bool acknowledge_denied = false;     // see config::MqttOptions
  bool metered = false;                // the tenant has quotas that each publish must check
  std::uint16_t min_keep_alive_s = 0;  // a shorter keep alive is raised to this (v5); 0: no minimum
  config::Presence presence = config::Presence::off;
  bool publisher_properties = false;
  bool sparkplug = false;
  bool retain_available = true;
  bool shared_available = true;
  bool wildcard_available = true;
  bool persistent_available = true;                 // sessions may outlive their connection
  std::uint32_t max_session_expiry_s = 0xFFFFFFFF;  // caps the requested expiry; 0xFFFFFFFF: no cap
  std::uint32_t min_session_expiry_s = 0;           // a shorter expiry, except 0, is raised to this
  // Expiry of persistent 3.x sessions; a 3.x client cannot request an expiry.
  std::uint32_t v3_session_expiry_s = 0xFFFFFFFF;
  bool has_v3_expiry = false;  // an operator has set it; see inbox::kUsualExpiryS
  // Drop a message after this many connections have ended without acknowledging it; 0: never.
  std::uint32_t set_aside_after = 0;
  // Maximum number of retained messages sent for a new subscription; 0: no limit.
  std::uint32_t retain_match_limit = 0;
  // Maximum keep alive of a v5 client, imposed through the Server Keep Alive property; 0: no limit.
  std::uint16_t max_keep_alive_s = 0;
  std::uint16_t server_keep_alive_s =
      0;  // overrides the keep alive of every v5 client; 0: no override
  std::uint32_t max_subscriptions = 10'000;  // per session
  std::uint16_t max_filters_per_subscribe = 10'000;
  std::uint32_t max_group_members = 0;  // per shared group; 0: the global limit
  // Maximum number of messages queued for the client, in memory or in its inbox. In memory, it is
  // enforced only once the client is slow.
  std::uint32_t max_queued_messages = kAnyNumber;
  // In an inbox, publishers wait above half of this. It is a cap there only with `caps_bytes`.
  std::size_t max_queued_bytes = 64 * 1024 * 1024;
  bool caps_bytes = false;  // an operator has set max_queued_bytes
  /// A receiver with more unsent bytes than this is behind for QoS 0.
  std::size_t output_high_water_bytes = 256 * 1024;
  /// If a receiver has more unsent bytes than this, its messages wait in its queue.
  std::size_t output_max_bytes = 16 * 1024 * 1024;

  bool waits_for_qos0 = false;  // see config::MqttOptions

  bool operator==(const Limits&) const = default;
};

/// Returns the limits for an existing connection after the configuration has changed from `before`
/// to `now`. Limits that were announced in its CONNACK are never tightened.
Limits limits_after(const Limits& before, const Limits& now);

}  // namespace skald::session
