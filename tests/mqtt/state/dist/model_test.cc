// Runs seeded random commands on the dist state machine, and compares it with a naive model that
// keeps only the stored records.
#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "config/base/random.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/dist/keys.h"
#include "tests/mqtt/state/dist/matches_text.h"

namespace skald::dist::model_test {
namespace {

using testing::context_of;
using testing::epoch;
using testing::kQos1;
using testing::texts;

/// Keeps the records that the state machine has written, and answers queries by scanning them.
class Model {
 public:
  void write(const std::vector<range::Write>& writes) {
    for (const range::Write& write : writes) {
      if (write.kind == range::Write::Kind::put) {
        records[write.key] = write.value;
      } else {
        BOOST_REQUIRE_EQUAL(records.erase(write.key), 1U);
      }
    }
  }

  std::set<std::string> match(const std::string& tenant, const std::string& topic) const {
    std::set<std::string> found;
    std::map<std::string, Overlapping> inboxes;
    for (const auto& [key, value] : records) {
      const Result<Route> route = decode_route(key, value);
      if (route->tenant != tenant || !topic::matches(route->filter, topic)) continue;
      if (const auto* inbox = std::get_if<InboxReceiver>(&route->receiver)) {
        inboxes[inbox->inbox].push_back(*inbox);
      } else {
        found.insert(receiver_text(route->filter, route->receiver));
      }
    }
    for (const auto& [name, overlapping] : inboxes) {
      std::string text = "inbox " + name + merged_text(overlapping, false);
      const bool any_no_local = std::any_of(overlapping.begin(), overlapping.end(),
                                            [](const InboxReceiver& one) { return one.no_local; });
      if (any_no_local) text += " own:" + merged_text(overlapping, true);
      found.insert(text);
    }
    return found;
  }

  /// The overlapping subscriptions of one inbox, which are merged into one delivery.
  using Overlapping = std::vector<InboxReceiver>;
  static std::string merged_text(const Overlapping& overlapping, bool without_no_local) {
    InboxReceiver merged;
    std::multiset<std::uint32_t> ids;
    bool any = false;
    for (const InboxReceiver& one : overlapping) {
      if (one.no_local && without_no_local) continue;
      any = true;
      merged.incarnation = std::max(merged.incarnation, one.incarnation);
      merged.qos = std::max(merged.qos, one.qos);
      merged.retain_as_published |= one.retain_as_published;
      if (one.subscription_id != 0) ids.insert(one.subscription_id);
    }
    if (!any) return " none";
    std::string text = " " + std::to_string(merged.incarnation) + " q" +
                       std::to_string(static_cast<int>(merged.qos));
    if (merged.retain_as_published) text += " rap";
    for (const std::uint32_t id : ids) text += " #" + std::to_string(id);
    return text;
  }

  static std::string liveness_epoch_text(LivenessEpoch epoch) {
    return std::to_string(epoch.node.value) + "." + std::to_string(epoch.number.value);
  }
  static std::string receiver_text(const std::string& filter, const Receiver& receiver) {
    if (const auto* node = std::get_if<NodeReceiver>(&receiver))
      return liveness_epoch_text(node->epoch);
    if (const auto* queue = std::get_if<QueueReceiver>(&receiver))
      return queue->queue + (queue->declared ? " declared " : " ") +
             std::to_string(queue->incarnation);
    const auto& group = std::get<GroupReceiver>(receiver);
    const std::string text = group.group + " of " + filter + ": ";
    const SessionMember& session = group.member;
    return text + liveness_epoch_text(session.epoch) + " session " +
           std::to_string(session.session) + " " + std::to_string(session.incarnation);
  }

