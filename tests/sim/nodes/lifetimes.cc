#include "tests/sim/nodes/lifetimes.h"

#include "mqtt/operations/admin/operations/catalog.h"

namespace skald::sim {
namespace {

constexpr codec::QoS kQos1 = codec::QoS::at_least_once;
constexpr const char* kKindNames[] = {"session", "queued", "retained", "streamed",
                                      "delayed", "will",   "ban"};
/// Its session keeps the delayed messages and wills that have come.
constexpr const char* kWatcher = "watcher";

std::string seconds(Micros time) { return std::to_string(time / kSecond) + " s"; }

}  // namespace

Micros Lifetimes::Thing::earliest() const {
  const Micros end = from + lifetime_s * kSecond;
  return end - std::min(end, early + slack);
}

Micros Lifetimes::Thing::latest() const {
  if (may_be_late) return UINT64_MAX;
  // A stream erases whole chunks, and each covers a sixteenth of its age
  // (mqtt/state/stream/partition.h).
  const Micros chunk = kind == Kind::streamed ? lifetime_s * kSecond / 16 : 0;
  return by + lifetime_s * kSecond + chunk + slack;
}

Lifetimes::Lifetimes(Shop& shop, Random random) : shop_(shop), random_(random) {
  for (const std::string name : {"streamed0", "streamed1"}) {
    shop_.add_stream({.name = name,
                      .filter = name + "/#",
                      .max_age_s = stream_ages_s_.emplace_back(draw_lifetime_s()),
                      .partitions = 1});
  }
  MqttConnection& watcher = connect(shop_.cluster.in_use(), kWatcher, kNever);
  wait_for_connacks();
  for (const char* filter : {"delayed/#", "will/#"}) {
    const std::uint32_t operation = watcher.subscribe(filter, {.qos = kQos1});
    shop_.await([&] { return watcher.answer(operation).has_value(); });
  }
  close_all();
}

std::uint32_t Lifetimes::draw_lifetime_s() {
  constexpr std::uint32_t kDayS = kDay / kSecond;
  constexpr std::uint32_t kSteps[] = {10, 120, 3 * 3600, 3 * kDayS, 60 * kDayS, 400 * kDayS};
  const std::size_t step = random_.below(std::size(kSteps) - 1);
  return static_cast<std::uint32_t>(random_.between(kSteps[step], kSteps[step + 1]));
}

// -- clients

MqttConnection& Lifetimes::connect(const Nodes& nodes, const std::string& client,
                                   std::uint32_t expiry_s, const std::optional<MqttWill>& will) {
  MqttSession& session = shop_.stage.session(client, expiry_s);
  session.takes = [this](const session::testing::Message& message) {
    take(message);
    return false;
  };
  const MqttNode& node = *nodes[random_.below(nodes.size())];
  return *connections_.emplace_back(
      &shop_.begin_to_connect(node.id().value, session, will, random_.one_in(2) ? 1 : 0));
}

void Lifetimes::wait_for(const std::function<bool()>& is_done) {
  for (const Micros end = now() + 15 * kSecond; !is_done() && now() < end;)
    shop_.cluster.run_until([] { return false; }, 20 * kMillisecond);
}

void Lifetimes::wait_for_connacks() {
  wait_for([this] {
    return std::ranges::all_of(connections_,
                               [](const auto* one) { return one->is_open() || one->is_closed(); });
  });
}

void Lifetimes::close_all() {
  for (MqttConnection* one : std::exchange(connections_, {}))
    one->is_open() ? one->disconnect() : one->abort();
  shop_.pass(500 * kMillisecond);
}

// -- making

void Lifetimes::make(const Nodes& nodes, Weather weather) {
  std::vector<Thing*> all;
  for (std::size_t kind = 0; kind < std::size(kKindNames); ++kind) {
    Thing thing{Kind(kind), kKindNames[kind], draw_lifetime_s(), weather != Weather::calm};
    if (thing.kind == Kind::streamed) {
      const std::size_t stream = random_.below(stream_ages_s_.size());
      thing.name += std::to_string(stream);
      thing.lifetime_s = stream_ages_s_[stream];
    }
    thing.name += "/" + std::to_string(++made_);
    prepare(*all.emplace_back(&things_.emplace(thing.name, thing).first->second), nodes);
  }
  wait_for_connacks();
  for (Thing* thing : all) begin_lifetime(*thing, nodes);
  wait_for([&] {
    return std::ranges::all_of(all, [this](Thing* thing) {
      thing->is_made |= thing->connection->acked > 0;
      if (thing->is_made && thing->by == 0) thing->by = now();
      return thing->is_made || thing->connection->is_closed();
    });
  });
  for (Thing* thing : all) {
    shop_.expect(thing->is_made || weather != Weather::calm, "liveness",
                 thing->name + " cannot be made");
    if (thing->by == 0) things_.erase(std::string(thing->name));
  }
  close_all();
}

void Lifetimes::prepare(Thing& thing, const Nodes& nodes) {
  // A session and a will begin their time with the end of the connection, whatever ends it.
  thing.from = now();
  if (thing.kind == Kind::session) {
    thing.connection = &connect(nodes, thing.name, thing.lifetime_s);
    return;
  }
  if (thing.kind == Kind::will) {
    const MqttWill will{shop_.stage.history.new_message(), thing.name, kQos1, false,
                        thing.lifetime_s};
    thing.connection = &connect(nodes, thing.name, kNever, will);
    return;
  }
  thing.connection = &connect(nodes, "maker-" + thing.name, 0);
  if (thing.kind != Kind::queued) return;
  MqttConnection& holder = connect(nodes, thing.name, kNever);
  wait_for([&] { return holder.is_open() || holder.is_closed(); });
  const std::uint32_t operation =
      holder.is_open() ? holder.subscribe(thing.name, {.qos = kQos1}) : 0;
  wait_for([&] { return !holder.is_open() || holder.answer(operation); });
  if (holder.answer(operation) != codec::ReasonCode(1)) return thing.connection->abort();
  holder.disconnect();
  shop_.pass(500 * kMillisecond);
}

void Lifetimes::begin_lifetime(Thing& thing, const Nodes& nodes) {
  MqttConnection& connection = *thing.connection;
  if (!connection.is_open()) return;
  switch (thing.kind) {
    case Kind::session:
    case Kind::will:
      thing.is_made = true;
      return connection.abort();
    case Kind::queued:
    case Kind::retained:
      return connection.publish(thing.name, kQos1, thing.kind == Kind::retained, false,
                                thing.lifetime_s);
    case Kind::streamed:
      return connection.publish(thing.name, kQos1);
    case Kind::delayed:
      return connection.publish("$delayed/" + std::to_string(thing.lifetime_s) + "/" + thing.name,
                                kQos1);
    case Kind::ban:
      admin::Ban ban;
      ban.kind = "client";
      ban.name = thing.name;
      ban.seconds = thing.lifetime_s;
      admin::Question question = ban;
      question.consent.yes = true;
      nodes[random_.below(nodes.size())]->ask(
          question, {admin::Origin::socket, "the simulator"},
          [this, name = thing.name](const admin::Answer& answer) {
            if (things_.contains(name)) things_.at(name).is_made = !answer.is<admin::Refused>();
          });
  }
}

// -- looking

void Lifetimes::look(const Nodes& nodes, Weather weather, bool is_last) {
  const Micros began = now();
  MqttConnection& watcher = connect(nodes, kWatcher, kNever);
  MqttConnection& reader = connect(nodes, "reader", 0);
  std::vector<Thing*> all;
  for (auto& [name, thing] : things_) {
    const bool is_once = thing.kind == Kind::session || thing.kind == Kind::queued;
    if (is_once && !is_last && !random_.one_in(4)) continue;
    if (!thing.comes_at_its_end()) thing.has_come = false;
    thing.connection = is_once || thing.kind == Kind::ban ? &connect(nodes, name, is_once ? 1 : 0)
                       : thing.comes_at_its_end()         ? &watcher
                                                          : &reader;
    all.push_back(&thing);
  }
  wait_for_connacks();
  for (const char* filter : {"retained/#", "$replay/streamed0/earliest/streamed0/#",
                             "$replay/streamed1/earliest/streamed1/#"}) {
    if (reader.is_open()) reader.subscribe(filter, {.qos = kQos1});
  }
  shop_.pass(500 * kMillisecond);
  // What has not come may be on its way.
  wait_for([&] {
    return std::ranges::none_of(all, [&](const Thing* thing) {
      if (thing->kind == Kind::session || thing->kind == Kind::ban) return false;
      return !thing->has_come && thing->connection->is_open() &&
             (thing->comes_at_its_end() ? thing->latest() < began : now() < thing->earliest());
    });
  });
  for (Thing* thing : all) {
    const std::optional<bool> found = is_there(*thing);
    shop_.expect(found || weather != Weather::calm, "liveness",
                 "the client that looks for " + thing->name + " is not served");
    findings_ += found ? 1 : 0;
    if (found == false) ends_by(*thing, now());
    if (found == true && weather == Weather::calm) ends_after(*thing, began);
    if (found == false || thing->kind == Kind::session || thing->kind == Kind::queued)
      things_.erase(std::string(thing->name));
  }
  close_all();
}

void Lifetimes::take(const session::testing::Message& message) {
  const std::size_t prefix = message.topic.find("/earliest/");
  const auto found =
      things_.find(message.topic.substr(prefix == std::string::npos ? 0 : prefix + 10));
  if (found == things_.end()) return;
  Thing& thing = found->second;
  thing.has_come = true;
  if (thing.comes_at_its_end()) return ends_by(thing, now());
  // What may have been sent comes again, even if it has expired (docs/internals/sessions.md).
  thing.may_be_late |= message.dup;
  if (!message.expiry_s || *message.expiry_s == 0) return;
  // The rest of its interval tells when the node would end it.
  ends_by(thing, now() + *message.expiry_s * kSecond);
  ends_after(thing, now() + (*message.expiry_s - 1) * kSecond);
}

std::optional<bool> Lifetimes::is_there(const Thing& thing) const {
  const MqttConnection& connection = *thing.connection;
  if (thing.has_come) return !thing.comes_at_its_end();
  if (thing.kind == Kind::ban &&
      shop_.count(" connack c=" + std::to_string(connection.number()) + " rc=138 ") > 0)
    return true;
  if (!connection.is_open()) return std::nullopt;
  return thing.kind == Kind::session ? connection.session_present() : thing.comes_at_its_end();
}

// -- judging

void Lifetimes::allow_early(Micros by) {
  for (auto& [name, thing] : things_) thing.early += by;
}

void Lifetimes::allow_late() {
  for (auto& [name, thing] : things_) thing.may_be_late = true;
}

void Lifetimes::ends_by(const Thing& thing, Micros at) {
  if (at >= thing.earliest()) return;
  fail(thing, seconds(thing.from + thing.lifetime_s * kSecond - at) + " early, where " +
                  seconds(thing.early) + " are allowed");
}

void Lifetimes::ends_after(const Thing& thing, Micros at) {
  if (at > thing.latest())
    fail(thing, seconds(at - thing.by - thing.lifetime_s * kSecond) + " late");
}

void Lifetimes::fail(const Thing& thing, const std::string& how) {
  shop_.expect(false, "I17",
               thing.name + ", made at " + seconds(thing.from) + " for " +
                   std::to_string(thing.lifetime_s) + " s, is seen at " + seconds(now()) +
                   " to end at least " + how);
}

}  // namespace skald::sim
