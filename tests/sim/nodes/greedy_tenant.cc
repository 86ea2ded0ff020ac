#include "tests/sim/nodes/greedy_tenant.h"

#include <algorithm>
#include <set>
#include <utility>

#include "mqtt/broker/queues/queue_calls.h"

namespace skald::sim {
namespace {

constexpr std::size_t kBulkBytes = 8000;
constexpr std::uint64_t kReserveBytes = 4 << 20;
constexpr std::uint32_t kOneDay = 86'400;
constexpr Micros kGlance = 20 * kMillisecond;
/// The prefix of the topics whose receivers are absent.
constexpr const char* kHoard = "hoard/";

}  // namespace

GreedyTenant::GreedyTenant(MqttCluster& cluster, MqttStage& stage, Operator& by,
                           tenant::Amount least)
    : cluster_(cluster), stage_(stage), by_(by) {
  Random& random = stage.random();
  stage.tenant = kModestTenant;
  for (MqttNode* node : by.members()) node->capacity = least * random.between(1, 4);
  by.any_member().capacity = least;
  stage.run(watch_disks());

  manage_queue(queue::Declare{{.max_bytes = random.between(10, 100) * kBulkBytes}});
  for (std::uint64_t n = random.between(3, 8); n > 0; --n) {
    const std::string group = random.one_in(2) ? "$share/hoard" + std::to_string(n) + "/" : "";
    absent_.push_back(&abandon(group + kHoard + "#"));
  }
  // These would get a publish that is refused too late.
  stage.run(stay(new_session(0), "jobs/#"));
  stage.run(stay(new_session(0), "kept/#"));
  stage.run(stay(new_session(0), "hoard/#"));
  // Messages pass through these while the tenant is full.
  stage.run(stay(abandon("flow/#"), ""));
  stage.run(stay(abandon("$share/flow/flow/#"), ""));
  for (const Flood& kind :
       {Flood{kHoard, false, kOneDay}, Flood{kHoard, false, 0, codec::Version::v311},
        Flood{"jobs/"}, Flood{"jobs/", false, kOneDay}, Flood{"flow/", false, kOneDay},
        Flood{"kept/", true}})
    stage.run(flood(kind));
}

// -- scripts

Script GreedyTenant::flood(Flood kind) {
  Random& random = stage_.random();
  MqttSession& session = new_session(kind.session_expiry_s);
  session.version = kind.version;
  if (kind.prefix == "flow/") session.padding = 100;
  const Micros pause = random.between(30, 200) * kMillisecond;
  ++floods_;
  // Retained messages would often fill the tenant before an absent receiver has its share.
  const bool waits = kind.retains && !random.one_in(4);
  while (waits && is_greedy_ && !is_hoard_refused_) co_await stage_.pass(kGlance);
  while (is_greedy_) {
    MqttConnection& connection = stage_.connect(session);
    while (!connection.is_closed() && (is_greedy_ || !session.outgoing.empty())) {
      co_await stage_.pass_up_to(pause);
      was_full_ |= kind.retains && connection.refused > 0;
      if (kind.prefix == kHoard && connection.last_refusal.contains("its share")) {
        is_hoard_refused_ = true;
        has_filled_a_share_ |= !connection.last_refusal.starts_with("the tenant");
      }
      for (std::uint64_t n = random.below(6); n > 0 && is_greedy_; --n) {
        if (connection.room() == 0 || session.outgoing.size() >= 8) break;
        // Order is checked within a topic. An expired message may be resent out of order.
        const bool expires = random.one_in(5);
        const bool is_in_order = kind.prefix == kHoard && !expires;
        connection.publish(
            kind.prefix + std::to_string(is_in_order ? 0 : stage_.history.last_message() + 1),
            random.one_in(2) ? codec::QoS::at_least_once : codec::QoS::exactly_once, kind.retains,
            false, expires ? std::optional(2U) : std::nullopt);
      }
    }
    co_await stage_.pass_up_to(100 * kMillisecond);
  }
  --floods_;
}

/// Keeps the session connected. Each connection subscribes to `filter`, unless that is empty.
Script GreedyTenant::stay(MqttSession& session, std::string filter) {
  while (!stage_.stopping) {
    MqttConnection& connection = stage_.connect(session);
    while (!connection.is_open() && !connection.is_closed()) co_await stage_.pass(kGlance);
    if (connection.is_open() && !filter.empty()) {
      connection.subscribe(filter, {.qos = codec::QoS::exactly_once,
                                    .retain_handling = codec::RetainHandling::do_not_send});
    }
    do {
      co_await stage_.pass(5 * kGlance);
    } while (!connection.is_closed());
  }
}

Script GreedyTenant::watch_disks() {
  while (!stage_.stopping) {
    for (const auto& node : cluster_.nodes) {
      if (node->used_disk() >= node->capacity.disk + kReserveBytes)
        by_.fail({"P9", "the disk of " + node->address + " has 0 bytes left; " + charges()});
    }
    co_await stage_.pass(kGlance);
  }
}

// -- steps that block

MqttSession& GreedyTenant::new_session(std::uint32_t expiry_s, std::string_view tenant) {
  MqttSession& session = stage_.session("room-" + std::to_string(++clients_), expiry_s);
  session.tenant = tenant;
  session.padding = kBulkBytes;
  return session;
}

void GreedyTenant::expect(const char* otherwise, const std::function<bool()>& is_done) {
  by_.await("P9", [&] { return is_done() ? "" : otherwise + ("; " + charges()); });
}

MqttConnection& GreedyTenant::connect(MqttSession& session) {
  MqttConnection& connection = stage_.connect(session);
  expect("a client does not get in", [&] { return connection.is_open(); });
  return connection;
}

MqttSession& GreedyTenant::abandon(const std::string& filter) {
  MqttSession& session = new_session(kOneDay);
  MqttConnection& connection = connect(session);
  const std::uint32_t operation =
      connection.subscribe(filter, {.qos = static_cast<codec::QoS>(stage_.random().between(1, 2))});
  expect("a client cannot subscribe", [&] {
    return !codec::is_error(
        connection.answer(operation).value_or(codec::ReasonCode::quota_exceeded));
  });
  connection.disconnect();
  return session;
}

void GreedyTenant::manage_queue(const queue::Operation& operation) {
  if (!by_.violation().none()) return;
  const auto is_done = std::make_shared<bool>();
  by_.any_member().call_queues([operation, is_done](broker::QueueCalls& calls) {
    calls.manage(std::string(auth::kDefaultTenant), "$share/jobs/jobs/#", operation,
                 [is_done](const queue::Answer& answer) {
                   *is_done = answer.result == queue::Answer::Result::done;
                 });
  });
  expect("an operator cannot change the queue", [&] { return *is_done; });
}

void GreedyTenant::clear_retained(std::string_view tenant) {
  MqttConnection& reader = connect(new_session(0, tenant));
  const std::uint32_t operation = reader.subscribe("#", {});
  expect("retained messages cannot be read", [&] {
    return reader.answer(operation) == codec::ReasonCode::success &&
           stage_.now() > reader.last_received() + 2 * kSecond;
  });
  reader.read_end(operation);
  reader.disconnect();
  MqttConnection& writer = connect(new_session(0, tenant));
  for (const std::string& topic : reader.retained_topics) {
    expect("deletions get no answer", [&] { return writer.room() > 0; });
    writer.publish(topic, codec::QoS::at_least_once, true, true);
  }
  expect("retained messages cannot be cleared",
         [&] { return writer.acked == reader.retained_topics.size(); });
  writer.disconnect();
}

std::string GreedyTenant::charges() const {
  std::string text;
  for (const auto& node : cluster_.nodes) {
    if (!node->is_up()) continue;
    for (const auto& [tenant, held] : node->charges()) {
      text += node->address + " charges " + tenant + " " + std::to_string(held.disk) +
              " of disk and " + std::to_string(held.memory) + " of memory. ";
    }
  }
  return text;
}

bool GreedyTenant::has_room_for_all(const MqttNode& node) const {
  return std::ranges::all_of(cluster_.nodes, [&node](const auto& other) {
    if (!other->is_up()) return true;
    std::uint64_t held = 0;
    for (const auto& [tenant, amount] : other->charges()) held += amount.disk;
    return held <= tenant::room_of(0, node.capacity.disk);
  });
}

void GreedyTenant::make_room() {
  stage_.paused = false;
  expect("the tenant never becomes full", [this] { return was_full_ && is_hoard_refused_; });
  // The room of an absent node is only estimated. If tenants have exceeded their shares of its
  // disk meanwhile, it may stay behind (docs/known-gaps.md).
  for (const MqttNode* node : by_.members()) {
    by_.await("readiness", [this, node] {
      return node->is_ready() || !has_room_for_all(*node) ? "" : node->address + " is not ready";
    });
  }
  by_.pass(2 * kSecond);
  stage_.paused = true;
  is_greedy_ = false;
  expect("publishes get no answer", [this] { return floods_ == 0; });

  const auto consume = [this] {
    for (MqttSession* session : std::exchange(absent_, {})) stage_.run(stay(*session, ""));
  };
  if (stage_.random().one_in(2)) consume();
  clear_retained(auth::kDefaultTenant);
  manage_queue(queue::Purge{});
  consume();
  expect("consumers do not make room", [this] {
    return std::ranges::all_of(cluster_.nodes, [](const auto& node) {
      return node->charges()[std::string(auth::kDefaultTenant)].disk < 10 * kBulkBytes;
    });
  });
  for (const MqttNode* node : by_.members()) by_.await_ready(*node);
  by_.pass(2 * kSecond);
  expect_full_service();
}

/// What it stores stays until clean_up().
void GreedyTenant::expect_full_service() {
  for (const char* filter : {"again/#", "again/+", "$share/again/again/#"}) abandon(filter);
  MqttConnection& writer = connect(new_session(0));
  writer.publish("again/1", codec::QoS::exactly_once);
  writer.publish("hoard/0", codec::QoS::at_least_once);
  writer.publish("jobs/1", codec::QoS::at_least_once);
  writer.publish("kept/1", codec::QoS::at_least_once, true);
  expect("full service does not return", [&] { return writer.acked == 4; });
}

Violation GreedyTenant::clean_up() {
  std::set<std::pair<std::string, std::string>> clients;
  for (const auto& connection : stage_.connections()) {
    clients.emplace(connection->tenant(), connection->client());
    connection->disconnect();
  }
  by_.pass(65 * kSecond);  // all that expires soon has expired
  // Replicas may move during the restart, so compare the sums over all nodes.
  const auto sums = [this] {
    std::map<std::string, tenant::Amount, std::less<>> all;
    for (const auto& node : cluster_.nodes) {
      for (const auto& [tenant, held] : node->charges()) all[tenant] += held;
    }
    return all;
  };
  const auto summed = sums();
  const std::string before = charges();
  for (MqttNode* node : by_.members()) by_.crash(*node);
  for (const MqttNode* node : by_.members()) by_.await_ready(*node);
  by_.await("charges",
            [&] { return sums() == summed ? "" : before + "After a restart, " + charges(); });

  for (const auto& [tenant, client] : clients) {
    MqttSession& session = stage_.session(client, 0);
    session.tenant = tenant;
    connect(session).disconnect();
  }
  manage_queue(queue::Undeclare{});
  for (const std::string_view tenant : {auth::kDefaultTenant, kModestTenant})
    clear_retained(tenant);
  by_.await("charges", [this] { return charges(); });
  for (MqttNode* node : by_.members()) by_.await("liveness", [node] { return node->unrest(); });
  return by_.violation();
}

}  // namespace skald::sim
