// The part of Session that keeps a client within the mount point of its listener. Behind the
// session, every topic and filter has the mount point in it.
#include <utility>

#include "config/base/assert.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/topic/mount.h"

namespace skald::session {

void Session::mount(std::string text) {
  SKALD_ASSERT(state_ == State::connecting);
  if (connect_->will) connect_->will->topic.replace(0, mount_point().size(), text);
  if (!aliases_) aliases_ = std::make_unique<Aliases>();
  is_mounted_ = true;
  aliases_->mount_point = std::move(text);
}

bool Session::is_within_mount(std::string_view topic) const {
  return topic::is_within(mount_point(), topic);
}

/// Returns false if this has closed the connection.
bool Session::mount_publish(codec::PublishView& publish) {
  topic::mount_name(mount_point(), publish.topic, workspace_->topic_scratch);
  publish.topic = workspace_->topic_scratch;
  publish.frame_is_plain = false;
  if (publish.topic.size() <= UINT16_MAX) return true;
  fail(codec::ReasonCode::topic_name_invalid, "topic too long for the mount point");
  return false;
}

void Session::mount_filters(codec::ControlPacket& packet) const {
  if (!is_mounted_) return;
  if (auto* subscribe = std::get_if<codec::Subscribe>(&packet)) {
    for (auto& entry : subscribe->entries) topic::mount_filter(mount_point(), entry.filter);
  } else if (auto* unsubscribe = std::get_if<codec::Unsubscribe>(&packet)) {
    for (std::string& filter : unsubscribe->filters) topic::mount_filter(mount_point(), filter);
  }
}

}  // namespace skald::session
