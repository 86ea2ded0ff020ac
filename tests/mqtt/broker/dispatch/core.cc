#include "tests/mqtt/broker/dispatch/core.h"

#include <boost/test/unit_test.hpp>

namespace skald::dispatch::testing {

Core::Loop::Loop(std::uint16_t index, std::uint16_t loops, bool alone, NodeReceivers& receivers)
    : dispatch({.loop = index,
                .loops = loops,
                .epoch = kLivenessEpoch,
                .seed = index + std::uint64_t{1},
                .match_cache_entries = 8,
                .alone = alone,
                .back_pressure = {}},
               workspace, receivers) {}

Core::Core(std::uint16_t loops, bool alone) : dist_(1, 0, kLivenessEpoch.node) {
  receivers_.seed(1);
  dist_.boundary_changed({});
  for (std::uint16_t i = 0; i < loops; ++i) {
    loops_.push_back(std::make_unique<Loop>(i, loops, alone, receivers_));
  }
}

Receiver& Core::client(std::uint16_t loop, codec::Version version) {
  clients_.push_back(std::make_unique<Receiver>(loops_[loop]->workspace, version, loop));
  Receiver& client = *clients_.back();
  client.identity.publisher = {.epoch = kLivenessEpoch, .session = clients_.size()};
  client.connect();
  dispatch(loop).add(client.session);
  return client;
}

void Core::leave(Receiver& client) {
  client.session.connection_lost();
  std::vector<std::string> filters;
  if (const auto* subscriptions = client.session.subscriptions()) {
    for (const auto& [filter, subscription] : *subscriptions) filters.push_back(filter);
  }
  for (const std::string& filter : filters) unsubscribe(client, filter);
  dispatch(client.loop).remove(client.session);
}

dist::Route Core::member_route(const Receiver& client, const topic::Filter& parsed,
                               codec::QoS qos) {
  const dist::SessionMember member{kLivenessEpoch, client.session.number, ++last_incarnation_,
                                   client.loop, qos};
  return {"t", std::string(parsed.filter), dist::GroupReceiver{std::string(parsed.group), member}};
}

void Core::subscribe(Receiver& client, const std::string& filter,
                     codec::SubscriptionOptions options, std::uint32_t id) {
  const topic::Filter parsed = topic::parse_filter(filter);
  const session::Session::Subscription subscription{.options = options, .id = id};
  bool replaced = false;
  BOOST_REQUIRE(client.session.add_subscription(filter, subscription, replaced));
  if (parsed.shared()) {
    dispatch(client.loop)
        .add_member(group_hash("t", filter),
                    {&client.session, subscription, std::string(parsed.group)});
    change_route(dist::RouteChange::Kind::add, member_route(client, parsed, options.qos));
  } else {
    dispatch(client.loop).subscribe(client.session, parsed.filter, subscription, replaced);
  }
}

void Core::unsubscribe(Receiver& client, const std::string& filter) {
  const topic::Filter parsed = topic::parse_filter(filter);
  if (parsed.shared()) {
    dispatch(client.loop).remove_member(group_hash("t", filter), client.session);
    change_route(dist::RouteChange::Kind::remove,
                 member_route(client, parsed, codec::QoS::at_most_once));
  } else {
    dispatch(client.loop).unsubscribe(client.session, parsed.filter);
  }
  BOOST_REQUIRE(client.session.remove_subscription(filter));
}

void Core::change_route(dist::RouteChange::Kind kind, const dist::Route& route) {
  ++last_index_;
  const LivenessEpoch from = dist::liveness_epoch_of(route.receiver).value_or(kLivenessEpoch);
  const auto applied =
      dist_.apply({.index = last_index_, .term = 1, .channel = {from, 0}, .seq = last_index_},
                  dist::ChangeRoutes{{{kind, route}}});
  BOOST_REQUIRE(applied.reply.results.at(0) == dist::RouteResult::done);
  take_routes(dist_.table(), receivers_);
}

PublishResult Core::dispatch_only(Receiver& from, const std::string& topic, codec::QoS qos,
                                  bool retain) {
  mqtt::PublicationView publication;
  publication.tenant = "t";
  publication.topic = topic;
  publication.payload = "x";
  publication.info.publisher = from.session.publisher();
  publication.info.qos = qos;
  publication.info.retain = retain;
  Dispatch& core = dispatch(from.loop);
  core.new_burst();
  return core.publish(publication, &from.session, kNowMs);
}

void Core::hand_over() {
  for (const auto& from : loops_) {
    for (const auto& [to, batch] : from->dispatch.take_batches(nullptr)) {
      dispatch(to).new_burst();
      for (const LoopItem& item : batch.items) dispatch(to).receive(item, kNowMs);
    }
  }
}

PublishResult Core::publish(Receiver& from, const std::string& topic, codec::QoS qos, bool retain) {
  const PublishResult result = dispatch_only(from, topic, qos, retain);
  hand_over();
  return result;
}

}  // namespace skald::dispatch::testing
