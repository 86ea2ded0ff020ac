#include "mqtt/broker/publishing/held_publishes.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/guards.h"
#include "mqtt/retain/codec.h"
#include "mqtt/retain/record.h"

namespace skald::broker {

using codec::ReasonCode;
using session::Session;

namespace {

/// Commands of retained messages under way; more gather in the next.
constexpr std::size_t kStoresInFlight = 3;
/// Wills are held under numbers that no session has.
constexpr std::uint64_t kWillSession = std::uint64_t{1} << 63;

ReasonCode refusal_of(retain::StoreResult result) {
  switch (result) {
    case retain::StoreResult::invalid:
      return ReasonCode::topic_name_invalid;
    case retain::StoreResult::quota:
      return ReasonCode::quota_exceeded;
    default:
      return ReasonCode::implementation_specific_error;
  }
}

}  // namespace

HeldPublishes::HeldPublishes(LoopState& loop, const Parts& parts)
    : loop_(loop), parts_(parts), router_({loop.node.epoch, loop.index}, {}) {
  for (const auto& range : loop.node.retain_ranges) {
    router_.learn(range);
  }
}

// -- what must wait

void HeldPublishes::hold(Connection& from) {
  Session& session = from.session();
  mqtt::PublicationView& publication = loop_.workspace.publication;
  const mqtt::PublicationRef kept = publication.share();
  publication.shared = {};
  dispatch::RetainHold::Manner manner;
  if (kept->info().qos != codec::QoS::at_most_once) manner.ticket = session.defer_acknowledge();
  std::vector<inbox::Insert::Target> asked;
  if (session.persistent() && kept->info().qos == codec::QoS::exactly_once) {
    manner.packet_id = loop_.workspace.publish.packet_id;
    if (session.accepted_before()) asked = members_to_ask(*kept);
    manner.accept = !session.accepted_before() || !asked.empty();
  }
  loop_.dispatch.back_pressure().lend(session, InsertWait::credit_for(kept->size_bytes()));
  parts_.departures.hold(from.session_id);
  const std::uint64_t number = hold_.hold(from.session_id, kept, manner);
  if (!manner.accept) return;
  if (!asked.empty()) {
    const std::uint64_t token = parts_.inbox.wait_for(AcceptWait{from.session_id, number, asked});
    parts_.inbox.insert(kept, {.once = true, .asks = true}, std::move(asked), token);
    return;
  }
  inbox::Accept accept;
  accept.name = {from.identity()->tenant, session.client_id()};
  accept.incarnation = from.incarnation;
  accept.packet_id = manner.packet_id;
  accept.sequence = kept->info().sequence;
  parts_.inbox.submit(std::move(accept), AcceptWait{from.session_id, number});
}

/// The persistent members of groups that may have got the publication already.
std::vector<inbox::Insert::Target> HeldPublishes::members_to_ask(
    const mqtt::Publication& publication) {
  std::vector<inbox::Insert::Target> asked;
  const auto ask = [&](const session::GroupKey& group, std::string_view client_id) {
    asked.push_back({.name = {std::string(publication.tenant()), std::string(client_id)},
                     .subscription_ids = {},
                     .shared_group = group.group,
                     .shared_filter = group.filter});
  };
  loop_.dispatch.for_each_group_inbox(publication.tenant(), publication.topic(), ask);
  return asked;
}

bool HeldPublishes::put_behind(const Connection& from) {
  if (!hold_.holds(from.session_id)) return false;
  behind_.emplace(from.session_id, std::move(loop_.workspace.control));
  loop_.dispatch.back_pressure().hold(*loop_.dispatch.find(from.session_id));
  return true;
}

std::vector<std::pair<std::uint64_t, codec::ControlPacket>> HeldPublishes::take_due() {
  std::vector<std::pair<std::uint64_t, codec::ControlPacket>> due;
  if (behind_.empty()) return due;
  absl::erase_if(behind_, [this, &due](auto& one) {
    if (hold_.holds(one.first)) return false;
    due.emplace_back(one.first, std::move(one.second));
    return true;
  });
  std::sort(due.begin(), due.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  return due;
}

void HeldPublishes::publish_will(RangeId range, const inbox::PublishWill& will) {
  const InsertWait wait{
      .session = kWillSession | ++last_will_, .intent_range = range, .intent = will.intent};
  const auth::Identity identity = auth::stored_identity(will.publication->tenant(), will.user);
  if (!loop_.rights.may_publish_will(identity, will.name.client_id, will.publication->topic())) {
    loop_.stats.done(EventKind::will_dist_error, identity.tenant, will.publication->topic());
    parts_.publishes.settle(wait, ReasonCode::not_authorized);
    return;
  }
  loop_.stats.done(EventKind::will_disted, identity.tenant, will.publication->topic());
  if (!SKALD_GUARD(Guard::kIntentAfterWill)) {
    loop_.ready.inbox.emplace_back(IntentsDone{range, {will.intent}});
  }
  if (will.publication->info().retain) {
    wills_[wait.session] = wait;
    hold_.hold(wait.session, will.publication, {});
    return;
  }
  mqtt::PublicationView publication = mqtt::PublicationView::of(will.publication);
  parts_.publishes.hand_out(publication, nullptr, wait);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

// -- the retain range

/// Retained publishes go to the range in commands of limited size, or wait while enough are under
/// way.
void HeldPublishes::store() {
  while (hold_.has_to_store() && router_.waiting() < kStoresInFlight) {
    const std::uint64_t command = ++last_store_;
    retain::Store store{.publications = hold_.take_to_store(command)};
    store.limits = parts_.stored_limits.retain_limits(store);
    store.most = {.max_messages = loop_.node.options.mqtt.max_retained_messages,
                  .max_bytes = loop_.node.options.mqtt.max_retained_bytes};
    const mqtt::Publication& first = *store.publications.front();
    const std::string key = retain::record_key(first.tenant(), first.topic());
    router_.submit(command, key, retain::encode_command(std::move(store)));
  }
  route::Router::Out out = router_.take();
  for (route::Router::Request& request : out.requests) {
    loop_.ready.retain.push_back(std::move(request));
  }
  for (const route::Router::Result& result : out.results) {
    epoch_ended_ |=
        result.outcome == range::Outcome::kEnded && SKALD_GUARD(Guard::kEndedNotRefused);
    retain::Reply none;  // refused as a whole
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
  std::vector<session::GroupKey> served;
  for (const inbox::Insert::Target& target : wait.asked) {
    const bool has_it = std::ranges::none_of(completion.failures, [&](const auto& failure) {
      return failure.target.name == target.name &&
             failure.target.shared_group == target.shared_group &&
             failure.target.shared_filter == target.shared_filter;
    });
    if (has_it) served.push_back({target.shared_group, target.shared_filter});
  }
  if (!served.empty()) served_.emplace(wait.number, std::move(served));
  release(hold_.accepted(wait.session, wait.number, ok));
}

// -- what may go on

void HeldPublishes::release(const std::vector<dispatch::RetainHold::Held>& ready) {
  for (const dispatch::RetainHold::Held& held : ready) release_one(held);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

void HeldPublishes::count_refused(const mqtt::Publication& publication) {
  ++loop_.stats.of(publication.tenant()).retained_refused;
  loop_.tell_tracer(trace::What::refused, publication.tenant(), publication, {},
                    "a limit of retained messages is reached");
  loop_.stats.done(EventKind::msg_retained_error, publication.tenant(), publication.topic());
}

void HeldPublishes::release_one(const dispatch::RetainHold::Held& held) {
  std::vector<session::GroupKey> served;
  if (const auto found = served_.find(held.number); found != served_.end()) {
    served = std::move(found->second);
    served_.erase(found);
  }
  const mqtt::Publication& publication = *held.publication;
  InsertWait wait{.session = held.session,
                  .ticket = held.ticket,
                  .handed_out = held.packet_id,
                  .sequence = publication.info().sequence,
                  .lent = InsertWait::credit_for(publication.size_bytes())};
  if (const auto will = wills_.find(held.session); will != wills_.end()) {
    wait = will->second;
    wills_.erase(will);
  }
  if (held.refused) {  // its session has been taken over
    wait.ticket.reset();
    parts_.publishes.settle(wait, ReasonCode::success);
    return;
  }
  if (epoch_ended_) return parts_.publishes.settle(wait, kEpochEnded);
  if (retain::is_refused(held.result)) {
    count_refused(publication);
    // Nobody would repeat a will: subscribers get it, though it is not kept [MQTT-3.1.2-8].
    if (!wait.intent_range) return parts_.publishes.settle(wait, refusal_of(held.result));
  } else if (publication.info().retain) {
    const bool cleared = publication.payload().empty();
    loop_.stats.done(cleared ? EventKind::retain_msg_cleared : EventKind::msg_retained,
                     publication.tenant(), publication.topic());
  }
  Session* session = loop_.dispatch.find(held.session);
  Connection* connection = session == nullptr ? nullptr : &Connection::of(*session);
  mqtt::PublicationView view = mqtt::PublicationView::of(held.publication);
  if (held.retain_number != 0) {
    view.info.retain_number = held.retain_number;
    view.shared = {};
  }
  parts_.publishes.hand_out(view, connection, std::move(wait), served);
}

}  // namespace skald::broker
