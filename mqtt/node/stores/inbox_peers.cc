#include "mqtt/node/stores/inbox_peers.h"

#include <utility>
#include <variant>

#include "config/problems/kinds.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/wire/delivery_channel.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/queue/names.h"

namespace skald::stores {

/// Returns `range` if the session is connected at `node`, and otherwise null. So a replaced
/// connection reads nothing, even before the order to close it has arrived.
static range::Range* if_owned_at(NodeId node, const inbox::Name& name, range::Range* range) {
  if (!SKALD_GUARD(broker::Guard::kEndedReadsNothing)) return range;
  const auto owner = range == nullptr ? std::nullopt : inbox_of(*range).owner(name);
  return owner && owner->epoch.node == node ? range : nullptr;
}

void InboxPeers::send(NodeId to, const inbox::PeerMessage& message) {
  store_.tell(to, host::Frame::Channel::bulk,
              inbox::encode_peer_message(message, service_.node().level()));
}

// -- questions of this node's loops

void InboxPeers::ask(const broker::SessionStateWanted& wanted) {
  const std::string key = inbox::inbox_prefix(wanted.name);
  const NodeId at = placement_.leader_elsewhere(key);
  if (!at) {
    ready_.states.push_back(find_state(wanted, placement_.led_here(key)));
    return;
  }
  put({.session = wanted.session, .from = {}, .at = at, .since_ms = store_.now_ms()},
      inbox::StateQuestion{last_question_ + 1, wanted.name, wanted.incarnation});
}

void InboxPeers::ask(const broker::FetchMessages& wanted) {
  const std::string key = inbox::inbox_prefix(wanted.name);
  const NodeId at = placement_.leader_elsewhere(key);
  if (queue::is_queue(wanted.name.client_id)) {
    const inbox::ClaimsQuestion question{
        wanted.name, {service_.epoch(), wanted.session}, wanted.from};
    return at ? send(at, question) : hear_one(at, question);
  }
  if (!at) {
    range::Range* range = if_owned_at(service_.epoch().node, wanted.name, placement_.led_here(key));
    ready_.fetched.push_back(fetch_messages(wanted, range, store_));
    return;
  }
  put({.session = wanted.session, .from = wanted.from, .at = at, .since_ms = store_.now_ms()},
      inbox::FetchQuestion{last_question_ + 1, wanted.name, wanted.from, wanted.max_messages,
                           wanted.max_bytes});
}

void InboxPeers::search(inbox::SearchQuestion question, Searched done) {
  const NodeId at = placement_.leader_elsewhere(question.from);
  if (!at) return search_at_leader(question, std::move(done));
  question.id = last_question_ + 1;
  put({0, {}, at, store_.now_ms(), std::move(done)}, std::move(question));
}

void InboxPeers::search_at_leader(const inbox::SearchQuestion& question, Searched done) {
  if (question.what != inbox::SearchQuestion::For::owners)
    return search_here(service_, question, std::move(done));
  const range::Range* range = placement_.led_here(question.from);
  if (range == nullptr) return done({});
  done(static_cast<InboxReplica&>(*store_.replica(range->descriptor().id)).find_owners(question));
}

void InboxPeers::put(const Question& question, const inbox::PeerMessage& message) {
  questions_.emplace(++last_question_, question);
  send(question.at, message);
}

std::optional<InboxPeers::Question> InboxPeers::take(std::uint64_t id, NodeId from) {
  const auto found = questions_.find(id);
  if (found == questions_.end() || found->second.at != from) return std::nullopt;
  const Question question = found->second;
  questions_.erase(found);
  return question;
}

void InboxPeers::lose(NodeId node, std::uint64_t before_ms) {
  if (!SKALD_GUARD(broker::Guard::kLostAsked)) return;
  streams_.lose(node, before_ms);
  for (auto one = questions_.begin(); one != questions_.end();) {
    const Question& question = one->second;
    if ((node && question.at != node) || question.since_ms > before_ms) {
      ++one;
      continue;
    }
    if (question.searched) {
      question.searched({});
    } else if (question.from) {
      broker::MessagesFetched none{
          .session = question.session, .messages = {}, .next = *question.from};
      none.failed = true;
      ready_.fetched.push_back(std::move(none));
    } else {
      ready_.states.push_back({question.session, std::nullopt});
    }
    one = questions_.erase(one);
  }
}

// -- messages to connections

bool InboxPeers::is_far_behind(NodeId node) const {
  const LinkState link = service_.node().link(node);
  return wire::sheds_qos0(link.queued_bytes, link.queued_us);
}

void InboxPeers::count_shed(const mqtt::Publication& publication) {
  ++shed_;
  service_.drops().add(publication.tenant(), mqtt::Drop::link_full);
  symptoms_.add(problem::Kind::messages_skipped, publication.tenant(), "clients of another node",
                "too many bytes wait for the link to their node");
}

void InboxPeers::thin_out(NodeId to, inbox::PeerBatch& batch) {
  if (batch.deliveries.empty() || !is_far_behind(to)) return;
  std::map<std::uint64_t, inbox::Waiting> waiting;  // by session
  std::erase_if(batch.deliveries, [&](const inbox::Deliver& one) {
    if (inbox::is_direct(one.publication->info())) return false;
    if (one.seq == 0) count_shed(*one.publication);
    if (one.seq != 0) waiting[one.owner.session] = {one.owner, one.incarnation, one.seq};
    return true;
  });
  for (const auto& [session, one] : waiting) batch.waiting.push_back(one);
}

void InboxPeers::pass_on(const broker::PassOn& pass) {
  std::map<NodeId, inbox::PassOnQos0> elsewhere;
  for (const inbox::Unlogged& item : pass.items) {
    if (const NodeId at = placement_.leader_elsewhere(inbox::inbox_prefix(item.target.name))) {
      elsewhere[at].items.push_back(item);
    } else {
      pass_on_here(item);
    }
  }
  for (auto& [node, passed] : elsewhere) {
    if (is_far_behind(node)) {
      for (const inbox::Unlogged& item : passed.items) count_shed(*item.publication);
    } else {
      send(node, std::move(passed));
    }
  }
}

void InboxPeers::pass_on_here(const inbox::Unlogged& item) {
  const std::string key = inbox::inbox_prefix(item.target.name);
  for (const auto& [id, replica] : store_.replicas()) {
    if (replica->has_machine() && !replica->is_replaying() &&
        replica->range().descriptor().boundary.contains(key))
      return static_cast<InboxReplica&>(*replica).pass_on(item);
  }
  service_.drops().add(item.target.name.tenant, mqtt::Drop::leader_changed);
}

/// If this report is lost on its way to another node, the intents are repeated, which is harmless.
void InboxPeers::intents_done(const broker::IntentsDone& done) {
  // Presence events are published on the node that leads the range, so report them to the local
  // replica.
  if (!done.events.empty()) {
    host::Replica* const replica = store_.replica(done.range);
    if (replica != nullptr && replica->has_machine())
      static_cast<InboxReplica*>(replica)->events_done(done.events);
    return;
  }
  const inbox::CarriedOut report{done.range.value, done.intents, done.is_postponed};
  const NodeId at = placement_.leader_elsewhere(done.range);
  at ? send(at, report) : hear_one(at, report);
}

void InboxPeers::previous_gone(broker::Evicted evicted) {
  const inbox::Owner owner = evicted.owner;
  if (owner.epoch == service_.epoch()) {
    ready_.gone.push_back(std::move(evicted));
    // Forward the notice if the connection is on another node. If it belonged to an earlier
    // liveness epoch of this node, it no longer exists.
  } else if (owner.epoch.node != service_.epoch().node) {
    send(owner.epoch.node,
         inbox::PreviousGone{owner, std::move(evicted.address), evicted.takeovers, evicted.rivals});
  }
}

// -- heard from other nodes

void InboxPeers::hear(NodeId from, inbox::PeerMessage& message) {
  std::visit([&](auto& one) { hear_one(from, one); }, message);
}

void InboxPeers::hear_one(NodeId from, const inbox::StateQuestion& question) {
  broker::SessionStateFound found =
      find_state({question.name, 0, question.incarnation},
                 placement_.led_here(inbox::inbox_prefix(question.name)));
  send(from, inbox::StateAnswer{question.id, std::move(found.state)});
}

void InboxPeers::hear_one(NodeId from, inbox::StateAnswer& answer) {
  if (const auto question = take(answer.id, from)) {
    ready_.states.push_back({question->session, std::move(answer.state)});
  }
}

void InboxPeers::hear_one(NodeId from, const inbox::FetchQuestion& question) {
  range::Range* range = placement_.led_here(inbox::inbox_prefix(question.name));
  broker::MessagesFetched fetched =
      fetch_messages({.name = question.name,
                      .session = 0,
                      .from = question.from,
                      .max_messages = question.max_messages,
                      .max_bytes = static_cast<std::size_t>(question.max_bytes)},
                     if_owned_at(from, question.name, range), store_);
  send(from, inbox::FetchAnswer{question.id, std::move(fetched.messages), fetched.next,
                                fetched.at_tail, fetched.failed});
}

void InboxPeers::hear_one(NodeId from, inbox::FetchAnswer& answer) {
  const auto question = take(answer.id, from);
  if (!question) return;
  ready_.fetched.push_back({.session = question->session,
                            .messages = std::move(answer.messages),
                            .next = answer.next,
                            .at_tail = answer.at_tail,
                            .failed = answer.failed});
}

void InboxPeers::hear_one(NodeId from, const inbox::SearchQuestion& question) {
  search_at_leader(question, [this, from, id = question.id](inbox::SearchAnswer answer) {
    answer.id = id;
    send(from, std::move(answer));
  });
}

void InboxPeers::hear_one(NodeId from, inbox::SearchAnswer& answer) {
  if (const auto question = take(answer.id, from); question && question->searched)
    question->searched(std::move(answer));
}

void InboxPeers::hear_one(NodeId, const inbox::PassOnQos0& pass) {
  for (const inbox::Unlogged& item : pass.items) pass_on_here(item);
}

void InboxPeers::hear_one(NodeId, const inbox::CarriedOut& done) {
  if (auto* replica = store_.replica(RangeId{done.range}); replica && replica->has_machine())
    static_cast<InboxReplica*>(replica)->intents_done(done.intents, done.is_postponed);
}

/// Accepts a batch from a range's leader, keeping only the items for connections of this node's
/// current liveness epoch.
void InboxPeers::hear_one(NodeId, inbox::PeerBatch& batch) {
  const auto pass = [this](auto& from, auto to) {
    for (auto& one : from) {
      const inbox::Owner owner = one.owner;
      if (owner.epoch != service_.epoch() || loop_of(owner.session) >= out_.batches.size())
        continue;
      (out_.batches[loop_of(owner.session)].*to).push_back(std::move(one));
    }
  };
  pass(batch.deliveries, &broker::InboxBatch::deliveries);
  if (SKALD_GUARD(broker::Guard::kEvictedElsewhere))
    pass(batch.evictions, &broker::InboxBatch::evictions);
  pass(batch.settled, &broker::InboxBatch::settled);
  pass(batch.waiting, &broker::InboxBatch::waiting);
  for (auto& [range, will] : batch.wills) {
    out_.batches[inbox::name_hash(will.name) % out_.batches.size()].wills.emplace_back(
        RangeId{range}, std::move(will));
  }
  for (queue::Claims& claims : batch.claims) {
    const std::size_t loop = loop_of(claims.consumer.number);
    if (claims.consumer.epoch != service_.epoch() || loop >= out_.batches.size()) continue;
    out_.batches[loop].claims.push_back(std::move(claims));
  }
}

void InboxPeers::hear_one(NodeId, const inbox::ClaimsQuestion& question) {
  const std::string prefix = inbox::inbox_prefix(question.name);
  const range::Range* range = placement_.led_here(prefix);
  if (range == nullptr) return;
  auto& replica = static_cast<InboxReplica&>(*store_.replica(range->descriptor().id));
  queue::BlockReader blocks = replica.blocks();
  replica.tell({prefix, question.consumer, question.from}, blocks);
}

void InboxPeers::hear_one(NodeId, inbox::PreviousGone& gone) {
  if (gone.owner.epoch != service_.epoch()) return;
  ready_.gone.push_back({gone.owner, std::move(gone.address), gone.takeovers, gone.rivals});
}

}  // namespace skald::stores
