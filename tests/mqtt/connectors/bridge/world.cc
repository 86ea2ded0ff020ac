#include "tests/mqtt/connectors/bridge/world.h"

#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "mqtt/connectors/bridge/former_topics.h"

namespace skald::bridge {

namespace {

// The number of idle steps after which step() returns false. They take 20 s, which is less than the
// ping interval.
constexpr unsigned kIdleSteps = 200;
constexpr std::uint64_t kStepMs = 100;

}  // namespace

Settings settings_of(std::vector<std::string> topics) {
  config::BridgeOptions options;
  options.name = "cloud";
  options.addresses = {"first:1883", "second:1883"};
  options.topics = std::move(topics);
  options.retry_max_s = 5;
  return Settings::of(options, config::MqttOptions{});
}

World::World(Settings settings, std::uint64_t seed)
    : settings_(std::move(settings)), random_(seed) {
  brokers[Side::local].repeats_only_qos_0 = brokers[Side::local].describes_session = true;
  restart_bridge();
}

void World::restart_bridge() {
  for (const Side side : {Side::local, Side::remote}) cut(side);
  bridge_ = std::make_unique<Bridge>(settings_, random_.next());
  bridge_->start(now_ms);
}

void World::reload(Settings settings) {
  settings.options.former_topics = with_change(settings_.options.former_topics,
                                               settings_.options.topics, settings.options.topics);
  settings_ = std::move(settings);
  restart_bridge();
}

void World::cut(Side side, bool arrives) {
  while (arrives && connected_[side] && !to_broker_[side].empty()) {
    brokers[side].take(to_broker_[side].front());
    to_broker_[side].pop_front();
  }
  const bool was = std::exchange(connected_[side], false);
  to_broker_[side].clear();
  to_bridge_[side].clear();
  brokers[side].cut();
  if (was && bridge_) bridge_->closed(side, "cut", now_ms);
}

void World::connect_or_close(Side side) {
  if (!bridge_->wants(side)) {
    if (!connected_[side]) return;
    collect(side);
    connected_[side] = false;
    // Deliver a random number of the packets in flight; the rest are lost.
    while (!to_broker_[side].empty() && random_.one_in(2)) {
      brokers[side].take(to_broker_[side].front());
      to_broker_[side].pop_front();
    }
    to_broker_[side].clear();
    to_bridge_[side].clear();
    brokers[side].cut();
  } else if (side == Side::remote && !link_works) {
    cut(side);
    bridge_->closed(side, "no route", now_ms);
  } else if (!connected_[side]) {
    connected_[side] = true;
    brokers[side].accept();
    bridge_->connected(side, now_ms);
  }
}

/// Splits the bridge's output into packets.
void World::collect(Side side) {
  std::string& out = bridge_->output(side);
  std::string_view rest = out;
  while (!rest.empty()) {
    const codec::FrameResult next = codec::next_frame(rest, rest.size());
    BOOST_REQUIRE(next.status == codec::FrameStatus::complete);
    to_broker_[side].emplace_back(next.frame.bytes);
    rest.remove_prefix(next.frame.bytes.size());
  }
  out.clear();
}

/// Moves one packet, either to the broker or to the bridge.
bool World::move(Side side) {
  if (!connected_[side]) return false;
  collect(side);
  FakeBroker& broker = brokers[side];
  broker.work();
  if (broker.closes() && broker.output().empty() && bridge_->reads(side)) {
    cut(side);
    return true;
  }
  const bool may_come = !broker.output().empty() || !to_bridge_[side].empty();
  const bool comes = may_come && bridge_->reads(side);
  if (!to_broker_[side].empty() && (!comes || random_.one_in(2))) {
    const std::string packet = std::move(to_broker_[side].front());
    to_broker_[side].pop_front();
    broker.take(packet);
    return true;
  }
  if (!comes) return false;
  if (!broker.output().empty()) {
    to_bridge_[side] += broker.output().front();
    broker.output().pop_front();
  }
  const std::size_t taken = bridge_->received(side, to_bridge_[side], now_ms);
  to_bridge_[side].erase(0, taken);
  return true;
}

bool World::step() {
  for (const Side side : {Side::remote, Side::local}) connect_or_close(side);
  for (LogLine& line : bridge_->take_lines()) lines.push_back(std::move(line));
  for (const DeadLetter& one : bridge_->take_dead_letters()) {
    if (takes_dead_letters)
      dead_letters.push_back(
          std::string(one.message->topic()).append("=").append(one.message->payload()));
    bridge_->stored(one, takes_dead_letters, now_ms);
  }
  const Side first = random_.one_in(2) ? Side::local : Side::remote;
  if (move(first) || move(other(first))) {
    idle_ = 0;
    return true;
  }
  now_ms += kStepMs;
  bridge_->tick(now_ms);
  return ++idle_ < kIdleSteps;
}

void World::run(std::size_t steps) {
  for (std::size_t i = 0; i < steps; ++i) step();
}

void World::pass(std::uint64_t ms) {
  for (const std::uint64_t end_ms = now_ms + ms; now_ms < end_ms;) step();
}

bool World::logged(const std::string& part) const {
  return std::ranges::any_of(lines,
                             [&part](const LogLine& line) { return line.text.contains(part); });
}

void World::settle() {
  idle_ = 0;
  while (step()) {
  }
}

}  // namespace skald::bridge
