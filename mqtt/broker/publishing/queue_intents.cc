#include "mqtt/broker/publishing/queue_intents.h"

#include "mqtt/protocol/publication_codec.h"
#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/session.h"
#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/dead_letter.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

using queue::Outcome;

QueueCalls::Done QueueIntents::intent_done(RangeId range, std::uint64_t intent) {
  return [this, range, intent] { loop_.ready.inbox.emplace_back(IntentsDone{range, {intent}}); };
}

void QueueIntents::reroute(RangeId range, const queue::Reroute& reroute) {
  const inbox::Name name = inbox::name_of(reroute.prefix);
  const std::string id = queue::id_of_inbox(name.client_id);
  const QueueCalls::Done done = intent_done(range, reroute.intent);
  reroute.change == queue::Reroute::Change::ended
      ? calls_.change_route(RouteRequest::Kind::remove, name.tenant, id, reroute.route(), done)
      : calls_.reroute(name.tenant, id, reroute.route(), done);
}

void QueueIntents::resign(RangeId range, const inbox::RemoveRoutes& ended) {
  const QueueCalls::Done one =
      QueueCalls::after(ended.routes.size(), intent_done(range, ended.intent));
  for (const auto& [filter, incarnation] : ended.routes) {
    if (topic::is_shared(filter)) {
      calls_.resign(ended.name, filter, incarnation, one);
    } else {
      calls_.change_route({.kind = RouteRequest::Kind::remove,
                           .tenant = ended.name.tenant,
                           .filter = filter,
                           .receiver = dist::InboxReceiver{ended.name.client_id, incarnation},
                           .leaves_tombstone = ended.leaves_tombstones},
                          one);
    }
  }
}

void QueueIntents::transfer(const queue::Transfer& transfer) {
  const queue::Claims& claims = transfer.claims;
  const Key key{transfer.tenant, transfer.queue, claims.consumer, {}};
  // Require the serve lease. Without it, this node's routes may be stale, so an existing queue
  // could seem to be missing.
  if (!loop_.node.shared.leases().may_act() || under_way_.contains(key)) return;
  if (transfer.stage == queue::Stage::releases) return release(transfer);
  const auto work = under_way_[key] = std::make_shared<Work>(Work{key, {claims.consumer}});
  Reader reader(claims.messages);
  for (const std::uint64_t claim : claims.numbers) {
    mqtt::PublicationView message;
    if (!mqtt::read_publication(reader, message)) break;
    if (settling_.contains({key, claim})) continue;
    if (transfer.stage == queue::Stage::hands_over) {
      hand_over(work, transfer, claim, message);
    } else {
      move(work, transfer, claim, message);
    }
  }
  answered(*work);
}

void QueueIntents::answered(Work& work) {
  if (--work.calls > 0) return;
  const auto kept = under_way_.extract(work.key);
  if (work.settle.runs.empty()) return;
  const auto for_claims = [key = work.key, runs = work.settle.runs](auto change) {
    for (const queue::Settle::Run& run : runs) {
      for (std::uint32_t i = 0; i < run.count; ++i) change(std::pair(key, run.first + i));
    }
  };
  for_claims([this](auto claim) { settling_.insert(std::move(claim)); });
  const auto& [tenant, id, consumer, topic] = work.key;
  calls_.call(tenant, id, std::move(work.settle), [this, for_claims](const queue::Answer&) {
    for_claims([this](const auto& claim) { settling_.erase(claim); });
  });
}

/// Each topic is settled by itself, so that it waits only for its own receivers. A message that
/// finds no room is rejected, so its queue offers it again after a pause.
void QueueIntents::release(const queue::Transfer& transfer) {
  const queue::Claims& claims = transfer.claims;
  std::map<Key, WorkRef> begun;
  Reader reader(claims.messages);
  for (const std::uint64_t claim : claims.numbers) {
    mqtt::PublicationView message;
    // Receivers recognise a repetition only among so many numbers above the lowest open claim.
    if (!mqtt::read_publication(reader, message) ||
        claim >= claims.lowest + inbox::kMaxSeenSequences)
      break;
    const Key key{transfer.tenant, transfer.queue, claims.consumer,
                  topic::destination_of(message.topic)};
    if (under_way_.contains(key) || settling_.contains({key, claim})) continue;
    WorkRef& work = begun[key];
    if (!work) work = std::make_shared<Work>(Work{key, {claims.consumer}, 0});
    ++work->calls;
    due_.add(message, claim, claims.lowest, [this, work, claim](std::optional<Outcome> outcome) {
      if (outcome) work->settle.add(claim, *outcome);
      answered(*work);
    });
  }
  under_way_.merge(begun);
}