  std::map<std::string, std::string> records;
};

std::set<std::string> match(const RouteSnapshot& snapshot, const std::string& tenant,
                            const std::string& topic) {
  Matches matches;
  snapshot.match(tenant, topic, matches);
  std::set<std::string> found;
  for (const auto& [node, qos0] : matches.nodes) {
    BOOST_REQUIRE(found.insert(Model::liveness_epoch_text(node)).second);
  }
  for (const std::string& inbox : texts(matches.inboxes.get())) {
    BOOST_REQUIRE(found.insert("inbox " + inbox).second);
  }
  for (const auto& shared : matches.groups) {
    BOOST_REQUIRE(!shared.group->empty());
    const topic::Filter parsed = topic::parse_filter(shared.id);
    const auto add = [&](const Receiver& receiver) {
      BOOST_REQUIRE(
          found.insert(Model::receiver_text(std::string(parsed.filter), receiver)).second);
    };
    for (const SessionMember& member : shared.group->members)
      add(GroupReceiver{std::string(parsed.group), member});
    if (shared.group->queue) add(*shared.group->queue);
  }
  return found;
}

const std::vector<std::string> kTenants{"", "t", "u"};
const std::vector<std::string> kFilters{"a", "a/b", "a/+", "+/b", "#", "a/#", "$x", "$x/#"};
const std::vector<std::string> kTopics{"a", "a/b", "b", "b/b", "$x", "$x/b", "a/b/c"};

template <class T>
const T& pick(Random& random, const std::vector<T>& from) {
  return from[random.below(from.size())];
}

Route random_route(Random& random, LivenessEpoch proposer) {
  const std::string name(1, static_cast<char>('a' + random.below(3)));
  InboxReceiver inbox{name, random.between(1, 5), static_cast<codec::QoS>(random.below(3))};
  inbox.user = "user";
  inbox.retain_as_published = random.one_in(3);
  inbox.subscription_id = static_cast<std::uint32_t>(random.below(4));
  Receiver receiver = NodeReceiver{proposer};
  if (random.one_in(3)) {
    InboxReceiver own = inbox;
    own.no_local = random.one_in(3);
    receiver = own;
  }
  if (random.one_in(3)) {
    const SessionMember session{proposer, random.below(3), random.between(1, 5), 0, kQos1};
    receiver = GroupReceiver{random.one_in(2) ? "g" : "h", session};
  }
  const std::string& filter = pick(random, kFilters);
  if (random.one_in(5)) {
    receiver = QueueReceiver{(random.one_in(2) ? "$share/g/" : "$oshare/g/") + filter,
                             random.between(1, 5), random.one_in(3)};
  }
  return {pick(random, kTenants), filter, receiver};
}

/// Rebuilds a machine from the model's records, in chunks of random size.
void rebuild(StateMachine& machine, const Model& model, Random& random) {
  std::vector<range::Record> records;
  for (const auto& [key, value] : model.records) records.push_back({key, value});
  machine.rebuild_start();
  for (std::size_t at = 0; at < records.size();) {
    const std::size_t size = std::min<std::size_t>(random.between(1, 5), records.size() - at);
    BOOST_REQUIRE(machine.rebuild_chunk(std::span(records).subspan(at, size)).ok());
    at += size;
  }
  machine.rebuild_finish();
}

void check_same(const RouteSnapshot& snapshot, const Model& model) {
  for (const std::string& tenant : kTenants) {
    for (const std::string& topic : kTopics) {
      BOOST_REQUIRE(match(snapshot, tenant, topic) == model.match(tenant, topic));
    }
  }
}

/// Applies one random command. Checks that only tenants whose routes were written get a new
/// version, and compares a random match with the model.
void step(StateMachine& machine, Model& model, Random& random) {
  std::map<std::string, std::uint64_t> versions;
  const RouteSnapshot before = machine.snapshot();
  const Model then = model;
  const LivenessEpoch proposer = epoch(random.between(1, 3), random.between(1, 2));
  Command command = EndEpoch{proposer, static_cast<std::uint32_t>(random.between(1, 4))};
  if (!random.one_in(8)) {
    ChangeRoutes changes;
    for (std::uint64_t i = random.between(1, 4); i > 0; --i) {
      using enum RouteChange::Kind;
      constexpr RouteChange::Kind kKinds[] = {add, add, add, add, remove, remove};
      const RouteChange::Kind kind = kKinds[random.below(std::size(kKinds))];
      changes.changes.push_back({kind, random_route(random, proposer)});
    }
    command = changes;
  }
  const auto applied = machine.apply(context_of(proposer), command);
  model.write(applied.writes);
  if (std::holds_alternative<EndEpoch>(command)) {
    BOOST_REQUIRE_EQUAL(applied.reply.more, machine.table().has_routes(proposer));
  }
  std::set<std::string> written;
  for (const range::Write& write : applied.writes) {
    written.insert(decode_route_key(write.key)->tenant);
  }
  for (const std::string& tenant : kTenants) {
    const bool same = before.version(tenant) == machine.snapshot().version(tenant);
    BOOST_REQUIRE(same || written.contains(tenant));
    if (same) BOOST_REQUIRE(!written.contains(tenant) || machine.snapshot().version(tenant) == 0);
  }
  const std::string& tenant = pick(random, kTenants);
  const std::string& topic = pick(random, kTopics);
  BOOST_REQUIRE(match(machine.snapshot(), tenant, topic) == model.match(tenant, topic));
  BOOST_REQUIRE(match(before, tenant, topic) == then.match(tenant, topic));
}

BOOST_AUTO_TEST_SUITE(model)

BOOST_AUTO_TEST_CASE(random_scripts_against_stored_records) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    BOOST_TEST_CONTEXT("seed " << seed) {
      Random random(seed);
      StateMachine machine(random.next());
      Model model;
      std::vector<std::pair<RouteSnapshot, Model>> old;
      for (int i = 0; i < 400; ++i) {
        step(machine, model, random);
        if (random.one_in(40)) old.emplace_back(machine.snapshot(), model);
        if (random.one_in(100)) rebuild(machine, model, random);
        BOOST_REQUIRE_EQUAL(machine.table().size(), model.records.size());
      }
      check_same(machine.snapshot(), model);
      for (const auto& [snapshot, then] : old) check_same(snapshot, then);

      // A machine rebuilt from the records with another hash seed is equal, and behaves the same.
      StateMachine other(random.next());
      rebuild(other, model, random);
      BOOST_REQUIRE(other.table().routes() == machine.table().routes());

      // After a split, each half keeps only its own keys.
      const auto key =
          model.records.empty()
              ? std::nullopt
              : machine.split_key(std::next(model.records.begin(),
                                            static_cast<long>(random.below(model.records.size())))
                                      ->first);
      if (key) {
        const std::size_t all = machine.table().size();
        machine.boundary_changed({"", *key});
        other.boundary_changed({*key, std::nullopt});
        BOOST_REQUIRE_EQUAL(machine.table().size() + other.table().size(), all);
        for (const Route& route : machine.table().routes()) BOOST_REQUIRE(route_key(route) < *key);
      }

      // Ending all liveness epochs must remove all their routes.
      for (StateMachine* half : {&machine, &other}) {
        for (std::uint64_t node = 1; node <= 3; ++node) {
          for (std::uint64_t number = 1; number <= 2; ++number) {
            while (half->apply(context_of(epoch(9)), Command{EndEpoch{epoch(node, number), 3}})
                       .reply.more) {
            }
          }
        }
        for (const Route& route : half->table().routes()) {
          BOOST_REQUIRE(!liveness_epoch_of(route.receiver));
        }
      }
    }
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dist::model_test
