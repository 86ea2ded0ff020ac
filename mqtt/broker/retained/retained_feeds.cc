#include "mqtt/broker/retained/retained_feeds.h"

#include <algorithm>

#include "config/filters.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/session/stall_watch.h"
#include "mqtt/protocol/topic/sorted_filters.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/queue/envelope.h"

namespace skald::broker {

using config::TenantKey;
using session::Session;

namespace {

/// In one round, at most kFeedsPerRound sessions get at most kFeedPerRound retained messages each,
/// so that other clients get their turn.
constexpr std::size_t kFeedPerRound = 128;
constexpr std::size_t kFeedsPerRound = 4;
/// Limits the search for one session's retained messages in one round, to about a quarter of a
/// millisecond.
constexpr std::size_t kFeedStepsPerRound = 2048;
/// A feed reads ahead until it has this much.
constexpr std::size_t kReadBytes = 256 << 10;
/// When a feed resumes after a reconnect, it includes messages retained up to this long after the
/// subscription was stored. This allows for the time that the route took to become visible.
constexpr mqtt::TimeMs kFeedGraceMs = 10'000;

/// The time to wait for a new retained message to arrive from its publisher, before the stored copy
/// is sent instead. RetainedOrder remembers such arrivals for longer than this.
constexpr mqtt::TimeMs kChangedMs = 5000;
/// The maximum number of topics that wait to be checked again (see Changed). Beyond it, a session
/// may miss a message.
constexpr std::size_t kChangedMax = 10'000;

/// Feeds step back if they have not moved for this long, for lack of a route, the lease, a payload,
/// a commit or their tenant's rate. They wait for their client until that is stalled.
constexpr mqtt::TimeMs kFeedStandsMs = 1000;
constexpr mqtt::TimeMs kFeedStalledMs =
    session::StallWatch::kTurns * session::StallWatch::kPeriodMs;
/// The longest time for which a packet of a client waits for its feeds.
constexpr mqtt::TimeMs kPacketWaitMs = 5000;
/// The longest time for which a feed keeps replaced messages in memory.
constexpr mqtt::TimeMs kPinnedMs = 1000;

/// True if this retained message must not be sent to the subscription.
bool is_left_out(const Session& session, const mqtt::PublicationInfo& info,
                 const retain::Feed::Wanted& wanted) {
  if (mqtt::is_presence(info.publisher) && !config::names_presence(wanted.filter)) return true;
  // No Local covers this client's publishes from any of its sessions [MQTT-3.8.3-3].
  if (wanted.no_local && info.publisher.epoch == session.publisher().epoch) return true;
  return wanted.only_qos_0 && std::min(wanted.qos, info.qos) != codec::QoS::at_most_once;
}

/// A quick check that returns false if no retained message can match the filter. A filter without
/// wildcards, which is the common case for devices, needs only one lookup.
bool may_match(const std::shared_ptr<const retain::RetainSnapshot>& retained,
               std::string_view tenant, std::string_view filter) {
  if (filter.find_first_of("+#") == std::string_view::npos) {
    return retained->find(tenant, filter) != nullptr;
  }
  // For a wildcard filter, only check whether the tenant has any retained messages. If it has none,
  // a new RetainWalk reports done() from the start.
  return !retain::RetainWalk(retained, tenant, filter).done();
}

template <class Subscriptions>
std::size_t count_matching(const Subscriptions& subscriptions, std::string_view topic) {
  std::size_t count = 0;
  topic::for_each_matching(subscriptions, topic, [&](const auto& one) {
    count += topic::parse_filter(one.first).shared() ? 0U : 1U;
  });
  return count;
}

}  // namespace

RetainedFeeds::RetainedFeeds(LoopState& loop, InboxCalls& inbox)
    : MessageSource(session::Source::retained), loop_(loop), inbox_(inbox) {
  loop_.dispatch.on_retained(
      [this](const Session& session, const auto& live) { return takes_live(session, live); });
}

bool RetainedFeeds::judge(const Session& session, const mqtt::PublicationView& live) {
  const std::size_t matching =
      session.persistent()
          ? count_matching(Connection::of(session).persistent->subscriptions, live.topic)
      : session.subscriptions() != nullptr ? count_matching(*session.subscriptions(), live.topic)
                                           : 0;
  return order_.judge(session.number, live, matching);
}

/// True if the retained message `fed` is outdated, because the session has already received a newer
/// message on its topic. Returns false if `fed` may be a newly published will. A will that could
/// not be retained has no retain_number, so we cannot tell it from a stored message.
bool RetainedFeeds::is_overtaken(const Session& session, const mqtt::PublicationView& fed) const {
  if (!order_.is_overtaken(session.number, fed.topic)) return false;
  const bool may_be_live =
      inbox::may_be_will(fed.info) &&
      std::ranges::any_of(Connection::of(session).persistent->subscriptions,
                          [](const auto& one) { return one.second.options.retain_as_published; });
  return !may_be_live;
}

/// False if the subscription was removed while it waited for its route, or no longer wants retained
/// messages.
bool RetainedFeeds::is_wanted(const Session& session, const std::string& filter) const {
  if (session.persistent()) {
    const auto* connection = &Connection::of(session);
    return connection->persistent->subscriptions.contains(filter);
  }
  const Session::Subscriptions* subscriptions = session.subscriptions();
  if (subscriptions == nullptr) return false;
  const auto found = subscriptions->find(filter);
  return found != subscriptions->end() &&
         found->second.options.retain_handling != codec::RetainHandling::do_not_send;
}

/// A marker that a persistent session sends itself goes through its inbox, where no feed has a
/// place. So its publishes wait, except those of bridges, two of which could wait for each other.
RetainedFeeds::Owed& RetainedFeeds::owe(Session& session) {
  Connection& client = Connection::of(session);
  begin_to_serve(client);
  const bool holds_publish = session.persistent() && !session.bridge() && !client.peer().own;
  if (!session.waits_for_feed()) {
    set_feeding(session, holds_publish ? Session::Feeding::holds_publish
                                       : Session::Feeding::holds_unsubscribe);
  }
  Owed& owed = owed_[session.number];
  if (session.first_feed() == 0) owed.moved_ms = loop_.now_ms;
  return owed;
}

void RetainedFeeds::set_feeding(Session& session, Session::Feeding feeding) {
  if (session.set_feeding(feeding)) loop_.dispatch.back_pressure().resume(session);
}

session::Place RetainedFeeds::reserve(Session& session) {
  Owed& owed = owe(session);
  return owed.reserved.emplace_back(session.place_feed());
}

void RetainedFeeds::give_up(Session& session, session::Place reserved) {
  const auto owed = owed_.find(session.number);
  if (owed == owed_.end() || std::erase(owed->second.reserved, reserved) == 0) return;
  ready(session.number);
}

void RetainedFeeds::start(Session& session, const retain::Feed::Wanted& wanted,
                          session::Place& place) {
  if (!is_wanted(session, wanted.filter)) return order_.cancel(session.number, wanted.filter);
  // Without the retain lease, this node's copy of the retained messages may be stale, so retry on a
  // tick. With the lease, the snapshot taken below has every publish acknowledged so far, and later
  // ones arrive directly from their publishers.
  if (!loop_.node.shared.leases().has_retained()) {
    early_.emplace_back(session.number, wanted);
    return;
  }
  if (auto retained = loop_.node.shared.newer_retained(retained_version_))
    retained_ = std::move(retained);
  const bool has_any = retained_ && may_match(retained_, session.tenant(), wanted.filter);
  order_.begin(session.number, wanted, retained_ ? retained_->number() : 0, has_any, loop_.now_ms);
  if (!has_any) {
    if (session.persistent()) tell_fed(session, wanted.filter);
    release_snapshot();
    return;
  }
  const std::uint64_t id = session.number;
  if (!loop_.node.usage.spend(session.tenant(), TenantKey::total_retain_match_per_seconds, 1,
                              loop_.now_ms)) {
    loop_.stats.refused(EventKind::out_of_tenant_resource, session.tenant(),
                        Connection::of(session), "retained match rate");
    // Tell the inbox that the retained messages are done, so that the refused lookup is not
    // repeated on reconnect.
    if (session.persistent()) tell_fed(session, wanted.filter);
    release_snapshot();
    return;
  }
  retain::Feed::Wanted limited = wanted;
  limited.limit = session.limits().retain_match_limit;
  Owed& owed = owe(session);
  if (session.first_feed() == 0 || place < session.first_feed()) place = session.place_feed();
  // No old value may follow a live one. Those from an inbox pass the feed, and so does QoS 0 while
  // an earlier message waits for the send window.
  const bool pins =
      !session.persistent() &&
      (session.queued() == 0 || (session.is_feed_next() && session.first_feed() == place));
  if (pins && owed.pinned_ms == 0) owed.pinned_ms = loop_.now_ms;
  owed.feed.add(std::move(limited), retained_, place, pins);
  owed.given = kFeedPerRound / 2;  // the first read is for a whole turn
  ready(id);
}

bool RetainedFeeds::owes(std::uint64_t session) const {
  return owed_.contains(session) ||
         std::ranges::any_of(early_, [session](const auto& one) { return one.first == session; });
}

bool RetainedFeeds::may_owe(std::string_view tenant, std::string_view filter) {
  if (!loop_.node.shared.leases().has_retained()) return true;
  if (auto retained = loop_.node.shared.newer_retained(retained_version_))
    retained_ = std::move(retained);
  const bool has_any = retained_ && may_match(retained_, tenant, filter);
  release_snapshot();
  return has_any;
}

void RetainedFeeds::resume(Connection& connection) {
  session::Place place = 0;
  for (const auto& [filter, subscription] : connection.persistent->subscriptions) {
    if (!subscription.feed_owed || !SKALD_GUARD(Guard::kFeedGoesOn)) continue;
    const std::uint64_t since_us = subscription.incarnation >> inbox::kIncarnationBits;
    const retain::Feed::Wanted wanted{.filter = filter,
                                      .qos = subscription.options.qos,
                                      .subscription_id = subscription.id,
                                      .no_local = subscription.options.no_local,
                                      .until_ms = since_us / 1000 + kFeedGraceMs,
                                      .replaces = true};
    subscribed(connection.session_id, wanted);
    start(connection.session(), wanted, place);
  }
}

/// Tells the inbox that all retained messages for the filter have been sent to the queue.
void RetainedFeeds::tell_fed(Session& session, const std::string& filter) {
  auto& connection = Connection::of(session);
  const auto subscription = connection.persistent->subscriptions.find(filter);
  if (subscription == connection.persistent->subscriptions.end()) return;
  inbox_.submit(inbox::Fed{{connection.identity()->tenant, session.client_id()},
                           connection.incarnation,
                           filter,
                           subscription->second.incarnation});
}

void RetainedFeeds::cancel(std::uint64_t session, std::string_view filter) {
  order_.cancel(session, filter);
  const auto owed = owed_.find(session);
  if (owed == owed_.end()) return;
  owed->second.feed.cancel(filter);
  ready(session);
}

void RetainedFeeds::tick() {
  order_.tick(loop_.now_ms, [this](std::uint64_t session) { return owed_.contains(session); });
  feed_changed();
  cache_.tick(loop_.now_ms);
  release_snapshot();
  for (const std::uint64_t session : std::exchange(waiting_, {})) ready(session);
  for (const auto& [number, wanted] : std::exchange(early_, {})) {
    session::Place place = 0;
    if (Session* session = loop_.dispatch.find(number)) start(*session, wanted, place);
  }
  if (loop_.now_ms < look_ms_) return;
  look_ms_ = loop_.now_ms + kFeedStandsMs / 4;
  for (auto& [number, owed] : owed_) look_at(*loop_.dispatch.find(number), owed);
}

/// Ends the waits for a feed that have lasted too long.
void RetainedFeeds::look_at(Session& session, Owed& owed) {
  const mqtt::TimeMs now_ms = loop_.now_ms;
  if (owed.pinned_ms != 0 && now_ms >= owed.pinned_ms + kPinnedMs) {
    owed.feed.unpin();
    owed.pinned_ms = 0;
  }
  if (session.waits_for_feed() && now_ms >= session.blocked_ms() + kPacketWaitMs)
    set_feeding(session, Session::Feeding::runs);
  if (!session.is_feed_next()) owed.moved_ms = now_ms;
  const bool stands =
      now_ms >= owed.moved_ms + (owed.waits_for_client ? kFeedStalledMs : kFeedStandsMs);
  if (session.first_feed() == 0 || !(stands || Connection::of(session).stall.is_stalled())) return;
  session.step_back_feeds();
  loop_.dispatch.mark_dirty(session);
}

void RetainedFeeds::send(Connection& client) {
  Owed& owed = owed_.at(client.session_id);
  owed.feed.empty() ? settle(client.session(), owed) : ready(client.session_id);
}

/// Frees what waits behind the feeds that have ended. May erase `owed`.
void RetainedFeeds::settle(Session& session, Owed& owed) {
  owed.is_in_inbox = owed.is_in_inbox && (Connection::of(session).persistent->feeding ||
                                          !session.takes_retained(codec::QoS::at_least_once, 0));
  const std::size_t before = session.output().size();
  if (!owed.is_in_inbox) {
    session.end_feeds_before(
        std::min(owed.feed.place(), owed.reserved.empty() ? UINT64_MAX : owed.reserved.front()));
  }
  if (session.output().size() != before) loop_.dispatch.mark_dirty(session);
  if (!owed.feed.empty() || !owed.reserved.empty()) return;
  if (!owed.is_in_inbox && !session.has_fed_output()) return drop(Connection::of(session));
  set_feeding(session, std::min(session.feeding(), Session::Feeding::holds_unsubscribe));
}

void RetainedFeeds::ready(std::uint64_t session) {
  const auto owed = owed_.find(session);
  if (owed == owed_.end() || owed->second.ready) return;
  owed->second.ready = true;
  ready_.push_back(session);
  send_more();
}

/// Requests another call of round(), to run after the sockets have been served.
void RetainedFeeds::send_more() {
  if (more_sent_) return;
  more_sent_ = true;
  loop_.ready.feed = true;
}

void RetainedFeeds::round() {
  more_sent_ = false;
  // Pause until this node holds the retain lease again. Without it, the snapshot may be older than
  // a message that the session has already received live.
  if (!loop_.node.shared.leases().has_retained()) {
    for (const std::uint64_t id : std::exchange(ready_, {})) {
      if (const auto owed = owed_.find(id); owed != owed_.end())
        owed->second.ready = owed->second.waits_for_client = false;
      waiting_.push_back(id);
    }
    return;
  }
  for (std::size_t i = 0; i < kFeedsPerRound && !ready_.empty() && cache_.may_read(); ++i) {
    const std::uint64_t id = ready_.front();
    ready_.pop_front();
    const auto owed = owed_.find(id);
    if (owed == owed_.end()) continue;
    owed->second.ready = false;
    if (!owed->second.is_reading) serve(id);
  }
  if (!ready_.empty() && cache_.may_read()) send_more();
}

/// One turn of a feed. Requires: the node has the retain lease.
void RetainedFeeds::serve(std::uint64_t id) {
  if (auto retained = loop_.node.shared.newer_retained(retained_version_))
    retained_ = std::move(retained);
  Owed& owed = owed_.at(id);
  Session& session = *loop_.dispatch.find(id);
  const std::size_t before = session.output().size();
  session.step_back_if_crowded();
  // Reservations that have stepped back are void, and so is a pin: live messages have passed it.
  const session::Place first = session.first_feed() == 0 ? UINT64_MAX : session.first_feed();
  std::erase_if(owed.reserved, [first](session::Place one) { return one < first; });
  if (owed.feed.place() < first && std::exchange(owed.pinned_ms, 0) != 0) owed.feed.unpin();
  owed.feed.stop_at(owed.reserved.empty() ? UINT64_MAX : owed.reserved.front());
  owed.waits_for_client = false;
  const bool more = feed(session, owed);
  owed.feed.rest();
  // A flush with nothing new to write would at once ask for more retained messages.
  if (session.output().size() != before) loop_.dispatch.mark_dirty(session);
  for (const std::string& filter : owed.feed.take_finished()) {
    if (session.persistent()) tell_fed(session, filter);
  }
  if (more && !owed.feed.is_stopped()) {
    owed.moved_ms = loop_.now_ms;
    ready(id);
  }
  settle(session, owed);
}

/// True if the session cannot take the feed's next message now.
bool RetainedFeeds::waits_for_turn(Session& session, Owed& owed, codec::QoS qos,
                                   std::size_t bytes) {
  if (!owed.is_in_inbox) session.end_feeds_before(owed.feed.place());
  if (session.takes_retained(qos, bytes)) return false;
  // An inbox may have a long backlog, for which no message of QoS 0 should wait.
  owed.waits_for_client = !session.persistent() || qos == codec::QoS::at_most_once;
  // A feed that has stepped back needs a new place only to get its turn among other messages.
  const bool competes = session.queued() > 0 || session.open_claims() > 0;
  if (owed.waits_for_client && session.first_feed() == 0 && competes &&
      !Connection::of(session).stall.is_stalled()) {
    session.place_feed();
    owed.moved_ms = loop_.now_ms;
  }
  return true;
}

/// Asks for the payloads that the next `messages` lack, if any.
void RetainedFeeds::read_ahead(const Session& session, Owed& owed, std::size_t messages) {
  // Find all first, so that their publications are loaded at the same time.
  std::vector<const retain::Entry*> lacking;
  retain::Feed scout = owed.feed.scout(kFeedPerRound);
  for (std::size_t steps = kFeedStepsPerRound, bytes = 0; messages > 0 && bytes < kReadBytes;
       --messages) {
    const retain::Entry* entry = scout.next(retained_, session.tenant(), loop_.now_ms, steps);
    if (entry == nullptr) break;
    bytes += entry->payload_bytes();
    if (cache_.find(*entry) != nullptr) continue;
    entry->prefetch();
    lacking.push_back(entry);
  }
  std::vector<retain::Entry> entries;
  entries.reserve(lacking.size());
  std::size_t bytes = 0;
  for (auto one = lacking.begin(); one != lacking.end() && bytes < kReadBytes; ++one)
    bytes += entries.emplace_back(**one).whole_bytes();
  owed.read_bytes += bytes;
  owed.given = 0;
  owed.is_reading = !entries.empty();
  if (owed.is_reading) read(session.number, std::move(entries));
}

void RetainedFeeds::read(std::uint64_t session, std::vector<retain::Entry> entries) {
  loop_.ready.retained_reads.push_back({loop_.index, session, std::move(entries)});
  cache_.begin(loop_.ready.retained_reads.back());
}

/// The feed has a turn at once, before other reads displace its messages.
void RetainedFeeds::on_read(RetainedRead read) {
  const auto owed = owed_.find(read.session);
  // The start of so long a feed has left the cache, so only a concurrent feed could use the rest.
  if (owed != owed_.end() && owed_.size() == 1 &&
      owed->second.read_bytes > RetainedCache::kBytesMax)
    cache_.clear();
  const bool has_any = !read.messages.empty();
  cache_.end(read, loop_.now_ms);
  if (!ready_.empty()) send_more();
  if (read.session == 0) {
    reads_changed_ = false;
    if (has_any) feed_changed();
    return;
  }
  if (owed == owed_.end()) return;
  owed->second.is_reading = false;
  if (!has_any || !loop_.node.shared.leases().has_retained()) {
    waiting_.push_back(read.session);
  } else {
    serve(read.session);
  }
}

/// Sends the session its next retained messages. Returns true if it could take more right away.
/// Otherwise sending resumes when the session has room again.
bool RetainedFeeds::feed(Session& session, Owed& owed) {
  retain::Feed& feed = owed.feed;
  std::size_t steps = kFeedStepsPerRound;
  auto& connection = Connection::of(session);
  if (session.persistent() && connection.persistent->feeding) return false;
  // A feed that its tenant's limits throttle stands, however many messages trickle through.
  const auto throttle = [&, stood_ms = owed.moved_ms] {
    feed.put_back();
    waiting_.push_back(session.number);
    owed.moved_ms = stood_ms;
    return false;
  };
  std::uint64_t token = 0;  // one token for all inserts of this call; created on first use
  for (std::size_t i = 0; i < kFeedPerRound; ++i) {
    const retain::Entry* entry = feed.next(retained_, session.tenant(), loop_.now_ms, steps);
    watch_changed(session, feed);
    if (entry == nullptr) return token == 0;
    const retain::Feed::Wanted& wanted = feed.head();
    if (is_left_out(session, (*entry)->info(), wanted)) continue;
    if (!session.may_receive((*entry)->topic())) {
      feed.pass_over();
      continue;
    }
    const mqtt::PublicationRef* message = cache_.find(*entry);
    if (message == nullptr) {
      feed.put_back();
      if (!cache_.may_read() || (i > 0 && !ready_.empty())) return true;  // others read first
      // Little is read in vain for a slow client, whose messages leave the cache before it takes
      // them.
      read_ahead(session, owed, 2 * owed.given + 1);
      return false;
    }
    const codec::QoS qos = std::min(wanted.qos, (*message)->info().qos);
    if (waits_for_turn(session, owed, qos, (*message)->size_bytes())) {
      feed.put_back();
      return false;
    }
    if (session.limits().metered &&
        !loop_.node.usage.spend(session.tenant(), TenantKey::total_retain_match_bytes_per_second,
                                (*message)->size_bytes(), loop_.now_ms)) {
      return throttle();
    }
    if (!session.persistent() || qos == codec::QoS::at_most_once) {
      give(session, *message, wanted, true);
    } else if (queue(connection, *message, wanted, token)) {
      owed.is_in_inbox = true;
    } else {
      return throttle();
    }
    ++owed.given;
    owed.moved_ms = loop_.now_ms;
  }
  return token == 0;
}

/// Schedules a recheck of topics whose retained message has changed since the SUBSCRIBE. The
/// publisher's node may have stored the new message and died before delivering it. A single node
/// needs no recheck, because its crash disconnects the subscriber, too.
void RetainedFeeds::watch_changed(const Session& session, retain::Feed& feed) {
  for (retain::Feed::Changed& one : feed.take_changed()) {
    if (loop_.node.is_alone() || changed_.size() >= kChangedMax) return;
    changed_.push_back({loop_.now_ms + kChangedMs, session.number, std::move(one)});
  }
}

void RetainedFeeds::feed_changed() {
  if (reads_changed_ || changed_.empty() || changed_.front().due_ms > loop_.now_ms) return;
  std::uint64_t version = 0;
  const auto retained = loop_.node.shared.newer_retained(version);
  while (!changed_.empty() && changed_.front().due_ms <= loop_.now_ms) {
    Changed one = std::move(changed_.front());
    changed_.pop_front();
    Session* session = loop_.dispatch.find(one.session);
    if (!retained || session == nullptr || !is_wanted(*session, one.topic.wanted.filter)) continue;
    const retain::Entry* message = retained->find(session->tenant(), one.topic.topic);
    const Recheck again =
        message == nullptr ? Recheck::done : feed_changed(*session, *message, one.topic.wanted);
    if (again == Recheck::done) continue;
    if (again == Recheck::after_read) {
      reads_changed_ = true;
      changed_.push_front(std::move(one));
      return read(0, {*message});
    }
    one.due_ms = loop_.now_ms + kChangedMs;
    changed_.push_back(std::move(one));
  }
}

/// Sends a topic's changed retained message if the session still needs it. It may be too early to
/// tell, because the message may still arrive from its publisher.
RetainedFeeds::Recheck RetainedFeeds::feed_changed(Session& session, const retain::Entry& entry,
                                                   const retain::Feed::Wanted& wanted) {
  const mqtt::PublicationInfo& info = entry->info();
  if (is_left_out(session, info, wanted) || !session.may_receive(entry->topic()) ||
      order_.has_had(session.number, wanted.filter, *entry)) {
    return Recheck::done;
  }
  if (info.stamp_ms + kChangedMs > loop_.now_ms) return Recheck::later;
  if (cache_.find(entry) == nullptr) return Recheck::after_read;
  const mqtt::PublicationRef& message = *cache_.find(entry);
  if (session.persistent() && std::min(wanted.qos, info.qos) != codec::QoS::at_most_once) {
    std::uint64_t token = 0;
    if (!queue(Connection::of(session), message, wanted, token)) return Recheck::later;
    order_.feed_anew(session.number, message->topic());
  } else {
    give(session, message, wanted);
  }
  return Recheck::done;
}

void RetainedFeeds::give(Session& session, const mqtt::PublicationRef& message,
                         const retain::Feed::Wanted& wanted, bool owes) {
  mqtt::PublicationView publication = mqtt::PublicationView::of(message);
  // A sink must know which of its messages are later than a retained birth.
  std::string envelope;
  if (Connection::of(session).identity()->kind == auth::ClientKind::sink) [[unlikely]] {
    const std::uint64_t time_ms = loop_.node.shared.wall_time().of(publication.info.stamp_ms);
    queue::put_envelope(envelope, {queue::Id(time_ms, 0, 0).text(), time_ms});
    publication.properties = envelope;
    publication.shared = {};
  }
  forms_.reset(publication, loop_.now_ms);
  const std::uint32_t id = wanted.subscription_id;
  session.deliver(forms_, {.granted = wanted.qos,
                           .retain = true,  // [MQTT-3.3.1-8]
                           .subscription_ids = {&id, id == 0 ? 0U : 1U},
                           .owed = owes});
  loop_.dispatch.mark_dirty(session);
}

/// Inserts a retained message of QoS 1 or 2 into a persistent session's queue. Such messages are
/// inserted in chunks, each after the client has taken the previous one, and do not count against
/// the queue's quota. Returns false if the tenant has no room. `token` is 0 for a new chunk.
bool RetainedFeeds::queue(Connection& connection, const mqtt::PublicationRef& message,
                          const retain::Feed::Wanted& wanted, std::uint64_t& token) {
  Grant grant;
  // Only the first message of a chunk may use the allowance.
  const auto fits = [token](const Grant& found) {
    const bool has_room = found.sessions_fit && (token == 0 || found.kind != Grant::Kind::passes);
    return Verdict{has_room ? Verdict::Step::admit : Verdict::Step::wait};
  };
  const mqtt::PublicationView view = mqtt::PublicationView::of(message);
  const Demand demand{.publication = view,
                      .rules = rules_of(Origin::retained),
                      .sessions = 1,
                      .more = tenant::kDiskByte * tenant::key_bytes(connection.client_id())};
  if (!loop_.accounts.admit(demand, grant, fits).admits() &&
      SKALD_GUARD(budget::Guard::kFeedCharged))
    return false;
  if (token == 0) token = inbox_.wait_for(FeedWait{connection.session_id});
  connection.persistent->feeding = true;
  inbox_.waiting<FeedWait>(token)->room.merge(std::move(grant.reservation));

  inbox::Insert::Target target;
  target.name = {connection.identity()->tenant, connection.session().client_id()};
  target.qos = std::min(wanted.qos, message->info().qos);
  target.retain = true;
  const auto subscription = connection.persistent->subscriptions.find(wanted.filter);
  if (subscription != connection.persistent->subscriptions.end()) {
    target.route = subscription->second.incarnation;
  }
  if (wanted.subscription_id != 0) target.subscription_ids.push_back(wanted.subscription_id);
  std::vector<inbox::Insert::Target> targets;
  targets.push_back(std::move(target));
  inbox_.insert(message, {.retained_feed = true}, std::move(targets), token);
  return true;
}

void RetainedFeeds::completed(const FeedWait& wait, const inbox::Completion&) {
  Session* session = loop_.dispatch.find(wait.session);
  if (session == nullptr) return;
  Connection::of(*session).persistent->feeding = false;
  session->stored_retained();
  ready(wait.session);
}

void RetainedFeeds::drop(Connection& client) {
  cease_to_serve(client);
  set_feeding(client.session(), Session::Feeding::none);
  owed_.erase(client.session_id);
  release_snapshot();
}

/// If no feed awaits its turn, releases the snapshot to free the old messages.
void RetainedFeeds::release_snapshot() {
  if (!ready_.empty()) return;
  retained_.reset();
  retained_version_ = 0;
}

}  // namespace skald::broker
