// This program's release: its version, the data format versions (levels) that it understands, and
// the level that each feature needs (docs/guides/upgrades.md).
#pragma once

#include <cstdint>
#include <utility>

namespace skald {

/// The highest data format version (level) that this source tree supports. Other code must use
/// kRelease.level, which a test build can override.
inline constexpr std::uint32_t kLevelNow = 5;
/// The highest level of the previous release, which is the oldest that works with this one.
inline constexpr std::uint32_t kPreviousLevel = kLevelNow - 1;
/// The lowest level at which a range may be. Its records and its log may still have the formats of
/// lower levels, so their decoders stay.
inline constexpr std::uint32_t kOldestLevel = 3;
/// For the operator of data below kOldestLevel.
inline constexpr const char* kOldLevelAdvice =
    "this release needs level 3. Run Skald 1.2.0, raise the level with `skald ctl level 3`, and "
    "stop that release in order";

/// Behaviour that must wait for a level, because the nodes of an earlier release lack it. Delete a
/// feature when kOldestLevel reaches its level. New fields of a format use Fields::since().
enum class Feature : std::uint8_t {
  bridge_emptied,    ///< `end` empties the session of a bridge, and keeps its subscriptions
  bridge_keeps_qos,  ///< a line of `topics` without a QoS has QoS 2, not 0
  bridge_psk,
  closed_admin,     ///< by default, tokens need HTTPS, and the metrics of several tenants a token
  closed_role,      ///< a record holds the role of users that have none
  closes_for_loss,  ///< a denied MQTT 3 publish, or a clean session's overflow, ends the connection
  file_defaults,    ///< a merge remembers the keys that a file sets to their defaults
  foreign_hashes,   ///< stored users with the password hashes of other programs
  journal_erasure,  ///< `erase` cleans the journal
  journal_surplus,  ///< a tenant's events beyond its allowance displace only its own
  kept_backlogs,    ///< sessions and groups have no default cap, and refuse at their share
  late_disconnect,  ///< a second Detach decides about the will of a drained client
  owners,           ///< whatever outlives a connection stores its owner
  resend_missed,    ///< a repeated command reaches the clients that were never sent it
  role_limits,
  sliced_end,     ///< Ticks erase the messages of an ended session, if they are many
  stream_pool,    ///< the partitions of a stream share its max_bytes
  stream_skew,    ///< a chunk records how the wall clock differed from node time
  stream_stamps,  ///< a stream keeps ids, times and publishers; sinks get distinct milliseconds
  tenant_certificates,
  tenant_erasure,
  token_audience,  ///< a token with an audience is refused unless that is configured
  tombstone_expiry,
  until_end,
  wake_delayed,   ///< queue::Wake
  will_due_time,  ///< a late will spares the retained message of a client that has returned
};

struct FeatureRule {
  std::uint32_t level;
  const char* refusal = "";  ///< for the operator; empty if Skald simply does without the feature
};

constexpr FeatureRule rule_of(Feature feature) {
  switch (feature) {
    case Feature::bridge_psk:
      return {4, "a pre-shared key needs level 4; see `skald ctl level`"};
    case Feature::foreign_hashes:
      return {4, "has a kind of hash that needs level 4; see `skald ctl level`"};
    case Feature::resend_missed:
      return {4, "below level 4, a new one needs another id"};
    case Feature::role_limits:
      return {4, "a limit in a role needs level 4; see `skald ctl level`"};
    case Feature::tenant_certificates:
      return {4, "can get a certificate from a tenant's token only at level 4; ask the operator"};
    case Feature::tenant_erasure:
      return {4, "a tenant's token can erase once the cluster has level 4; ask its operator"};
    case Feature::until_end:
      return {4, "--until-end needs level 4; see `skald ctl level`"};
    case Feature::bridge_emptied:
    case Feature::bridge_keeps_qos:
    case Feature::closed_admin:
    case Feature::closed_role:
    case Feature::closes_for_loss:
    case Feature::kept_backlogs:
    case Feature::owners:
    case Feature::sliced_end:
    case Feature::stream_pool:
    case Feature::stream_stamps:
    case Feature::token_audience:
      return {5};
    case Feature::file_defaults:
    case Feature::journal_erasure:
    case Feature::journal_surplus:
    case Feature::late_disconnect:
    case Feature::stream_skew:
    case Feature::tombstone_expiry:
    case Feature::wake_delayed:
    case Feature::will_due_time:
      return {4};
  }
  std::unreachable();
}

/// True if a cluster or range of this level may use the feature.
constexpr bool allows(std::uint64_t level, Feature feature) {
  return level >= rule_of(feature).level;
}

struct Release {
  const char* version;  ///< such as "2.0.0"
  std::uint32_t level;
};

/// Defined in its own object file, so that tests/upgrade/ can link the program with another value.
extern const Release kRelease;

}  // namespace skald
