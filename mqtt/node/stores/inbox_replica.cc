#include "mqtt/node/stores/inbox_replica.h"

#include <variant>

#include "config/base/assert.h"
#include "config/base/release.h"
#include "kv/timing.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/cleanup_guards.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/queue/guards.h"
#include "mqtt/state/stream/read.h"

namespace skald::stores {

/// Remains, for which next_sweep_us() is 0, get one such command in each tick. Any faster,
/// the erasures could outrun the store's write-back, and other clients would wait for that.
constexpr inbox::Tick kTickOfRemains{2000};

static inbox::Machine& machine_of(range::Range& range) {
  return static_cast<inbox::Machine&>(range.machine());
}

/// The sender of a QoS 0 delivery. A former leader names its own term, so that the connection can
/// tell which messages may have been overtaken (mqtt/broker/sessions/leader_changes.h).
inbox::Deliver::Leader InboxReplica::last_led() {
  if (range().leads()) last_led_term_ = range().raft().term();
  return {id().value, last_led_term_, range().epoch().boundary_ver};
}

void InboxReplica::applied() {
  inbox::StateMachine& machine = inbox_of(range());
  machine.free_split_off();
  if (const std::string key = machine_of(range()).take_sample(); !key.empty()) load_.sample(key);
  // A replay forgets clients that have come back since.
  for (const std::string& prefix : machine.take_forgotten()) {
    if (!machine.knows(prefix)) service_.node().in_memory_sessions().forgotten(prefix);
  }
  out_.grown.merge(machine.take_grown());
  inbox::StateMachine::Swept swept = machine.take_swept();
  service_.store().expired(swept.bytes);
  // Also on a follower, which may just have been the leader.
  if (service_.epoch().number) out_.batches[0].recalled.append_range(swept.recalled);
  if (!swept.sessions.empty() && range().leads_up_to_date() && service_.epoch().number) {
    for (inbox::Name& name : swept.sessions) out_.batches[0].swept.push_back(std::move(name));
  }
  if (range().leads_up_to_date() && service_.epoch().number) {
    for (const std::string& prefix : machine.take_unweighed()) {
      if (const stream::Partition* const one = machine.streams().find(prefix))
        out_.batches[0].unweighed.emplace_back(inbox::name_of(prefix), one->declaration());
    }
  }
  usage_.tell_tenants(machine, range().leads_up_to_date());
  // Only the leader counts drops, so that the cluster counts each once. The first commands that it
  // applies are those of earlier terms, such as a replayed log, and have been counted before.
  mqtt::DropsByTenant drops = machine.take_drops();
  const raft::Term term = range().leads_up_to_date() ? range().raft().term() : 0;
  last_led_term_ = std::max(last_led_term_, term);
  if (std::exchange(led_term_, term) == term && term != 0) service_.drops().take_from(drops);
}

/// If `key` stores message data (a shared payload, a block, or a stream's index), returns the
/// common prefix of that group of records. Otherwise returns an empty string. For speed, it checks
/// the tag byte before parsing the key.
std::string_view InboxReplica::bulk_prefix(std::string_view key) const {
  if (const auto payloads = inbox::payload_prefix(key); !payloads.empty()) return payloads;
  const std::string_view prefix = key.substr(0, key.size() - sizeof(queue::Offset));
  const auto is = [prefix](auto tag) { return prefix.ends_with(static_cast<char>(tag)); };
  if (!is(queue::Tag::block) && !is(stream::Tag::index) && !is(stream::Tag::block)) return {};
  const auto parsed = inbox::parse_key(key);
  return parsed && is(parsed->tag) ? prefix : std::string_view();
}

void InboxReplica::uncompress(std::string_view key, std::string& value) const {
  stream::Block block;
  std::string messages;
  if (bulk_prefix(key).ends_with(static_cast<char>(stream::Tag::block)) &&
      stream::kFormat.read(value, block) && stream::uncompress(block, messages))
    value = stream::kFormat.encode(kNoLevel, block);
}

void InboxReplica::requested(std::string_view command) {
  const std::uint64_t now_us = service_.node().now_us();
  if (pause_.is_on(now_us) && has_machine()) {
    if (const auto read = inbox::decode_command(command))
      pause_.requested(*read, inbox_of(range()).queues());
  }
  // Only the balancers use the load, so do not measure it without a cluster.
  if (service_.store().options().alone) return;
  if (load_.on_command(command.size(), now_us) && has_machine())
    machine_of(range()).want_sample(now_us);
}

std::optional<std::uint64_t> InboxReplica::next_due_ms() {
  const std::uint64_t due_us =
      std::min(inbox_of(range()).next_due_us().value_or(UINT64_MAX), next_sweep_us());
  if (due_us == UINT64_MAX) return std::nullopt;
  return (due_us + 999) / 1000;
}

/// Returns UINT64_MAX if no sweep is planned.
std::uint64_t InboxReplica::next_sweep_us() {
  return inbox_of(range()).next_sweep_us().value_or(UINT64_MAX);
}

/// Only the leader can find the cuts, because a state machine cannot read its store.
void InboxReplica::add_trim(inbox::Command& command) {
  const std::uint64_t now_ms = service_.store().wall_ms();
  const auto get = [this](const std::string& key) { return service_.store().get(range(), key); };
  std::size_t cost_bytes = 0;
  for (const auto& [due_ms, prefix] : inbox_of(range()).streams().trims()) {
    if (due_ms > now_ms || cost_bytes >= stream::kTrimBytes) return;
    if (const auto trim =
            stream::find_trim(*inbox_of(range()).streams().find(prefix), now_ms, get, cost_bytes))
      command.operations.emplace_back(inbox::StreamCall{inbox::name_of(prefix), *trim});
  }
}

void InboxReplica::tick() {
  if (!is_replaying()) applied();  // the leader may have changed without a command
  usage_.tell_tenants(inbox_of(range()), range().leads_up_to_date());
  if (const std::uint64_t operations = inbox_of(range()).take_operations()) {
    load_.on_applied(operations, service_.node().now_us());
    out_.operations += operations;
  }
  review_backlogs();
  if (!range().leads_up_to_date()) {
    leads_ = false;
    expiry_search_ = {};
    members_ = {};
    wills_ = {};
    owners_.reset();
    found_.clear();
    // This replica no longer leads, so it cannot mark further presence events as published. Keep
    // only the events already proposed; the next leader publishes the rest again.
    events_done_.resize(events_proposed_);
    return;
  }
  if (!leads_) wake_delayed();
  review_owners();
  if (Node& node = service_.node(); found_.empty() && must_limit_expiries())
    found_ = expiry_search_.step(inbox_of(range()), node.expiry_limits(), node.now_us());
  if (found_.empty() && !proposing_)
    found_ = members_.step(inbox_of(range()).queues(), service_.node());
  const auto due_ms = next_due_ms();
  propose_some(due_ms && *due_ms <= service_.store().wall_ms(), !events_done_.empty());
  repeat();
}

void InboxReplica::review_backlogs() {
  if (!allows(range().descriptor().level, Feature::kept_backlogs)) return;
  auto due =
      backlogs_.step(inbox_of(range()), service_.store().wall_ms(), range().leads_up_to_date());
  if (found_.empty()) found_ = std::move(due);
}

std::vector<problem::Symptom> InboxReplica::look_around() {
  review_backlogs();  // what it finds makes the range busy, so the next tick proposes it
  std::vector<problem::Symptom> all = backlogs_.take_symptoms();
  if (!range().leads_up_to_date()) return all;
  review_owners();
  const auth::DirectoryRef known = users();
  const std::size_t done_before = done_.size();
  for (inbox::PublishWill& will :
       wills_.take_due(inbox_of(range()), service_.node(), service_.store().wall_ms()))
    pass_will(std::move(will), known.get());
  if (const std::size_t dropped = done_.size() - done_before)
    service_.store().notice(
        Notice::Level::warning,
        "wills that have waited in vain for their users: " + std::to_string(dropped));
  if (problem::Symptoms symptoms; owners_ && known) {
    owners_->report(*known, symptoms);
    all.append_range(symptoms.take());
  }
  return all;
}

/// Null unless the records are current.
auth::DirectoryRef InboxReplica::users() {
  const Node::Users users = service_.node().users();
  return users.files ? users.files->with(users.records) : nullptr;
}

void InboxReplica::review_owners() {
  if (!range().descriptor().boundary.start.empty() || !service_.epoch().number) return;
  if (!owners_) owners_ = std::make_shared<OwnerReview>();
  owners_->step(service_, out_.batches[0].records);
}

inbox::SearchAnswer InboxReplica::find_owners(const inbox::SearchQuestion& question) {
  const auth::DirectoryRef known = users();
  if (!known || !range().leads_up_to_date()) return {};
  return stores::find_owners(inbox_of(range()), range().descriptor().boundary, *known, question,
                             found_);
}

/// Without `users`, the loop decides.
void InboxReplica::pass_will(inbox::PublishWill will, const auth::Directory* users) {
  const std::optional<NodeId> to =
      users == nullptr ? NodeId{}
                       : wills_.route(will, inbox_of(range()), *users, service_.epoch().node,
                                      service_.store().wall_ms(), done_);
  if (!to) return;
  if (*to) return void(out_.elsewhere[*to].wills.emplace_back(id().value, std::move(will)));
  out_.batches[inbox::name_hash(will.name) % out_.batches.size()].wills.emplace_back(
      id(), std::move(will));
}

/// The former leader's node knew for which authors messages are held (broker::DueMessages). This
/// one learns it from their next try.
void InboxReplica::wake_delayed() {
  if (!allows(range().descriptor().level, Feature::wake_delayed)) return;
  inbox_of(range()).queues().visit({}, [this](const std::string& tenant, const queue::Queue& one) {
    if (one.delays() && one.backlog().aside().next_due().first != UINT64_MAX)
      found_.emplace_back(inbox::QueueCall{{tenant, queue::inbox_of(one.id())}, queue::Wake{}});
    return true;
  });
}

bool InboxReplica::must_limit_expiries() {
  return range().leads_up_to_date() && service_.epoch().number &&
         expiry_search_.is_due(service_.node().expiry_limits(), service_.node().now_us()) &&
         SKALD_GUARD(cleanup::Guard::kExpiryLimited);
}

bool InboxReplica::is_busy() {
  return !done_.empty() || !events_done_.empty() || inbox_of(range()).has_split_off() ||
         !inbox_of(range()).evictions().empty() ||
         !inbox_of(range()).queues().transferring().empty() || must_limit_expiries() ||
         members_.is_busy(inbox_of(range()).queues(), service_.node()) || !found_.empty() ||
         (owners_ && owners_->is_busy());
}

/// Proposes a command that triggers due timers (such as expiries and wills), and removes finished
/// work from the outbox. Only one such command is in flight at a time.
void InboxReplica::propose_some(bool due, bool with_events) {
  if (proposing_ || (!due && !with_events && done_.empty() && found_.empty())) return;
  inbox::Command command;
  const auto end =
      found_.begin() + std::min<std::ptrdiff_t>(std::ssize(found_), inbox::kMaxLifecycleOperations);
  command.operations.assign(found_.begin(), end);
  found_.erase(found_.begin(), end);
  if (due) add_trim(command);
  if (due) command.operations.emplace_back(next_sweep_us() == 0 ? kTickOfRemains : inbox::Tick{});
  events_proposed_ = std::min<std::size_t>(events_done_.size(), inbox::kMaxTick);
  if (!done_.empty() || events_proposed_ > 0) {
    command.operations.emplace_back(
        inbox::OutboxDone{done_, {events_done_.begin(), events_done_.begin() + events_proposed_}});
  }
  done_proposed_ = std::exchange(done_, {});
  proposing_ = true;
  service_.store().propose(id(), inbox::encode_command(command, range().descriptor().level));
}

/// Handles the reply to propose_some(). If the command was refused or its outcome is unknown, the
/// finished outbox work is reported again in the next command. A duplicate report is harmless.
void InboxReplica::proposed(const range::Reply& reply) {
  proposing_ = false;
  if (reply.outcome != range::Outcome::kDone) {
    members_ = {};
    done_.insert(done_.end(), done_proposed_.begin(), done_proposed_.end());
  } else {
    events_done_.erase(events_done_.begin(), events_done_.begin() + events_proposed_);
  }
  events_proposed_ = 0;
  done_proposed_.clear();
  // A failure is retried on the next tick.
  if (reply.outcome != range::Outcome::kDone) return;
  if (!has_machine()) return propose_some(false);
  // A sweep of expired messages goes on at once. With one step for each tick, it could fall behind
  // the publishers. Remains wait for the next tick.
  const std::uint64_t expiry_us = inbox_of(range()).table().next_sweep_us().value_or(UINT64_MAX);
  propose_some(std::max(expiry_us, next_sweep_us()) / 1000 <= service_.store().wall_ms());
}

void InboxReplica::intents_done(const std::vector<std::uint64_t>& intents, bool is_postponed) {
  if (is_postponed) {
    for (const std::uint64_t intent : intents) wills_.postpone(intent);
    return;
  }
  done_.insert(done_.end(), intents.begin(), intents.end());
  propose_some(false);
}

void InboxReplica::events_done(const std::vector<std::uint64_t>& events) {
  events_done_.insert(events_done_.end(), events.begin(), events.end());
}

/// Resends notifications that connections may have missed. A leader that died may have committed
/// messages and evictions without announcing them.
void InboxReplica::repeat() {
  const LivenessEpoch epoch = service_.epoch();
  const std::uint64_t now_us = service_.node().now_us();
  const bool begins = !std::exchange(leads_, true);
  const inbox::StateMachine& machine = inbox_of(range());
  if ((begins || !lost_.empty()) && SKALD_GUARD(broker::Guard::kQueuesTold)) {
    machine.for_each_queue([&](const inbox::Waiting& waiting) {
      if (!begins && !lost_.contains(waiting.owner.epoch.node)) return;
      out_.address(waiting.owner, epoch, [&](auto& to) { to.waiting.push_back(waiting); });
    });
  }
  if (begins || !lost_.empty()) {
    // Evictions go first, so that a connection that has lost its session gets no more group
    // messages.
    repeat_evictions(begins);
    repeat_claims(begins);
  }
  lost_.clear();
  if (now_us - evicted_us_ < timing::kEvictAgainUs) return;
  evicted_us_ = now_us;
  repeat_transfers();
  if (!begins) repeat_evictions(true);
}

void InboxReplica::repeat_evictions(bool to_all) {
  const LivenessEpoch epoch = service_.epoch();
  std::vector<std::uint64_t> over;
  for (inbox::Evict evict : inbox_of(range()).evictions()) {
    if (!to_all && !lost_.contains(evict.owner.epoch.node)) continue;
    evict.range = id().value;
    if (range().applier().channels().has_ended(evict.owner.epoch)) {
      over.push_back(evict.intent);
    } else if (SKALD_GUARD(broker::Guard::kEvictedAgain)) {
      out_.address(evict.owner, epoch, [&](auto& to) { to.evictions.push_back(evict); });
    }
  }
  done_.insert(done_.end(), over.begin(), over.end());  // proposed with the next tick
}

queue::BlockReader InboxReplica::blocks() {
  return queue::BlockReader(
      [this](const std::string& key) { return service_.store().get(range(), key); });
}

void InboxReplica::tell(const queue::Claimed& claimed, queue::BlockReader& blocks) {
  const queue::Queue* queue = inbox_of(range()).queues().find(claimed.prefix);
  if (queue == nullptr) return;
  const auto found = queue->consumers().find(claimed.consumer);
  if (found == queue->consumers().end()) return;
  const queue::Consumer& consumer = found->second;
  if (consumer.stage == queue::Stage::active) {
    out_.address({claimed.consumer.epoch, claimed.consumer.number}, service_.epoch(),
                 [&](auto& to) {
                   to.claims.push_back(blocks.claims(*queue, claimed.consumer, claimed.from));
                 });
  } else if (queue::is_transfer(consumer.stage) && service_.epoch().number &&
             !pause_.is_on(service_.node().now_us())) {
    out_.batches[0].transfers.push_back(
        {inbox::name_of(claimed.prefix).tenant, queue->id(), consumer.stage, consumer.member,
         queue->header().settings.dead_letters, blocks.claims(*queue, claimed.consumer, 0)});
  }
}

/// Reminds queue consumers of their claims (the messages assigned to them). Only the latest claim
/// number is sent. A consumer that sees a gap then asks for the missing claims.
void InboxReplica::repeat_claims(bool to_all) {
  if (!SKALD_GUARD(queue::Guard::kClaimsTold)) return;
  queue::BlockReader reader = blocks();
  inbox_of(range()).queues().visit({}, [&](const std::string&, const queue::Queue& queue) {
    for (const auto& [id, consumer] : queue.consumers()) {
      if (consumer.claims.empty() || !(to_all || lost_.contains(id.epoch.node))) continue;
      tell({queue.prefix(), id, consumer.last + 1}, reader);
    }
    return true;
  });
}

void InboxReplica::repeat_transfers() {
  const queue::Machine& queues = inbox_of(range()).queues();
  queue::BlockReader reader = blocks();
  for (const std::string_view prefix : queues.transferring()) {
    for (const auto& [id, consumer] : queues.find(prefix)->consumers()) {
      if (queue::is_transfer(consumer.stage)) tell({std::string(prefix), id, 0}, reader);
    }
  }
}

/// Requests the removal of a session's routes. Normally the route keeper does this. If a shared
/// subscription is involved, a loop does it instead: the session must also leave the group's queue,
/// and only loops can send commands to queues.
void InboxReplica::remove_routes(inbox::RemoveRoutes remove) {
  const bool resigns = std::ranges::any_of(
      remove.routes, [](const auto& one) { return topic::is_shared(one.filter); });
  (resigns ? out_.batches[0].resignations : out_.removals).emplace_back(id(), std::move(remove));
}

void InboxReplica::effect(std::string_view ticket) {
  queue::BlockReader reader = blocks();
  const LivenessEpoch epoch = service_.epoch();
  auth::DirectoryRef known;
  for (auto& [scope, effect] : machine_of(range()).take(ticket)) {
    if (auto* deliver = std::get_if<inbox::Deliver>(&effect)) {
      if (deliver->seq == 0) {
        // A new leader that catches up applies entries that the former one may have delivered.
        if (!range().leads_up_to_date() &&
            (range().leads() || inbox::is_direct(deliver->publication->info())))
          continue;
        deliver->leader = last_led();
      }
      const inbox::Owner owner = deliver->owner;
      out_.address(owner, epoch, [&](auto& to) { to.deliveries.push_back(std::move(*deliver)); });
    } else if (auto* evict = std::get_if<inbox::Evict>(&effect)) {
      evict->range = id().value;
      out_.address(evict->owner, epoch, [&](auto& to) { to.evictions.push_back(*evict); });
    } else if (const auto* settled = std::get_if<inbox::Settled>(&effect)) {
      out_.address(settled->owner, epoch, [&](auto& to) { to.settled.push_back(*settled); });
    } else if (auto* will = std::get_if<inbox::PublishWill>(&effect)) {
      if (!known) known = users();
      pass_will(std::move(*will), known.get());
    } else if (auto* event = std::get_if<inbox::PresenceEvent>(&effect)) {
      // Choose the loop by the hash byte of the client's name. All presence events with the same
      // hash byte form one ordered sequence, so they must pass through the same loop.
      const std::size_t byte = inbox::hash_byte(inbox::name_hash(event->name));
      out_.batches[byte % out_.batches.size()].events.emplace_back(id(), std::move(*event));
    } else if (const auto* claimed = std::get_if<queue::Claimed>(&effect)) {
      tell(*claimed, reader);
    } else if (auto* reroute = std::get_if<queue::Reroute>(&effect)) {
      out_.batches[0].reroutes.emplace_back(id(), std::move(*reroute));
    } else if (auto* changed = std::get_if<stream::Changed>(&effect)) {
      out_.batches[0].streams.emplace_back(id(), std::move(*changed));
    } else {
      remove_routes(std::move(std::get<inbox::RemoveRoutes>(effect)));
    }
  }
}

void InboxReplica::pass_on(const inbox::Unlogged& item) {
  const auto owner = inbox_of(range()).owner(item.target.name, item.target.route);
  const bool is_of_group = !item.target.shared_group.empty();
  if (!owner && is_of_group) service_.drops().add(item.target.name.tenant, mqtt::Drop::no_member);
  if (!owner) return;
  out_.address(*owner, service_.epoch(), [&](auto& to) {
    to.deliveries.push_back({.owner = *owner,
                             .publication = item.publication,
                             .qos = codec::QoS::at_most_once,
                             .retain = item.target.retain,
                             .subscription_ids = item.target.subscription_ids,
                             .is_fed = is_of_group,
                             .leader = last_led()});
  });
}

broker::SessionStateFound find_state(const broker::SessionStateWanted& wanted,
                                     range::Range* range) {
  broker::SessionStateFound found{wanted.session, std::nullopt};
  if (range == nullptr) return found;
  found.state = inbox_of(*range).session_state(wanted.name);
  if (found.state && found.state->incarnation != wanted.incarnation) found.state.reset();
  return found;
}

/// Reads each message by its key. A scan would first move the store's whole write cache into
/// LevelDB, and then walk over the deleted messages of the next session.
broker::MessagesFetched fetch_messages(const broker::FetchMessages& wanted, range::Range* range,
                                       host::Store& store) {
  broker::MessagesFetched fetched{.session = wanted.session, .messages = {}, .next = wanted.from};
  broker::MessagesFetched failed = fetched;
  failed.failed = true;
  if (range == nullptr) return failed;
  // List one message more, to learn whether the page ends at the tail of the queue.
  const auto page = inbox_of(*range).page(wanted.name, wanted.from, wanted.max_messages + 1UL);
  if (!page) return failed;
  const auto read = [&](const std::string& key) { return store.get(*range, key); };
  std::size_t bytes = 0;
  for (const inbox::Seq seq : page->seqs) {
    if (fetched.messages.size() >= wanted.max_messages || bytes >= wanted.max_bytes) return fetched;
    const std::string key = inbox::message_key(wanted.name, seq);
    const std::optional<std::string> value = read(key);
    if (!value) return failed;
    Result<inbox::Message> message = inbox::decode_message({key, *value}, read);
    if (!message) return failed;
    bytes += message->publication->size_bytes();
    fetched.next = seq + 1;
    fetched.messages.push_back(std::move(*message));
  }
  fetched.next = page->last + 1;
  fetched.at_tail = true;
  return fetched;
}

}  // namespace skald::stores
