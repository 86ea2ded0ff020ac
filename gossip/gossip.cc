#include "gossip/gossip.h"

#include <algorithm>
#include <iterator>

#include "kv/timing.h"

namespace skald::gossip {
namespace {

/// Under this registry key, each node publishes the set of nodes that it has recently heard from.
constexpr std::string_view kHears = "hears";

}  // namespace

void Gossip::set(std::string_view key, std::string value) {
  Delta delta = registry_.set(key, std::move(value));
  if (delta.entries.empty()) return;
  Message message;
  message.deltas.push_back(std::move(delta));
  tell_all(message);
}

void Gossip::tell_all(const Message& message) {
  for (const NodeId node : hears_) ready_.messages.push_back({node, message});
}

void Gossip::ask(NodeId node, bool is_routine) {
  Message message;
  message.digest = registry_.digest();
  message.asks = true;
  ready_.messages.push_back({node, std::move(message), is_routine});
}

void Gossip::tick(const Nodes& hears, std::uint64_t now_us) {
  Nodes added;
  std::ranges::set_difference(hears, hears_, std::inserter(added, added.end()));
  hears_ = hears;
  set(kHears, encode(hears_));
  for (const NodeId node : added) ask(node);
  if (now_us - round_us_ >= timing::kGossipRoundUs && !hears_.empty()) {
    round_us_ = now_us;
    const auto chosen = static_cast<std::ptrdiff_t>(random_.below(hears_.size()));
    ask(*std::next(hears_.begin(), chosen), true);
  }
  look_who_is_alive(now_us);
}

void Gossip::look_who_is_alive(std::uint64_t now_us) {
  std::map<NodeId, Nodes> hears;
  for (const NodeId node : registry_.nodes()) {
    const Entry* says = registry_.find(node, kHears);
    hears[node] = says == nullptr ? Nodes{} : decode_nodes(says->value);
  }
  members_.update(hears, now_us);
  for (const auto& [node, says] : hears) {
    if (members_.silent_us(node, now_us) >= timing::kForgetNodeUs) forget(node);
  }
}

void Gossip::receive(NodeId from, const Message& message) {
  for (const Delta& delta : message.deltas) {
    switch (registry_.take(delta)) {
      case Registry::Taken::nothing:
        break;
      case Registry::Taken::news:
        ready_.news = true;
        break;
      case Registry::Taken::gap:
        ask(from);
        return;
    }
  }
  if (message.digest.empty()) return;
  registry_.heard_digest(message.digest);
  Message answer;
  answer.deltas = registry_.missing_from(message.digest, kMessageBytes);
  if (message.asks) answer.digest = registry_.digest();
  const bool is_routine = answer.deltas.empty();
  if (answer != Message{}) ready_.messages.push_back({from, std::move(answer), is_routine});
}

void Gossip::forget(NodeId node) {
  registry_.forget(node);
  members_.forget(node);
}

}  // namespace skald::gossip
