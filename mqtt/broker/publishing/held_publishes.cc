#include "mqtt/broker/publishing/held_publishes.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "config/problems/kinds.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/state/retain/codec.h"
#include "mqtt/state/retain/record.h"

namespace skald::broker {

using codec::ReasonCode;
using session::Session;

namespace {

/// The maximum number of commands in flight to the retain range. While it is reached, messages are
/// batched for the next command.
constexpr std::size_t kStoresInFlight = 3;
/// Held publishes keep their order by session number. Wills and presence messages have no session,
/// so they keep it by publisher, with this bit, which no session number has.
constexpr std::uint64_t kWithoutSession = std::uint64_t{1} << 63;

}  // namespace

HeldPublishes::HeldPublishes(LoopState& loop, const Parts& parts)
    : loop_(loop), parts_(parts), router_({loop.node.epoch, loop.index}, {}) {
  for (const auto& range : loop.node.retain_ranges) {
    router_.learn(range);
  }
  loop_.node.shared.set_retained_writes(loop_.index, writes_);  // replaces an earlier epoch's
}

/// Increments `counter`, a field of writes_, for a retained publish of a client that gets no ack.
void HeldPublishes::count_write(const Publish& publish, std::uint64_t& counter) {
  if (!publish.retains || publish.session == 0 ||
      publish.publication.info.qos != codec::QoS::at_most_once)
    return;
  ++counter;
  loop_.node.shared.set_retained_writes(loop_.index, writes_);
}

// -- holding publishes

void HeldPublishes::hold(Publish&& publish, Session* publisher) {
  publish.keep();
  count_write(publish, writes_.taken);
  if (publish.retains) {
    if (publisher != nullptr) loop_.commits.count(publish.line);
    loop_.commits.add(publish.publication.size_bytes());
  }
  const bool accepts = publish.packet_id != 0 && !publish.is_resent;
  const std::uint64_t line = publisher != nullptr
                                 ? publish.line
                                 : kWithoutSession | publish.publication.info.publisher.session;
  const std::uint64_t number =
      hold_.hold(line, publish.publication.share(), {publish.retains, accepts, publish.due_ms});
  Entry& entry = entries_.try_emplace(number, std::move(publish)).first->second;
  if (publisher == nullptr) return;
  const mqtt::PublicationView& publication = entry.publish.publication;
  const dispatch::MatchEntry& match = loop_.dispatch.match(publication.tenant, publication.topic);
  if (!match.groups.empty()) parts_.appends.expect(number, entry.publish, match, *publisher);
  // If the topic has very many persistent subscribers (a fleet), pause the publisher. Such messages
  // are slow to deliver. A client that had queued many of them could not reconnect until they were
  // all done.
  if (match.routes.inboxes && match.routes.inboxes->is_fleet())
    entry.pause =
        loop_.dispatch.back_pressure().pause(*publisher, dispatch::PauseReason::many_sessions);
  if (entry.publish.packet_id == 0) return;
  entry.incarnation = Connection::of(*publisher).incarnation;
  std::get<DeferredAck>(entry.publish.completion).accepted = entry.publish.packet_id;
  if (!accepts) return;
  inbox::Accept accept;
  accept.name = {std::string(publication.tenant), publisher->client_id()};
  accept.incarnation = entry.incarnation;
  accept.packet_id = entry.publish.packet_id;
  accept.sequence = publication.info.sequence;
  parts_.inbox.submit(std::move(accept), AcceptWait{line, number});
}

bool HeldPublishes::put_behind(const Connection& from) {
  if (!hold_.holds(from.session_id)) return false;
  auto pause = loop_.dispatch.back_pressure().pause(*loop_.dispatch.find(from.session_id),
                                                    dispatch::PauseReason::earlier_publishes);
  behind_.emplace(from.session_id, Deferred{std::move(loop_.workspace.control), std::move(pause)});
  return true;
}

std::vector<std::pair<std::uint64_t, HeldPublishes::Deferred>> HeldPublishes::take_due() {
  std::vector<std::pair<std::uint64_t, Deferred>> due;
  if (behind_.empty()) return due;
  absl::erase_if(behind_, [this, &due](auto& one) {
    if (hold_.holds(one.first)) return false;
    due.emplace_back(one.first, std::move(one.second));
    return true;
  });
  std::sort(due.begin(), due.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  return due;
}

// -- the retain range

/// Sends retained publishes to the range in commands of limited size, at most kStoresInFlight at a
/// time.
void HeldPublishes::store() {
  while (!loop_.commits.holds() && hold_.has_to_store() && router_.waiting() < kStoresInFlight) {
    const std::uint64_t command = ++last_store_;
    retain::Store store{.publications = hold_.take_to_store(command)};
    store.wills = hold_.wills_in(command);
    store.limits = parts_.stored_limits.retain_limits(store);
    store.most = {.max_messages = loop_.node.options.mqtt.max_retained_messages,
                  .max_bytes = loop_.node.options.mqtt.max_retained_bytes};
    const mqtt::Publication& first = *store.publications.front();
    const std::string key = retain::record_key(first.tenant(), first.topic());
    const bool may_be_lost = std::ranges::all_of(store.publications, [](const auto& one) {
      return one->info().qos == codec::QoS::at_most_once;
    });
    router_.submit(command, key, retain::encode_command(std::move(store), router_.level_for(key)),
                   may_be_lost);
  }
  route::Router::Out out = router_.take(loop_.commits.senders());
  for (route::Router::Request& request : out.requests) {
    loop_.ready.retain.push_back(std::move(request));
  }
  for (const route::Router::Result& result : out.results) {
    epoch_ended_ |=
        result.outcome == range::Outcome::kEnded && SKALD_GUARD(Guard::kEndedNotRefused);
    retain::Reply none;  // an empty reply refuses all publishes
    const auto reply =
        result.outcome == range::Outcome::kDone ? retain::decode_reply(result.bytes) : none;
    SKALD_ASSERT(reply.ok());
    release(hold_.stored(result.op, *reply));
  }
}

void HeldPublishes::on_replies(const Replies& replies) {
  for (const auto& [id, reply] : replies) router_.on_reply(id, reply);
  store();
}

void HeldPublishes::completed(const AcceptWait& wait, const inbox::Completion& completion) {
  const bool ok = completion.result.result == inbox::Result::done;
  release(hold_.accepted(wait.session, wait.number, ok));
}

// -- releasing publishes

void HeldPublishes::release(const std::vector<dispatch::RetainHold::Held>& ready) {
  for (const dispatch::RetainHold::Held& held : ready) release_one(held);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

void HeldPublishes::do_not_retain(Publish& publish, const Refusal& why) {
  const mqtt::PublicationView& publication = publish.publication;
  publish.retains = false;
  ++loop_.stats.of(publication.tenant).retained_refused;
  if (!publish.is_refusable()) {
    loop_.workspace.symptoms.add(problem::Kind::limit_reached, publication.tenant, why.why, [&] {
      return "a message on " + problem::shown(publication.topic) +
             " is delivered, but not retained";
    });
  }
  loop_.tell_tracer(trace::What::refused, publication.tenant, publication, publish.author.client_id,
                    publish.is_refusable() ? why.why : "delivered, but not retained: " + why.why);
  loop_.stats.done(EventKind::msg_retained_error, publication.tenant, publication.topic);
}

/// Nobody has the publish, so its packet id is released before its client hears of the refusal or
/// is closed. Otherwise the client's next message with that id would count as a resend.
void HeldPublishes::refuse(Entry& entry, RefusalRef why) {
  const Publish& publish = entry.publish;
  // No consumer drains retained messages, so the rule would wait for ever.
  if (publish.origin == Origin::rule) why = refusal(why->why, Refusal::Kind::final);
  const PublishOutcome outcome = PublishOutcome::refused(std::move(why));
  if (publish.packet_id == 0) return parts_.open.settle(publish.completion, outcome);
  const auto released = [this, outcome, ack = std::get<DeferredAck>(publish.completion)](
                            const inbox::OperationResult& result) mutable {
    ack.accepted = 0;
    if (result.result != inbox::Result::done) ack.ticket.reset();
    parts_.open.settle(Completion(ack), outcome);
  };
  const inbox::Name name{std::string(publish.publication.tenant),
                         std::string(publish.author.client_id)};
  parts_.inbox.submit(inbox::Release{name, entry.incarnation, publish.packet_id},
                      QueueWait{released});
}

void HeldPublishes::release_one(const dispatch::RetainHold::Held& held) {
  const auto entry = entries_.extract(held.number);
  Publish& publish = entry.mapped().publish;
  mqtt::PublicationView& publication = publish.publication;
  parts_.appends.forget_expected(held.number);
  count_write(publish, writes_.done);
  if (held.refused) {  // the publisher's session has been taken over
    std::get<DeferredAck>(publish.completion).ticket.reset();
    return parts_.open.settle(publish.completion, {});
  }
  if (epoch_ended_) return parts_.open.settle(publish.completion, {kEpochEnded});
  if (retain::is_refused(held.result)) {
    const RefusalRef why = held.result == retain::StoreResult::quota
                               ? parts_.stored_limits.retain_refusal(publication)
                               : refusal("the range of retained messages does not take its topic",
                                         Refusal::Kind::final);
    do_not_retain(publish, *why);
    // Nobody could repeat a will [MQTT-3.1.2-8] or a message of QoS 0, so those are delivered.
    if (publish.is_refusable()) return refuse(entry.mapped(), why);
  } else if (publish.retains) {
    loop_.stats.done(
        publication.payload.empty() ? EventKind::retain_msg_cleared : EventKind::msg_retained,
        publication.tenant, publication.topic);
  }
  if (held.retain_number != 0) {
    publication.info.retain_number = held.retain_number;
    publication.shared = {};  // `held` keeps the bytes
  }
  parts_.publishes.hand_out(publish, loop_.dispatch.find(publish.session));
}

}  // namespace skald::broker
