#include "mqtt/broker/queues/due_messages.h"

#include "mqtt/queue/envelope.h"
#include "mqtt/queue/names.h"
#include "mqtt/topic/delayed.h"

namespace skald::broker {
namespace {

/// Stand-ins have session numbers from here on, which no connection reaches.
constexpr std::uint64_t kFirstStandIn = std::uint64_t{1} << 62;
/// Receivers on other loops and nodes may ask a stand-in to pause long after its last message.
constexpr mqtt::TimeMs kKeepStandInMs = 2 * ReceiverKind::kTimeoutMs;

}  // namespace

void DueMessages::add(mqtt::PublicationView stored, std::uint64_t claim, std::uint64_t lowest,
                      Told told) {
  const auto [at, is_new] = publishers_.try_emplace(std::string(stored.tenant), loop_.workspace);
  Publisher& publisher = at->second;
  if (is_new) {
    publisher.session.stand_in();
    loop_.dispatch.add(publisher.session, kFirstStandIn + ++last_number_);
  }
  publisher.used_ms = loop_.now_ms;
  queue::Envelope envelope;
  queue::take_envelope(stored.properties, envelope);
  const mqtt::PublicationInfo info = stored.info;
  stored.shared = {};
  stored.topic = topic::destination_of(stored.topic);
  stored.info = {
      .publisher = queue::publisher_of_delayed(stored.tenant),
      .sequence = claim,
      .stamp_ms = loop_.now_ms,
      .expiry_ms = info.expiry_ms == 0 ? 0 : loop_.now_ms + info.expiry_ms - info.stamp_ms,
      .qos = info.qos,
      .retain = info.retain};
  publisher.due.push_back(
      {stored.share(),
       {stored.info.publisher, std::string(envelope.client_id), std::string(envelope.user)},
       lowest,
       loop_.now_ms + ReceiverKind::kTimeoutMs,
       std::move(told)});
}

void DueMessages::go_on() {
  for (auto& [tenant, publisher] : publishers_) go_on(publisher);
}

void DueMessages::go_on(Publisher& publisher) {
  using Verdict = PublishAdmission::Verdict;
  while (!publisher.due.empty() && !publisher.awaits_admission) {
    if (publisher.due.front().until_ms <= loop_.now_ms) {
      const Told told = std::move(publisher.due.front().told);
      publisher.due.pop_front();
      told(std::nullopt);
      continue;
    }
    // Without the serve lease, this node's routes may be stale.
    if (publisher.session.publish_blocked() || !loop_.node.shared.leases().may_act()) break;
    const Verdict verdict =
        admission_.judge_due(publisher.due.front().message, [this, &publisher](bool is_admitted) {
          publisher.awaits_admission = false;
          if (loop_.node.shared.leases().may_act()) publish_first(publisher, is_admitted);
          go_on(publisher);
        });
    publisher.awaits_admission = verdict > Verdict::refuse;
    if (!publisher.awaits_admission) publish_first(publisher, verdict == Verdict::admit);
  }
  if (loop_.dispatch.has_batches()) loop_.send_batches(&publisher.session);
}

void DueMessages::publish_first(Publisher& publisher, bool is_admitted) {
  Due due = std::move(publisher.due.front());
  publisher.due.pop_front();
  publisher.used_ms = loop_.now_ms;
  if (!is_admitted) return due.told(queue::Outcome::rejected);
  const std::uint64_t number = ++last_number_;
  auto& settled = under_way_[number] = [this, number, stand_in = publisher.session.number,
                                        told = std::move(due.told)](bool is_taken) {
    under_way_.erase(number);
    if (session::Session* session = loop_.dispatch.find(stand_in)) loop_.settle_pressed(*session);
    told(is_taken ? queue::Outcome::done : queue::Outcome::rejected);
  };
  held_.publish_delayed(publisher.session, due.message, std::move(due.author),
                        {&settled, due.lowest, loop_.accounts.reserve_admitted()});
  loop_.settle_pressed(publisher.session);
}

void DueMessages::tick() {
  go_on();
  for (auto at = publishers_.begin(); at != publishers_.end();) {
    Publisher& publisher = at->second;
    const bool is_over = publisher.due.empty() && !publisher.session.publish_blocked() &&
                         publisher.used_ms + kKeepStandInMs <= loop_.now_ms;
    if (is_over) loop_.dispatch.remove(publisher.session);
    at = is_over ? publishers_.erase(at) : std::next(at);
  }
}

}  // namespace skald::broker
