#include "tests/sim/nodes/queue_checks.h"

#include <algorithm>
#include <map>
#include <set>

#include "mqtt/node/stores/dist_service.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/queue/names.h"

namespace skald::sim {
namespace {

using Connections = std::span<const std::unique_ptr<MqttConnection>>;
using Queues = std::map<std::string, const queue::Queue*>;  // by id

std::string miscount_of(const queue::Queue& queue) {
  const queue::Backlog& backlog = queue.backlog();
  std::set<queue::Offset> claimed;
  for (const auto& [id, consumer] : queue.consumers()) {
    for (const queue::Claim& claim : consumer.claims) {
      if (claimed.insert(claim.offset).second &&
          !backlog.has_waiting(claim.offset, claim.offset + 1))
        continue;
      return "offset " + std::to_string(claim.offset) + " is in two places";
    }
  }
  const queue::Counters& n = queue.header().counters;
  const std::uint64_t ended = n.settled + n.dead_letters + n.dropped_oldest + n.dropped_expired +
                              n.dropped_passed + n.dropped_in_doubt + n.dropped_deliveries +
                              n.dropped_purged + n.dropped_with_end + n.dropped_rejected;
  const std::uint64_t present = backlog.segments().present();
  if (n.appended == present + ended && present == backlog.waiting() + claimed.size()) return {};
  return std::to_string(n.appended) + " appended, " + std::to_string(ended) + " ended, " +
         std::to_string(present) + " present, " + std::to_string(backlog.waiting()) + " waiting, " +
         std::to_string(claimed.size()) + " claimed";
}

bool is_subscribed(const MqttCluster& cluster, const queue::Queue& queue,
                   const queue::Member& member) {
  const inbox::Name name{inbox::name_of(queue.prefix()).tenant, member.client_id};
  for (const MqttNode* node : cluster.in_use()) {
    for (range::Range* range : node->ranges(StoreKind::inbox)) {
      const auto state = stores::inbox_of(*range).session_state(name);
      if (!state) continue;
      for (const auto& [filter, subscription] : state->subscriptions) {
        if (filter == queue::subscription_of(queue.id(), member)) return true;
      }
    }
  }
  return false;
}

std::string left_in(const queue::Queue& queue, const MqttCluster& cluster,
                    Connections connections) {
  std::set<std::string> seen;
  for (const auto& [id, consumer] : queue.consumers()) {
    const std::string& client = consumer.member.client_id;
    if (!consumer.claims.empty()) return "messages stay claimed by " + client;
    if (queue.backlog().waiting() > 0) return "messages wait, though " + client + " is idle";
    if (!seen.insert(queue::rest_of(consumer.member)).second) return client + " has two consumers";
    const auto is_its = [&](const auto& one) { return one->is_open() && one->client() == client; };
    if (std::ranges::none_of(connections, is_its)) return client + " has left its consumer";
  }
  for (const auto& [rest, membership] : queue.members()) {
    const queue::Member member{rest.substr(1), rest.front() != 0, membership.incarnation};
    if (!is_subscribed(cluster, queue, member)) {
      return member.client_id + " is a member without a subscription";
    }
  }
  return {};
}

std::string left_records(const MqttNode& node) {
  for (range::Range* range : node.ranges(StoreKind::inbox)) {
    for (const std::string& key : node.keys(StoreKind::inbox, *range)) {
      const auto parsed = inbox::parse_key(key);
      if (!parsed || !parsed->is_of_queue()) continue;
      const auto tag = static_cast<queue::Tag>(parsed->tag);
      const queue::Queue* queue = stores::inbox_of(*range).queues().find(parsed->prefix);
      const bool is_of_messages = tag == queue::Tag::block || tag == queue::Tag::returned;
      if (queue == nullptr ? tag == queue::Tag::recent
                           : !is_of_messages || queue->backlog().segments().present() > 0) {
        continue;
      }
      return queue::id_of_inbox(inbox::name_of(parsed->prefix).client_id) + ": a record with tag " +
             std::to_string(static_cast<int>(tag)) + " is left";
    }
  }
  return {};
}

std::string wrong_routes(const MqttNode& node, Queues queues) {
  for (range::Range* range : node.ranges(StoreKind::dist)) {
    for (const dist::Route& route : stores::routes_of(*range).routes()) {
      const auto* to = std::get_if<dist::QueueReceiver>(&route.receiver);
      if (to == nullptr || route.filter.starts_with(topic::kQueue)) continue;
      const auto found = queues.extract(to->queue);
      if (!found || found.mapped()->header().route.incarnation != to->incarnation) {
        return to->queue + ": an old route is left";
      }
    }
  }
  // Every queue with consumers must have a route. A queue without consumers may lack one if a
  // member's node died before sending SUBACK. That member adds the route when it reconnects.
  for (const auto& [id, queue] : queues) {
    if (!queue->consumers().empty()) return id + " has no route";
  }
  return {};
}

}  // namespace

std::vector<const queue::Queue*> queues_of(const MqttNode& node) {
  std::vector<const queue::Queue*> all;
  for (range::Range* range : node.ranges(StoreKind::inbox)) {
    stores::inbox_of(*range).queues().visit({}, [&](const std::string&, const queue::Queue& one) {
      all.push_back(&one);
      return true;
    });
  }
  return all;
}

std::string miscount_of_queues(const MqttCluster& cluster) {
  for (const MqttNode* node : cluster.in_use()) {
    for (const queue::Queue* queue : queues_of(*node)) {
      if (std::string what = miscount_of(*queue); !what.empty()) return queue->id() + ": " + what;
    }
  }
  return {};
}

std::string left_in_queues(const MqttCluster& cluster, Connections connections) {
  Queues queues;
  for (const MqttNode* node : cluster.in_use()) {
    for (const queue::Queue* queue : queues_of(*node)) {
      const std::string what = left_in(*queue, cluster, connections);
      if (!what.empty()) return queue->id() + ": " + what;
      queues[queue->id()] = queue;
    }
  }
  for (const MqttNode* node : cluster.in_use()) {
    if (!node->serves()) continue;
    if (std::string what = left_records(*node); !what.empty()) return what;
    if (std::string what = wrong_routes(*node, queues); !what.empty()) return what;
  }
  return {};
}

}  // namespace skald::sim
