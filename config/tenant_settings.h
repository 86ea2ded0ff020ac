// The settings of a tenant, including the limits on its total usage. Settings that BifroMQ also has
// use BifroMQ's names.
//
// A pure table. Values are integers; a boolean is 0 or 1. A tenant starts from a profile: `home`
// limits little, `iot` is for many small devices, `bifromq` has BifroMQ's own defaults. A setting
// can only narrow what `[mqtt]` allows to all tenants.
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>

namespace skald::config {

/// Must be in the same order as the rows of tenant_rows().
enum class TenantKey : std::uint8_t {
  mqtt3_enabled,
  mqtt4_enabled,
  mqtt5_enabled,
  no_lwt_when_server_shutting_down,
  debug_mode_enabled,
  force_transient,
  by_pass_perm_check_error,
  payload_format_validation_enabled,
  retain_enabled,
  wildcard_subscription_enabled,
  subscription_identifier_enabled,
  shared_subscription_enabled,
  maximum_qos,
  max_topic_level_length,
  max_topic_levels,
  max_topic_length,
  max_topic_alias,
  max_shared_group_members,
  max_topic_filters_per_inbox,
  msg_pub_per_sec,
  receiving_maximum,
  in_bound_band_width,
  out_bound_band_width,
  max_last_will_bytes,
  max_user_payload_bytes,
  min_send_per_sec,
  max_resend_times,
  resend_timeout_seconds,
  max_topic_filters_per_sub,
  max_group_fanout,
  max_persistent_fanout,
  max_persistent_fanout_bytes,
  max_session_expiry_seconds,
  min_session_expiry_seconds,
  min_keep_alive_seconds,
  session_inbox_size,
  qos0_drop_oldest,
  retain_message_match_limit,
  // Settings that BifroMQ does not have.
  presence,
  publisher_properties,
  sparkplug,
  // Limits on the sum over all of the tenant's clients. 0: no limit.
  total_connections,
  total_session_memory_bytes,
  total_persistent_sessions,
  total_persistent_session_space_bytes,
  total_shared_subscriptions,
  total_transient_subscriptions,
  total_persistent_subscriptions,
  total_retain_message_space_bytes,
  total_retain_topics,
  total_connect_per_second,
  total_inbound_bytes_per_second,
  total_transient_subscribe_per_second,
  total_persistent_subscribe_per_second,
  total_transient_unsubscribe_per_second,
  total_persistent_unsubscribe_per_second,
  total_transient_fan_out_bytes_per_seconds,
  total_persistent_fan_out_bytes_per_seconds,
  total_retained_messages_per_seconds,
  total_retained_bytes_per_second,
  total_retain_match_per_seconds,
  total_retain_match_bytes_per_second,
  // Totals that BifroMQ does not have.
  total_queues,
  total_queue_bytes,
};
inline constexpr std::size_t kTenantKeys = 64;
inline constexpr std::size_t kTenantSettings = 41;
inline constexpr std::size_t kTenantTotals = kTenantKeys - kTenantSettings;

enum class TenantProfile : std::uint8_t { home, iot, bifromq };
inline constexpr std::string_view kTenantProfiles[] = {"home", "iot", "bifromq"};
inline constexpr std::size_t kTenantProfileCount = 3;

/// The values of TenantKey::presence (docs/guides/presence.md).
enum class Presence : std::uint8_t { off, events, state };

/// The effect of a setting in Skald.
enum class Support : std::uint8_t {
  honoured,
  forbidden,  // ignored with a warning, because the standard or the design forbids it
};

struct TenantRow {
  std::string_view name;
  bool boolean = false;
  std::int64_t min = 0;
  std::int64_t max = 0;
  std::array<std::int64_t, kTenantProfileCount> defaults{};  // by profile
  Support support = Support::honoured;
  std::string_view meaning;
  std::span<const std::string_view> words{};  // names of the values 0, 1, ...

  /// Formats the value as it is written in a file.
  std::string text_of(std::int64_t value) const;
  /// The value of one of `words`, or of a size or duration with its unit; otherwise -1.
  std::int64_t value_of(std::string_view word) const;
  /// Describes the allowed values for errors: "true or false".
  std::string allowed() const;
};

/// Row i describes the TenantKey i.
std::span<const TenantRow> tenant_rows();

class TenantSettings {
 public:
  explicit TenantSettings(TenantProfile profile = TenantProfile::home);

  TenantProfile profile() const { return profile_; }
  std::int64_t get(TenantKey key) const { return values_[static_cast<std::size_t>(key)]; }
  bool is_set(TenantKey key) const { return get(key) != 0; }
  /// Requires: `value` is within the limits that the key's TenantRow gives.
  void set(TenantKey key, std::int64_t value) { values_[static_cast<std::size_t>(key)] = value; }

  bool operator==(const TenantSettings&) const = default;

 private:
  TenantProfile profile_;
  std::array<std::int64_t, kTenantKeys> values_{};
};

}  // namespace skald::config
