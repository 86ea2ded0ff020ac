#include "tests/sim/nodes/mqtt_links.h"

#include <algorithm>
#include <utility>

#include "kv/timing.h"

namespace skald::sim {
namespace {

/// A silent connection is closed after kSilence, and pinged after kPingAfter. Both are shorter than
/// on a real node (timing::kConnectionSilenceUs and kPingControlUs).
constexpr Micros kSilence = 3 * kSecond;
constexpr Micros kPingAfter = 100 * kMillisecond;

NetworkOptions without_half_open(NetworkOptions options) {
  options.streams = true;
  options.half_open_one_in = 0;  // broken() simulates half-open connections instead
  return options;
}

}  // namespace

MqttLinks::MqttLinks(Scheduler& scheduler, Random random, const NetworkOptions& options)
    : scheduler_(scheduler),
      options_(options),
      random_(random),
      network_(scheduler, random_.fork(), without_half_open(options),
               [this](Machine machine, Machine peer) { broken(machine, peer); }) {}

void MqttLinks::start(Machine machine, End& end) {
  running_[machine] = &end;
  for (const auto& [peer, other] : running_) {
    if (peer != machine) dial_later(machine, peer);
  }
}

void MqttLinks::stop(Machine machine) {
  running_.erase(machine);
  for (auto& [ends, side] : sides_) {
    if (ends.first == machine) side = {};
  }
  // One stop in four is a power loss, of which the peers are not notified. The others are process
  // exits, which close the connections.
  if (random_.one_in(4)) return;
  for (const auto& [peer, other] : running_) network_.reset(machine, peer);
}

bool MqttLinks::greet(Machine machine, MqttLinks& others) {
  if (!running_.contains(machine)) return false;
  End& one = *running_.at(machine);
  bool is_accepted = false;
  for (const auto& [peer, other] : others.running_) {
    const End::Answer of_other = other->meet(one.hello());
    is_accepted |= one.meet(other->hello()) == of_other && of_other == End::Answer::kAccepted;
  }
  return is_accepted;
}

void MqttLinks::dial_later(Machine a, Machine b) {
  scheduler_.after(random_.between(5, 300) * kMillisecond, [this, a, b] { dial(a, b); });
}

/// Connects machines `a` and `b`. If either has not yet noticed that their previous connection
/// broke, it is notified now.
void MqttLinks::dial(Machine a, Machine b) {
  // No retry is needed for a stopped machine, because it dials its peers when it starts.
  if (!running_.contains(a) || !running_.contains(b)) return;
  const Side& of_a = sides_[{a, b}];
  const Side& of_b = sides_[{b, a}];
  if (of_a.number != 0 && of_a.number == of_b.number && !of_a.is_broken) return;
  if (network_.is_cut(a, b) || network_.is_cut(b, a)) return dial_later(a, b);
  lose(a, b);
  lose(b, a);
  End& one = *running_.at(a);
  End& other = *running_.at(b);
  const End::Answer of_other = other.meet(one.hello());
  const End::Answer of_one = one.meet(other.hello());
  one.refused(of_other);
  other.refused(of_one);
  if (of_one != End::Answer::kAccepted || of_other != End::Answer::kAccepted) {
    return scheduler_.after(timing::kCallRefusedUs, [this, a, b] { dial(a, b); });
  }
  const std::uint64_t number = ++last_number_;
  sides_[{a, b}] = {number, scheduler_.now()};
  sides_[{b, a}] = {number, scheduler_.now()};
  one.on_peer(b, true);
  other.on_peer(a, true);
}

void MqttLinks::lose(Machine machine, Machine peer) {
  Side& side = sides_[{machine, peer}];
  if (std::exchange(side.number, 0) == 0) return;
  if (const auto end = running_.find(machine); end != running_.end()) {
    end->second->on_peer(peer, false);
  }
}

/// Marks the connection as broken. In one case out of eight, `machine` does not notice until the
/// connection is redialled or times out.
void MqttLinks::broken(Machine machine, Machine peer) {
  Side& side = sides_[{machine, peer}];
  if (side.number == 0) return;
  side.is_broken = true;
  if (!random_.one_in(8)) lose(machine, peer);
  dial_later(machine, peer);
}

bool MqttLinks::send(Machine from, Machine to, bool control, std::size_t bytes,
                     std::function<void()> deliver, std::uint16_t port) {
  const std::uint64_t number = sides_[{from, to}].number;
  if (number == 0) return false;
  flush(from, to);
  if (!control) sides_[{from, to}].bulk = scheduler_.now();
  auto arrive = [this, from, to, number, control, deliver = std::move(deliver)] {
    Side& side = sides_[{to, from}];
    if (side.number != number) return;
    side.heard = scheduler_.now();
    if (!control) side.bulk = side.heard;
    deliver();
  };
  if (control || !is_thin()) {
    network_.send(from, to, control ? 0 : 1, bytes / 100, std::move(arrive));  // 100 MB/s
    return true;
  }
  auto& ports = sides_[{from, to}].ports;
  const bool was_empty = ports.empty();
  ports[port].push_back({scheduler_.now(), bytes, std::move(arrive)});
  if (was_empty) take_turn(from, to, port);
  return true;
}

/// Sends a piece of the port's first frame, and goes on with the next port.
void MqttLinks::take_turn(Machine from, Machine to, std::uint16_t port) {
  Side& side = sides_[{from, to}];
  const std::size_t bytes =
      std::min<std::size_t>(side.ports[port].front().bytes, gossip::LinkFlow::kLeastWindow / 4);
  scheduler_.after(bytes * kSecond / options_.bytes_per_s, [this, &side, from, to, port, bytes,
                                                            number = side.number] {
    if (side.number != number) return;
    bulk_bytes_ += bytes;
    std::deque<Queued>& frames = side.ports[port];
    side.delay.add(scheduler_.now() - frames.front().since, scheduler_.now());
    if ((frames.front().bytes -= bytes) == 0) {
      network_.send(from, to, 1, 0, std::move(frames.front().arrive));
      frames.pop_front();
    }
    if (frames.empty()) side.ports.erase(port);
    const auto next = side.ports.upper_bound(port);
    if (!side.ports.empty())
      take_turn(from, to, (next == side.ports.end() ? side.ports.begin() : next)->first);
  });
}

LinkState MqttLinks::link(Machine at, Machine peer, std::uint16_t port) const {
  LinkState link;
  if (!is_thin()) return link;
  const Micros now = scheduler_.now();
  for (const auto& [ends, side] : sides_) {
    if (ends.first != at || (peer != 0 && ends.second != peer) || side.number == 0) continue;
    link.round_trip_us = 2 * options_.delay_min;
    link.delay_us = std::max(link.delay_us, link.round_trip_us + side.delay.at(now) +
                                                sides_.at({ends.second, at}).delay.at(now));
    if (!side.ports.contains(port)) continue;
    link.queued_us = now - side.ports.at(port).front().since;
    for (const Queued& one : side.ports.at(port)) link.queued_bytes += one.bytes;
  }
  return link;
}

bool MqttLinks::send_soon(Machine from, Machine to, std::function<void()> deliver) {
  Side& side = sides_[{from, to}];
  if (side.number != 0) side.lazy.push_back(std::move(deliver));
  return side.number != 0;
}

void MqttLinks::flush(Machine from, Machine to) {
  std::vector<std::function<void()>> lazy = std::exchange(sides_[{from, to}].lazy, {});
  if (lazy.empty()) return;
  send(from, to, true, 200, [lazy = std::move(lazy)] {
    for (const auto& deliver : lazy) deliver();
  });
}

void MqttLinks::flush(Machine from) {
  for (const auto& [ends, side] : sides_) {
    if (ends.first == from) flush(from, ends.second);
  }
}

bool MqttLinks::is_idle(Machine at) const {
  return std::ranges::all_of(sides_, [&](const auto& one) {
    return one.first.first != at || (silent_us(at, one.first.second) < timing::kRelayDoubtUs &&
                                     scheduler_.now() >= one.second.bulk + timing::kNetworkIdleUs);
  });
}

Micros MqttLinks::silent_us(Machine at, Machine peer) const {
  const auto side = sides_.find({at, peer});
  if (side == sides_.end() || side->second.number == 0) return ~Micros{0};
  return scheduler_.now() - side->second.heard;
}

/// Ends all network faults. Connections that have already lost frames on a cut link are still
/// reset.
void MqttLinks::calm() {
  network_.calm();
  for (const auto& [ends, side] : sides_) network_.heal(ends.first, ends.second);
}

/// Pings quiet peers, and closes connections that stay silent. This also detects a peer that has
/// lost power for good.
void MqttLinks::tick(Machine machine) {
  auto at = sides_.lower_bound({machine, 0});
  for (; at != sides_.end() && at->first.first == machine; ++at) {
    const Machine peer = at->first.second;
    if (at->second.number == 0) continue;
    const Micros silent = silent_us(machine, peer);
    if (silent > kSilence) {
      lose(machine, peer);
      dial_later(machine, peer);
    } else if (silent >= kPingAfter) {
      send(machine, peer, true, 10, [this, machine, peer] {
        const auto end = running_.find(peer);
        if (end != running_.end() && end->second->answers()) send(peer, machine, true, 10, [] {});
      });
    }
  }
}

}  // namespace skald::sim