void QueueIntents::hand_over(const WorkRef& work, const queue::Transfer& transfer,
                             std::uint64_t claim, mqtt::PublicationView& message) {
  const queue::Member& member = transfer.member;
  ++work->calls;
  calls_.hand_over({{transfer.tenant, member.client_id},
                    queue::subscription_of(transfer.queue, member),
                    member.incarnation,
                    transfer.claims.consumer,
                    claim,
                    transfer.claims.lowest,
                    message.share()},
                   [this, work, claim](const inbox::OperationResult& result) {
                     if (result.result == inbox::Result::done)
                       work->settle.add(claim, Outcome::done);
                     if (result.result == inbox::Result::absent)
                       work->settle.add(claim, Outcome::unsent);
                     if (result.result == inbox::Result::no_inbox)
                       work->settle.add(claim, Outcome::in_doubt);
                     answered(*work);
                   });
}

void QueueIntents::move(const WorkRef& work, const queue::Transfer& transfer, std::uint64_t claim,
                        mqtt::PublicationView message) {
  const dist::QueueReceiver* target = nullptr;
  std::string properties;
  std::uint8_t& marks = message.info.marks;
  if (transfer.stage == queue::Stage::dead_letters) {
    // Detect a cycle of dead-letter queues, which would pass the message around for ever.
    for (mqtt::PublicationView rest = message;
         const auto earlier = queue::unmark(rest.properties, rest.info.marks);) {
      if (earlier->name == transfer.dead_letters || marks == queue::kMarksMax)
        return work->settle.add(claim, Outcome::passed);
    }
    target = loop_.dispatch.declared(transfer.tenant, transfer.dead_letters);
    if (target == nullptr) return;
    const auto repeat =
        std::ranges::find(transfer.claims.repeats, claim, &queue::Claims::Repeat::number);
    const auto why = repeat == transfer.claims.repeats.end() ? queue::Claims::Repeat{} : *repeat;
    queue::mark(
        message, properties, queue::name_in(transfer.queue),
        why.words.empty() ? queue::kReasons[static_cast<std::size_t>(why.reason)] : why.words);
  } else {
    if (const auto origin = queue::unmark(message.properties, marks))
      target = loop_.dispatch.declared(transfer.tenant, origin->name);
    // A queue that has changed its filter takes back what it has had under earlier ones.
    if (target == nullptr ||
        (target->filter.empty() && !topic::matches(target->topics(), message.topic))) {
      return work->settle.add(claim, Outcome::passed);
    }
  }
  const queue::ConsumerId& consumer = transfer.claims.consumer;
  const mqtt::Publisher publisher{
      {NodeId{dispatch::group_hash(transfer.tenant, transfer.queue)}, consumer.epoch.number},
      consumer.number};
  queue::Append append = appends_.begin(target->incarnation);
  append.once.push_back({0, publisher, claim, transfer.claims.lowest});
  queue::add_message(append, message);
  if (loop_.is_traced()) {
    const char* why =
        transfer.stage == queue::Stage::dead_letters ? ", as a dead letter of " : ", back from ";
    loop_.tell_tracer(trace::What::queued, transfer.tenant, message, {},
                      "for the queue " + queue::shown_id(target->queue, target->filter) + why +
                          std::string(queue::name_in(transfer.queue)));
  }
  ++work->calls;
  const auto moved = [this, work, claim, tenant = transfer.tenant, id = target->queue,
                      qos = message.info.qos](const queue::Answer& answer) {
    const bool is_left_out = !answer.left_out.empty();
    if (answer.result == queue::Answer::Result::done && !(is_left_out && answer.refuses)) {
      work->settle.add(claim, Outcome::done);
      if (is_left_out) {
        loop_.stats.dropped(mqtt::Drop::group_full, tenant, queue::name_in(id), qos,
                            "the queue is full, and drops a message from another queue");
      }
    }
    answered(*work);
  };
  calls_.call(transfer.tenant, target->queue, std::move(append), moved);
}

}  // namespace skald::broker
