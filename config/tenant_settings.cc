#include "config/tenant_settings.h"

#include <algorithm>

#include "config/base/units.h"

namespace skald::config {
namespace {

constexpr auto kYes = Support::honoured;
constexpr auto kNo = Support::forbidden;
constexpr std::int64_t kMost = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kMost32 = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kPayload = 256 * 1024;
constexpr std::int64_t kLargest = 268'435'455;
constexpr std::string_view kPresenceWords[] = {"off", "events", "state"};

// clang-format off
constexpr TenantRow kRows[kTenantKeys] = {
  {"MQTT3Enabled", true, 0, 1, {1, 1, 1}, kYes, "allow MQTT 3.1 clients; otherwise 0x01"},
  {"MQTT4Enabled", true, 0, 1, {1, 1, 1}, kYes, "allow MQTT 3.1.1 clients; otherwise 0x01"},
  {"MQTT5Enabled", true, 0, 1, {1, 1, 1}, kYes, "allow MQTT 5.0 clients; otherwise 0x84"},
  {"NoLWTWhenServerShuttingDown", true, 0, 1, {0, 0, 1}, kNo,
   "a will is published whenever its connection ends without DISCONNECT [MQTT-3.1.2-8]"},
  {"DebugModeEnabled", true, 0, 1, {0, 0, 0}, kNo,
   "Skald has no events for single deliveries; log lines are rate-limited, metrics count"},
  {"ForceTransient", true, 0, 1, {0, 0, 0}, kYes, "all sessions end with their connection"},
  {"ByPassPermCheckError", true, 0, 1, {0, 0, 1}, kNo,
   "a permission check that fails always refuses"},
  {"PayloadFormatValidationEnabled", true, 0, 1, {1, 1, 1}, kYes,
   "refuse a payload that is declared as UTF-8 but is not (0x99)"},
  {"RetainEnabled", true, 0, 1, {1, 1, 1}, kYes, "allow retained messages; otherwise 0x9A"},
  {"WildcardSubscriptionEnabled", true, 0, 1, {1, 1, 1}, kYes, "allow `+` and `#`; otherwise 0xA2"},
  {"SubscriptionIdentifierEnabled", true, 0, 1, {1, 1, 1}, kYes,
   "allow subscription identifiers; otherwise 0xA1"},
  {"SharedSubscriptionEnabled", true, 0, 1, {1, 1, 1}, kYes,
   "allow `$share/`, `$oshare/` and `$queue/`; otherwise 0x9E"},
  {"MaximumQoS", false, 0, 2, {2, 2, 2}, kYes,
   "highest QoS; a publish above it gets 0x9B, a subscription is granted this QoS"},
  {"MaxTopicLevelLength", false, 1, 65535, {65535, 1024, 40}, kYes, "bytes of one topic level"},
  {"MaxTopicLevels", false, 1, 32768, {32768, 32, 16}, kYes, "levels of a topic or filter"},
  {"MaxTopicLength", false, 1, 65535, {65535, 4096, 255}, kYes, "bytes of a topic or filter"},
  {"MaxTopicAlias", false, 0, 65535, {65535, 10, 10}, kYes, "topic aliases that a client may use"},
  {"MaxSharedGroupMembers", false, 1, 10'000, {10'000, 1000, 200}, kYes,
   "members of a shared group; further ones get 0x97"},
  {"MaxTopicFiltersPerInbox", false, 1, kMost32, {kMost32, 1000, 100}, kYes,
   "subscriptions of a session; further ones get 0x97"},
  {"MsgPubPerSec", false, 0, kMost32, {0, 100, 200}, kYes,
   "publishes of a client per second; a faster client is slowed down; 0 = no limit"},
  {"ReceivingMaximum", false, 1, 65535, {65535, 100, 200}, kYes,
   "QoS 1 and 2 messages that a client may have in flight to the broker"},
  {"InBoundBandWidth", false, 0, kMost, {0, 0, 524'288}, kYes,
   "bytes per second from a client; above it, the broker pauses reading; 0 = no limit"},
  {"OutBoundBandWidth", false, 0, kMost, {0, 0, 524'288}, kYes,
   "bytes per second to a client; above it, messages wait as for a slow receiver; 0 = no limit"},
  {"MaxLastWillBytes", false, 0, kLargest, {kLargest, 65535, 128}, kYes,
   "topic and payload of a will; a larger one gets 0x97 at CONNECT"},
  {"MaxUserPayloadBytes", false, 1, kLargest, {kLargest, kPayload, kPayload}, kYes,
   "payload of a publish; a larger one ends the connection with 0x95"},
  {"MinSendPerSec", false, 0, kMost32, {0, 0, 8}, kNo,
   "the send window is what the client accepts, up to `max_inflight`; it does not adapt"},
  {"MaxResendTimes", false, 0, kMost32, {0, 0, 3}, kNo,
   "nothing is sent again on a live connection [MQTT-4.4.0-1]"},
  {"ResendTimeoutSeconds", false, 0, kMost32, {0, 0, 10}, kNo,
   "nothing is sent again on a live connection [MQTT-4.4.0-1]"},
  {"MaxTopicFiltersPerSub", false, 1, 65535, {65535, 500, 10}, kYes,
   "filters in one SUBSCRIBE; further ones get 0x97"},
  {"MaxGroupFanout", false, 0, kMost32, {0, 0, 100}, kYes,
   "shared groups that get one message, declared queues first and then by name; further groups "
   "miss it; 0 = no limit"},
  {"MaxPersistentFanout", false, 0, kMost, {kMost32, kMost32, kMost32}, kYes,
   "persistent sessions that get one message; it is dropped for the others and counted"},
  {"MaxPersistentFanoutBytes", false, 0, kMost, {kMost, kMost, kMost}, kYes,
   "bytes stored for one message, separately for persistent sessions and for groups and queues; "
   "beyond it, the message is dropped and counted"},
  {"MaxSessionExpirySeconds", false, 0, 4'294'967'295, {4'294'967'295, 604'800, 86'400}, kYes,
   "longest session expiry"},
  {"MinSessionExpirySeconds", false, 0, 4'294'967'295, {0, 0, 60}, kYes,
   "shortest session expiry other than 0"},
  {"MinKeepAliveSeconds", false, 0, 65535, {0, 0, 60}, kYes,
   "shortest keep-alive of v5 clients; 3.x clients cannot be told and keep theirs"},
  {"SessionInboxSize", false, 0, 10'000'000, {0, 1000, 1000}, kYes,
   "messages that may wait for a session; 0 = only bytes are limited"},
  {"QoS0DropOldest", true, 0, 1, {0, 0, 0}, kNo,
   "a client that is too slow for QoS 0 loses the newest messages"},
  {"RetainMessageMatchLimit", false, 0, kMost32, {0, 0, 10}, kYes,
   "retained messages that a new subscription gets; 0 = all"},
  {"presence", false, 0, 2, {}, kYes,
   "\"events\": publish when a client comes or goes; \"state\": also retain who is online "
   "([presence](../guides/presence.md))", kPresenceWords},
  {"publisher_properties", true, 0, 1, {}, kYes,
   "add user properties to each message that tell who has published it, and when"},
  {"sparkplug", true, 0, 1, {}, kYes,
   "retain a copy of each Sparkplug birth message under `$sparkplug/certificates/`"},

  {"TotalConnections", false, 0, kMost, {}, kYes,
   "connections; further clients wait 5 s for a place, then they are closed"},
  {"TotalSessionMemoryBytes", false, 0, kMost, {}, kNo,
   "memory is not counted by tenant; TotalConnections and the limits of a session bound it"},
  {"TotalPersistentSessions", false, 0, kMost, {}, kYes,
   "persistent sessions; a CONNECT that would begin one more gets 0x97"},
  {"TotalPersistentSessionSpaceBytes", false, 0, kMost, {}, kYes,
   "bytes that wait for persistent sessions, in shared groups and in declared queues together; "
   "further publishes are refused"},
  {"TotalSharedSubscriptions", false, 0, kMost, {}, kYes,
   "shared subscriptions of all sessions; further ones get 0x97"},
  {"TotalTransientSubscriptions", false, 0, kMost, {}, kYes,
   "unshared subscriptions of transient sessions; further ones get 0x97"},
  {"TotalPersistentSubscriptions", false, 0, kMost, {}, kYes,
   "unshared subscriptions of persistent sessions; further ones get 0x97"},
  {"TotalRetainMessageSpaceBytes", false, 0, kMost, {}, kYes,
   "bytes of retained messages; further ones are refused with 0x97"},
  {"TotalRetainTopics", false, 0, kMost, {}, kYes,
   "topics with a retained message; further ones are refused with 0x97"},
  {"TotalConnectPerSecond", false, 0, kMost, {}, kYes,
   "CONNECTs per second; further clients wait for up to 5 s, then they are closed"},
  {"TotalInboundBytesPerSecond", false, 0, kMost, {}, kYes,
   "bytes published per second; beyond it, QoS 0 is dropped, QoS 1 and 2 get 0x97"},
  {"TotalTransientSubscribePerSecond", false, 0, kMost, {}, kYes,
   "new subscriptions of transient sessions per second; further ones get 0x97"},
  {"TotalPersistentSubscribePerSecond", false, 0, kMost, {}, kYes,
   "new subscriptions of persistent sessions per second; further ones get 0x97"},
  {"TotalTransientUnsubscribePerSecond", false, 0, kMost, {}, kNo, "UNSUBSCRIBE is never refused"},
  {"TotalPersistentUnsubscribePerSecond", false, 0, kMost, {}, kNo, "UNSUBSCRIBE is never refused"},
  {"TotalTransientFanOutBytesPerSeconds", false, 0, kMost, {}, kYes,
   "bytes per second handed to transient sessions, groups and queues; further messages are "
   "dropped and counted"},
  {"TotalPersistentFanOutBytesPerSeconds", false, 0, kMost, {}, kYes,
   "bytes per second stored for persistent sessions, groups and queues; further messages are "
   "dropped and counted"},
  {"TotalRetainedMessagesPerSeconds", false, 0, kMost, {}, kYes,
   "retained messages stored per second; further ones get 0x97"},
  {"TotalRetainedBytesPerSecond", false, 0, kMost, {}, kYes,
   "bytes of retained messages stored per second; further ones get 0x97"},
  {"TotalRetainMatchPerSeconds", false, 0, kMost, {}, kYes,
   "subscriptions per second that get retained messages; further ones get none"},
  {"TotalRetainMatchBytesPerSecond", false, 0, kMost, {}, kYes,
   "bytes of retained messages per second for new subscriptions; further ones arrive later"},
  {"TotalQueues", false, 0, kMost, {}, kYes,
   "shared groups, declared queues and streams; a subscription that would make one more gets 0x97"},
  {"TotalQueueBytes", false, 0, kMost, {}, kYes,
   "bytes in shared groups, declared queues and streams; further publishes are refused"},
};
// clang-format on

}  // namespace

std::span<const TenantRow> tenant_rows() { return kRows; }

std::string TenantRow::text_of(std::int64_t value) const {
  if (!words.empty()) return '"' + std::string(words[static_cast<std::size_t>(value)]) + '"';
  return !boolean ? std::to_string(value) : value != 0 ? "true" : "false";
}

std::int64_t TenantRow::value_of(std::string_view word) const {
  if (name.contains("Bytes") || name.ends_with("BandWidth"))
    return quantity_in(word, "bytes").value_or(-1);
  if (name.ends_with("Seconds") && !name.ends_with("PerSeconds"))
    return quantity_in(word, "s").value_or(-1);
  const auto found = std::ranges::find(words, word);
  return found == words.end() ? -1 : found - words.begin();
}

std::string TenantRow::allowed() const {
  if (boolean) return "true or false";
  if (words.empty()) return "an integer from " + text_of(min) + " to " + text_of(max);
  std::string text = "one of";
  for (std::int64_t value = min; value <= max; ++value) text.append(" ").append(text_of(value));
  return text;
}

TenantSettings::TenantSettings(TenantProfile profile) : profile_(profile) {
  for (std::size_t i = 0; i < kTenantKeys; ++i) {
    values_[i] = kRows[i].defaults[static_cast<std::size_t>(profile)];
  }
}

}  // namespace skald::config
