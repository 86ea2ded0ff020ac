#include "mqtt/broker/subscriptions/sys_feed.h"

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/subscriptions/sys_topic.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::broker {

using session::Session;

void SysFeed::join(Session& session, std::string_view filter,
                   const inbox::Subscription& subscription, bool replace) {
  Session::Subscription local{.options = subscription.options, .id = subscription.id};
  local.options.qos = codec::QoS::at_most_once;
  loop_.dispatch.subscribe(session, filter, local, replace);
  follow(session.tenant());
}

void SysFeed::follow(std::string_view tenant) {
  if (values_.contains(tenant)) return;
  Values& values = values_[new_tenants_.emplace_back(tenant)];
  if (!values_of_) return;
  for (const mqtt::PublicationRef& one : values_of_(tenant))
    values[std::string(one->topic())] = one;
}

void SysFeed::resume(Connection& connection) {
  for (const auto& [filter, subscription] : connection.persistent->subscriptions) {
    if (is_sys(filter)) join(connection.session(), filter, subscription, false);
  }
}

void SysFeed::leave(Connection& connection) {
  if (connection.persistent == nullptr) return;
  for (const auto& [filter, subscription] : connection.persistent->subscriptions) {
    if (is_sys(filter)) loop_.dispatch.unsubscribe(connection.session(), filter);
  }
}

void SysFeed::update(const SysUpdate& update) {
  values_of_ = update.values_of;
  dispatch::LoopBatch batch;
  for (const mqtt::PublicationRef& value : *update.values) {
    const auto values = values_.find(value->tenant());
    if (values == values_.end()) continue;
    const auto before = std::exchange(values->second[std::string(value->topic())], value);
    if (!before || before->payload() != value->payload())
      batch.items.push_back({.publication = value});
  }
  for (const dispatch::LoopItem& item : batch.items) loop_.dispatch.receive(item, loop_.now_ms);
  for (Session* receiver : loop_.dispatch.take_pressed()) {
    Connection::of(*receiver).flush();
  }
}

std::vector<mqtt::PublicationRef> SysFeed::matching(std::string_view tenant,
                                                    std::string_view filter) const {
  std::vector<mqtt::PublicationRef> found;
  const auto values = values_.find(tenant);
  if (values == values_.end()) return found;
  for (const auto& [topic, value] : values->second) {
    if (topic::matches(filter, topic)) found.push_back(value);
  }
  return found;
}

std::size_t SysFeed::size() const {
  std::size_t size = 0;
  for (const auto& [tenant, values] : values_) size += values.size();
  return size;
}

}  // namespace skald::broker
