// Gives a client the mount point and the automatic subscriptions of its listener
// (docs/guides/listener-topics.md).
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/listener_topics.h"
#include "mqtt/access/auth/placeholders.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/connections/connections.h"
#include "mqtt/protocol/topic/streams.h"

namespace skald::broker {

namespace {

constexpr const char* kNameIsNoLevel = "the user name or client id cannot stand in a topic";

/// Fills in the client's names. No name may put a `$` first, also behind `$share/GROUP/`.
std::optional<std::string> filter_for(const Connection& client, std::string_view pattern) {
  auto filter = auth::with_names(pattern, client.identity()->user, client.client_id());
  if (!filter ||
      (topic::topics_of(pattern).starts_with("${") && topic::topics_of(*filter).starts_with('$')))
    return std::nullopt;
  return filter;
}

}  // namespace

/// Returns false if it has refused the client.
bool Connection::take_mount_point() {
  if (peer_.listener == nullptr || peer_.listener->mount_point.empty()) return true;
  if (auto mount_point =
          auth::mount_point_for(peer_.listener->mount_point, identity()->user, client_id())) {
    session_.mount(std::move(*mount_point));
    return true;
  }
  refuse(codec::ReasonCode::not_authorized, session::End::not_authorized,
         "the user name or client id cannot stand in the listener's mount point");
  return false;
}

/// Acts as if the client had sent a SUBSCRIBE. Returns false if that must wait for the HTTP service
/// for permissions, or if the connection has ended.
bool Connection::subscribe_automatically() {
  if (session_.state() != session::Session::State::connected) return false;
  codec::ControlPacket packet = codec::Subscribe{};
  auto& subscribe = std::get<codec::Subscribe>(packet);
  subscribe.packet_id = kAutomaticSubscribe;
  std::vector<std::string_view> skipped;
  for (const std::string& text : peer_.listener->auto_subscribe) {
    const config::AutoSubscription entry = *config::parse_auto_subscription(text, {});
    if (auto filter = filter_for(*this, entry.filter)) {
      subscribe.entries.push_back(
          {std::move(*filter),
           {static_cast<codec::QoS>(entry.qos), entry.no_local != 0, entry.retain_as_published != 0,
            static_cast<codec::RetainHandling>(entry.retain_handling)}});
    } else if (!identity()->user.empty() || !text.contains("${username}")) {
      skipped.push_back(entry.filter);
    }
  }
  session_.mount_filters(packet);
  if (access_.service && !has_rights_for(session::Session::topics_of(subscribe, SIZE_MAX)))
    return false;
  subscribes_first_ = false;
  for (const std::string_view filter : skipped)
    loop().rights.report_denial(*this, auth::Action::subscribe, filter, kNameIsNoLevel);
  loop().workspace.control = std::move(packet);
  host_.subscribe(*this);
  return true;
}

}  // namespace skald::broker
