#include "mqtt/broker/publishing/held_publishes.h"

#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/guards.h"
#include "mqtt/broker/publishing/publisher_properties.h"
#include "mqtt/broker/publishing/sparkplug.h"
#include "mqtt/retain/codec.h"
#include "mqtt/retain/record.h"

namespace skald::broker {

using codec::ReasonCode;
using session::Session;

namespace {

/// The maximum number of commands in flight to the retain range. While it is reached, messages are
/// batched for the next command.
constexpr std::size_t kStoresInFlight = 3;
/// Held publishes are keyed by session number. Wills and presence messages use these prefixes,
/// which no real session has.
constexpr std::uint64_t kWillSession = std::uint64_t{1} << 63;
constexpr std::uint64_t kPresenceSession = std::uint64_t{3} << 62;
/// Payload and properties of a device's status. It is about the least that a retained topic costs.
constexpr std::size_t kStatusBytes = 256;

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

tenant::Amount cost_of(const mqtt::PublicationView& retained) {
  return tenant::cost_of_retained(retained.topic, retained.size_bytes());
}

/// Reserves what a message adds to its tenant's retained ones.
StorageAccounts::Reservation reserve_growth(StorageAccounts& accounts,
                                            const mqtt::PublicationView& retained,
                                            tenant::Amount replaced) {
  StorageAccounts::Account& account = accounts.of(retained.tenant);
  const tenant::Amount growth = cost_of(retained) - replaced;
  account.to_retain += growth;
  return {&account, growth, &StorageAccounts::Account::to_retain};
}

}  // namespace

HeldPublishes::HeldPublishes(LoopState& loop, const Parts& parts)
    : loop_(loop), parts_(parts), router_({loop.node.epoch, loop.index}, {}) {
  for (const auto& range : loop.node.retain_ranges) {
    router_.learn(range);
  }
}

// -- holding publishes

std::uint64_t HeldPublishes::hold(std::uint64_t session, const mqtt::PublicationRef& publication,
                                  const dispatch::RetainHold::Options& options) {
  if (publication->info().retain) {
    if (session < kWillSession) loop_.commits.count(session);
    loop_.commits.add(publication->size_bytes());
  }
  return hold_.hold(session, publication, options);
}

void HeldPublishes::hold(Connection& from) {
  mqtt::PublicationView& publication = loop_.workspace.publication;
  const mqtt::PublicationRef kept = publication.share();
  publication.shared = {};
  hold(from, kept, parts_.open.defer(from.session()), loop_.workspace.publish.packet_id);
}

void HeldPublishes::resume(Connection& from, const mqtt::PublicationRef& publication,
                           const ClientPublish& publish, std::uint16_t packet_id) {
  if (must_hold(from.session(), publication->info()))
    return hold(from, publication, publish, packet_id);
  mqtt::PublicationView view = mqtt::PublicationView::of(publication);
  parts_.publishes.hand_out(view, &from.session(), publish);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

void HeldPublishes::hold(Connection& from, const mqtt::PublicationRef& kept,
                         const ClientPublish& publish, std::uint16_t packet_id) {
  Session& session = from.session();
  const mqtt::PublicationView publication = mqtt::PublicationView::of(kept);
  dispatch::RetainHold::Options options;
  options.ticket = publish.ticket;
  if (session.persistent() && kept->info().qos == codec::QoS::exactly_once) {
    options.packet_id = packet_id;
    options.accept = !session.accepted_before();
  }
  const std::uint64_t number = hold(from.session_id, kept, options);
  if (publish.reservation.account != nullptr) reservations_.emplace(number, publish.reservation);
  parts_.appends.expect(number, publication, session);
  // If the topic has very many persistent subscribers (a fleet), pause the publisher. Such messages
  // are slow to deliver. A client that had queued many of them could not reconnect until they were
  // all done.
  if (loop_.dispatch.reaches_fleet(publication.tenant, publication.topic)) {
    to_fleets_.emplace(number, loop_.dispatch.back_pressure().pause(
                                   session, dispatch::PauseReason::many_sessions));
  }
  if (!options.accept) return;
  inbox::Accept accept;
  accept.name = {from.identity()->tenant, session.client_id()};
  accept.incarnation = from.incarnation;
  accept.packet_id = options.packet_id;
  accept.sequence = kept->info().sequence;
  parts_.inbox.submit(std::move(accept), AcceptWait{from.session_id, number});
}

tenant::Amount HeldPublishes::replaced_by(const mqtt::PublicationView& publication) const {
  std::uint64_t version = 0;
  const auto retained = loop_.node.shared.newer_retained(version);
  const auto* old = retained ? retained->find(publication.tenant, publication.topic) : nullptr;
  if (old == nullptr) return {};
  return tenant::cost_of_retained(publication.topic, (*old)->size_bytes());
}

/// Judges a message that the broker publishes for a client. Beyond the tenant's allowance it may
/// only replace another, and be larger only if it is as short as a status: "offline" replaces
/// "online". A bound relative to the old size would let a series of replacements grow without end.
bool HeldPublishes::may_retain(const mqtt::PublicationView& own) {
  const tenant::Amount cost = cost_of(own);
  StorageAccounts::Account& account = loop_.accounts.of(own.tenant);
  if (own.payload.empty() ||
      account.allows_burst(account.to_retain + cost, tenant::Place::everywhere, loop_.all_loops()))
    return true;
  const tenant::Amount old = replaced_by(own);
  const bool is_status = own.payload.size() + own.properties.size() <= kStatusBytes;
  return cost.fits(old) || (is_status && old != tenant::Amount{});
}

void HeldPublishes::copy_birth(Session& from) {
  const mqtt::PublicationRef copy = certificate_of(loop_.workspace.publication);
  if (!copy) return;
  const mqtt::PublicationView view = mqtt::PublicationView::of(copy);
  if (loop_.cannot_commit || !may_retain(view)) return count_refused(*copy);
  const std::uint64_t number = hold(from.number, copy);
  own_[number] = parts_.open.defer(from, true);
  reservations_[number] = reserve_growth(loop_.accounts, view, replaced_by(view));
}

void HeldPublishes::publish_presence(const mqtt::PublicationRef& message, PresencePublish publish) {
  if (message->info().retain) {
    own_[hold(kPresenceSession | message->info().publisher.session, message)] = publish;
    return;
  }
  mqtt::PublicationView view = mqtt::PublicationView::of(message);
  parts_.publishes.hand_out(view, nullptr, publish);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

void HeldPublishes::publish_delayed(Session& stand_in, const mqtt::PublicationRef& message,
                                    QueueAppends::Author author, DelayedPublish publish) {
  if (message->info().retain || hold_.holds(stand_in.number)) {
    const std::uint64_t number = hold(stand_in.number, message);
    own_[number] = publish;
    return parts_.appends.name_author(std::move(author), number);
  }
  parts_.appends.name_author(std::move(author), 0);
  mqtt::PublicationView view = mqtt::PublicationView::of(message);
  parts_.publishes.hand_out(view, &stand_in, publish);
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

void HeldPublishes::publish_will(RangeId range, const inbox::PublishWill& will) {
  const WillPublish publish{range, will.intent};
  const auth::Identity identity = auth::stored_identity(will.publication->tenant(), will.user);
  const session::Limits& limits = parts_.limits.of(identity.tenant);
  const QueueAppends::Author author{will.publication->info().publisher, will.name.client_id,
                                    will.user};
  if (will.publication->topic().starts_with(topic::kDelayed) ||  // Skald 1.0.0 has taken such wills
      (limits.sparkplug && will.publication->topic().starts_with(kCertificates)) ||
      !loop_.rights.may_publish_will(identity, will.name.client_id, will.publication->topic())) {
    loop_.stats.done(EventKind::will_dist_error, identity.tenant, will.publication->topic());
    parts_.open.settle(publish, ReasonCode::not_authorized);
    return;
  }
  loop_.stats.done(EventKind::will_disted, identity.tenant, will.publication->topic());
  if (!SKALD_GUARD(Guard::kIntentAfterWill)) {
    loop_.ready.inbox.emplace_back(IntentsDone{range, {will.intent}});
  }
  mqtt::PublicationView publication = mqtt::PublicationView::of(will.publication);
  std::string properties;
  if (limits.publisher_properties)
    add_publisher_properties(publication, will.name.client_id, will.user,
                             loop_.node.shared.wall_time(), properties);
  if (publication.info.retain && !may_retain(publication)) {
    count_refused(*will.publication);  // it is still published
  } else if (publication.info.retain) {
    const std::uint64_t number = hold(kWillSession | ++last_will_, publication.share());
    own_[number] = publish;
    reservations_[number] = reserve_growth(loop_.accounts, publication, replaced_by(publication));
    return parts_.appends.name_author(author, number);
  }
  parts_.appends.name_author(author, 0);
  parts_.publishes.hand_out(publication, nullptr, publish);
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

// -- the retain range

/// Sends retained publishes to the range in commands of limited size, at most kStoresInFlight at a
/// time.
void HeldPublishes::store() {
  while (!loop_.commits.holds() && hold_.has_to_store() && router_.waiting() < kStoresInFlight) {
    const std::uint64_t command = ++last_store_;
    retain::Store store{.publications = hold_.take_to_store(command)};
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
  for (const dispatch::RetainHold::Held& held : ready) {
    release_one(held);
    to_fleets_.erase(held.number);
  }
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

void HeldPublishes::count_refused(const mqtt::Publication& publication) {
  ++loop_.stats.of(publication.tenant()).retained_refused;
  loop_.tell_tracer(trace::What::refused, publication.tenant(), publication, {},
                    "a limit of retained messages is reached");
  loop_.stats.done(EventKind::msg_retained_error, publication.tenant(), publication.topic());
}

void HeldPublishes::release_one(const dispatch::RetainHold::Held& held) {
  const mqtt::Publication& publication = *held.publication;
  parts_.appends.forget_expected(held.number);
  Publish publish = ClientPublish{.session = held.session,
                                  .ticket = held.refused ? std::nullopt : held.ticket,
                                  .accepted = held.packet_id,
                                  .sequence = publication.info().sequence,
                                  .lent = ClientPublish::credit_for(publication.size_bytes())};
  StorageAccounts::Reservation& reservation = std::get<ClientPublish>(publish).reservation;
  if (const auto reserved = reservations_.extract(held.number)) reservation = reserved.mapped();
  if (const auto own = own_.extract(held.number)) {
    StorageAccounts::release(reservation);  // it was for the retain range alone
    publish = own.mapped();
  }
  if (held.refused) {  // the publisher's session has been taken over
    parts_.open.settle(publish, ReasonCode::success);
    return;
  }
  if (epoch_ended_) return parts_.open.settle(publish, kEpochEnded);
  if (retain::is_refused(held.result)) {
    count_refused(publication);
    // The message could not be retained. A client's publish is then refused. A will is still
    // delivered, because nobody could retry it [MQTT-3.1.2-8].
    if (std::holds_alternative<ClientPublish>(publish))
      return parts_.open.settle(publish, refusal_of(held.result));
  } else if (publication.info().retain) {
    const bool cleared = publication.payload().empty();
    loop_.stats.done(cleared ? EventKind::retain_msg_cleared : EventKind::msg_retained,
                     publication.tenant(), publication.topic());
  }
  Session* session = loop_.dispatch.find(held.session);
  mqtt::PublicationView view = mqtt::PublicationView::of(held.publication);
  if (held.retain_number != 0) {
    view.info.retain_number = held.retain_number;
    view.shared = {};
  }
  parts_.publishes.hand_out(view, session, publish);
}

}  // namespace skald::broker
