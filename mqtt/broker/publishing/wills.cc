#include "mqtt/broker/publishing/wills.h"

#include <string>
#include <utility>

#include "mqtt/broker/publishing/publisher_properties.h"
#include "mqtt/broker/publishing/sparkplug.h"

namespace skald::broker {

void Wills::publish(RangeId range, const inbox::PublishWill& will) {
  const auto done = [this, range, intent = will.intent](const PublishOutcome&) {
    loop_.ready.inbox.emplace_back(IntentsDone{range, {intent}});
  };
  const std::string_view topic = will.publication->topic();
  const auth::Identity identity = auth::stored_identity(will.publication->tenant(), will.user);
  const session::Limits& limits = limits_.of(identity.tenant);
  if (topic.starts_with(topic::kDelayed) ||  // a will from level 1 may have such a topic
      (limits.sparkplug && topic.starts_with(kCertificates)) ||
      !loop_.rights.may_publish_will(identity, will.name.client_id, topic)) {
    loop_.stats.done(EventKind::will_dist_error, identity.tenant, topic);
    return done({});
  }
  loop_.stats.done(EventKind::will_disted, identity.tenant, topic);
  if (!SKALD_GUARD(Guard::kIntentAfterWill)) done({});
  Publish publish{.publication = mqtt::PublicationView::of(will.publication),
                  .origin = Origin::will,
                  .author = {will.name.client_id, will.user},
                  .completion = done,
                  .once = SKALD_GUARD(Guard::kInsertOnce)};
  std::string properties;
  if (limits.publisher_properties)
    add_publisher_properties(publish.publication, will.name.client_id, will.user,
                             loop_.node.shared.wall_time(), properties);
  ingress_.submit(std::move(publish), nullptr);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

}  // namespace skald::broker
