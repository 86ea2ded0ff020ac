// The part of InboxInserts that sends messages to *fleets*: more persistent subscribers than a loop
// serves in one step. Such a message is sent in *slices*, each for some of the subscribers.
#include <algorithm>

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/overdue.h"
#include "mqtt/broker/publishing/inbox_inserts.h"

namespace skald::broker {

namespace {

/// The maximum number of unanswered slices. It is less than inbox::kCommandsInFlight, so that the
/// commands of other clients need not wait.
constexpr std::size_t kSlicesInFlight = 2;
constexpr std::size_t kUnansweredSlicesATick = 4;
constexpr std::size_t kSlicesSortedAtOnce = 16;

/// Ends a wait that stood for no receiver, and so leaves the outcome to their answers.
const PublishOutcome kNoReceiver{codec::ReasonCode::no_matching_subscribers};

std::size_t waiting_size(const dispatch::InboxDelivery& delivery) {
  return DeferredAck::credit_for(delivery.publication->size_bytes());
}

auto publisher_of(const dispatch::InboxDelivery& delivery) {
  const mqtt::Publisher& publisher = delivery.publication->info().publisher;
  return std::pair(publisher.epoch, publisher.session);
}

}  // namespace

void InboxInserts::charge(const Message& message) {
  fleet_bytes_ += waiting_size(message.delivery);
  fleet_memory_.of(message.delivery.publication->tenant()).add(waiting_size(message.delivery));
}

void InboxInserts::give_back(const Message& message) {
  fleet_bytes_ -= waiting_size(message.delivery);
  fleet_memory_.of(message.delivery.publication->tenant()).remove(waiting_size(message.delivery));
}

void InboxInserts::begin_fleet(Message message, session::Session* publisher) {
  parts_.open.await(message.publish);
  const std::string_view tenant = message.delivery.publication->tenant();
  const mqtt::Publication& publication = *message.delivery.publication;
  if (publication.info().qos == codec::QoS::at_most_once && !has_room_for_fleet(tenant) &&
      parts_.open.give_up(message.publish, kHolder))
    return drop_unlogged(publication);
  if (publisher != nullptr)
    parts_.open.pause_publisher(message.publish, *publisher, dispatch::PauseReason::many_sessions);
  if (fleets_.empty()) progress_ms_ = loop_.now_ms;
  charge(message);
  fleet_places_.of(tenant).add(1);
  fleets_.push_back(
      {std::move(message), publisher == nullptr ? 0 : publisher->number, loop_.now_ms});
  last_fleets_[publisher_of(fleets_.back().message.delivery)] = &fleets_.back();
  parts_.inbox.watch_throttle();
}

/// If an earlier message of the same publisher is still being sent in slices, queues this message
/// behind it and returns true. Pausing the publisher is not enough to keep the order, because
/// messages that were read earlier may arrive here after a commit.
bool InboxInserts::put_behind_fleet(const Message& message) {
  const auto last = last_fleets_.find(publisher_of(message.delivery));
  if (last == last_fleets_.end()) return false;
  if (message.delivery.is_logged()) {
    parts_.open.await(message.publish);
  } else if (fleet_memory_.of(message.delivery.publication->tenant()).room() == 0) {
    drop_unlogged(*message.delivery.publication);
    return true;
  }
  charge(message);
  last->second->behind.push_back(message);
  return true;
}

void InboxInserts::send_slices() {
  while (!fleets_.empty() && in_flight_.size() < kSlicesInFlight) {
    parts_.inbox.watch_throttle();  // request a timer, in case no answer triggers the next slice
    if (loop_.now_ms < rest_until_ms_) return;
    progress_ms_ = loop_.now_ms;
    const dispatch::InboxDelivery& fleet = fleets_.front().message.delivery;
    if (!slices_)
      slices_ = std::make_unique<FleetSlices>(fleet.publication->tenant(), fleet.matches());
    if (!slices_->sort(kSlicesSortedAtOnce * loop_.node.fleet.slice)) return;
    send_slice(fleets_.front());
    if (slices_->is_done()) parts_.open.answered(end_fleet(fleets_.begin()), kNoReceiver);
  }
}

void InboxInserts::send_slice(Fleet& fleet) {
  send_rest();
  const Message& whole = fleet.message;
  loop_.dispatch.deliver_slice(whole.delivery.publication, slices_->take(loop_.node.fleet.slice));
  for (const dispatch::InboxDelivery& delivery : loop_.dispatch.take_unlogged()) {
    pass(delivery);
    parts_.open.await(whole.publish);
    parts_.open.answered(whole.publish);
  }
  // Slices are normally paced by the answers to their inserts. A slice with only QoS 0 deliveries
  // gets no answer, so pause after a few such slices.
  if (loop_.dispatch.inserts().empty() && ++unanswered_slices_ % kUnansweredSlicesATick == 0)
    rest_until_ms_ = loop_.now_ms + inbox::InsertThrottle::kTickUs / 1000 - 1;
  for (dispatch::InboxDelivery& delivery : std::exchange(loop_.dispatch.inserts(), {})) {
    Message slice{std::move(delivery), whole.publish, whole.options, true};
    slice.options.shares = true;
    in_flight_.push_back(insert(slice, fleet.inserted));
    slice.delivery.for_each([&fleet](const dispatch::InboxTarget&) { ++fleet.inserted; });
  }
}

/// Removes the pending message `at`, and sends the messages that waited behind it. Returns the id
/// of its publish, for which the caller must call OpenPublishes::answered().
std::uint64_t InboxInserts::end_fleet(std::list<Fleet>::iterator at) {
  if (at == fleets_.begin()) slices_.reset();
  const auto last = last_fleets_.find(publisher_of(at->message.delivery));
  if (last->second == &*at) last_fleets_.erase(last);
  const Fleet fleet = std::move(*at);
  fleets_.erase(at);
  fleet_places_.of(fleet.message.delivery.publication->tenant()).remove(1);
  give_back(fleet.message);
  for (const Message& message : fleet.behind) {
    give_back(message);
    if (!message.delivery.is_logged()) {
      pass(message.delivery);
      continue;
    }
    insert(message);
    parts_.open.answered(message.publish, kNoReceiver);
  }
  return fleet.message.publish;
}

/// Times out pending messages that have very many subscribers (fleets). They are sent one after
/// another, so progress on any of them restarts the timeout for all.
void InboxInserts::tick_fleets() {
  if (std::ranges::any_of(in_flight_, [this](auto token) { return parts_.inbox.is_held(token); }))
    progress_ms_ = loop_.now_ms;
  const bool has_progressed = std::exchange(ticked_progress_ms_, progress_ms_) != progress_ms_;
  std::set<PublisherKey> staying;
  for (auto next = fleets_.begin(); next != fleets_.end();) {
    const auto fleet = next++;
    session::Session* publisher = loop_.dispatch.find(fleet->session);
    if (has_progressed && publisher != nullptr && publisher->shell != nullptr)
      Connection::of(*publisher).owed.publishes = {};
    if (!is_overdue(loop_, std::max(progress_ms_, fleet->since_ms) + kTimeoutMs)) continue;
    const PublisherKey key = publisher_of(fleet->message.delivery);
    if (!staying.contains(key) && parts_.open.give_up(fleet->message.publish, kHolder)) {
      if (fleet->message.delivery.publication->info().qos == codec::QoS::at_most_once)
        drop_unlogged(*fleet->message.delivery.publication);
      end_fleet(fleet);
    } else {
      staying.insert(key);
    }
  }
}

}  // namespace skald::broker
