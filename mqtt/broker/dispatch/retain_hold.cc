#include "mqtt/broker/dispatch/retain_hold.h"

#include <algorithm>

#include "config/base/assert.h"

namespace skald::dispatch {

std::uint64_t RetainHold::hold(std::uint64_t session, mqtt::PublicationRef publication,
                               const Options& options) {
  const bool retained = publication->info().retain && options.may_retain;
  const std::uint64_t number = ++last_number_;
  retained_ += retained ? 1 : 0;
  WaitQueue& queue = queues_[session];
  queue.all.push_back({.publication = std::move(publication),
                       .session = session,
                       .retains = retained,
                       .number = number,
                       .awaits = (retained ? 1U : 0U) + (options.accept ? 1U : 0U),
                       .awaits_inbox = options.accept,
                       .due_ms = options.due_ms});
  pass_to_store(queue);
  return number;
}

/// Queues the session's retained publishes for storing, in order. Stops at the first QoS 2 publish
/// that the publisher's inbox has not yet accepted.
void RetainHold::pass_to_store(WaitQueue& queue) {
  const std::span<Held> all = queue.held();
  auto next = std::ranges::upper_bound(all, queue.passed, {}, &Held::number);
  for (; next != all.end() && !next->awaits_inbox; ++next) {
    queue.passed = next->number;
    if (!next->retains || next->refused) continue;
    to_store_.emplace_back(Place{next->session, next->number, next->due_ms}, next->publication);
  }
}

RetainHold::Held& RetainHold::find(std::uint64_t session, std::uint64_t number) {
  const auto queue = queues_.find(session);
  SKALD_ASSERT(queue != queues_.end());
  const std::span<Held> all = queue->second.held();
  // Answers mostly come in order.
  const auto held = all.front().number == number
                        ? all.begin()
                        : std::ranges::lower_bound(all, number, {}, &Held::number);
  SKALD_ASSERT(held != all.end() && held->number == number && held->awaits > 0);
  return *held;
}

void RetainHold::release(std::uint64_t session, std::vector<Held>& ready) {
  const auto queue = queues_.find(session);
  auto& all = queue->second.all;
  std::size_t& released = queue->second.released;
  for (; released < all.size() && all[released].awaits == 0; ++released) {
    retained_ -= all[released].retains ? 1 : 0;
    ready.push_back(std::move(all[released]));
  }
  if (released == all.size()) {
    queues_.erase(queue);
  } else if (released > all.size() / 2) {
    all.erase(all.begin(), all.begin() + std::exchange(released, 0));
  }
}

std::vector<mqtt::PublicationRef> RetainHold::take_to_store(std::uint64_t command) {
  SKALD_ASSERT(!to_store_.empty());
  std::vector<Place>& places = storing_[command];
  SKALD_ASSERT(places.empty());
  std::size_t count = 0;
  for (std::size_t bytes = 0; const auto& [place, publication] : to_store_) {
    bytes += publication->size_bytes();
    if (count > 0 && bytes > kBytesPerStore) break;
    ++count;
  }
  std::vector<mqtt::PublicationRef> publications;
  publications.reserve(count);
  places.reserve(count);
  while (places.size() < count) {
    auto& [place, publication] = to_store_.front();
    places.push_back(place);
    publications.push_back(std::move(publication));
    to_store_.pop_front();
  }
  return publications;
}

std::vector<retain::Store::Will> RetainHold::wills_in(std::uint64_t command) const {
  const std::vector<Place>& places = storing_.at(command);
  std::vector<retain::Store::Will> wills;
  for (std::uint32_t i = 0; i < places.size(); ++i) {
    if (places[i].due_ms != 0) wills.push_back({i, places[i].due_ms});
  }
  return wills;
}

std::vector<RetainHold::Held> RetainHold::stored(std::uint64_t command,
                                                 const retain::Reply& reply) {
  const auto found = storing_.find(command);
  SKALD_ASSERT(found != storing_.end());
  const std::vector<Place> places = std::move(found->second);
  storing_.erase(found);
  std::vector<Held> ready;
  ready.reserve(places.size());
  for (std::size_t i = 0; i < places.size(); ++i) {
    Held& held = find(places[i].session, places[i].number);
    held.result = i < reply.results.size() ? reply.results[i] : retain::StoreResult::quota;
    if (!is_refused(held.result) && reply.first_number != 0) {
      held.retain_number = reply.first_number + i;
    }
    if (--held.awaits == 0) release(places[i].session, ready);
  }
  return ready;
}

std::vector<RetainHold::Held> RetainHold::accepted(std::uint64_t session, std::uint64_t number,
                                                   bool ok) {
  std::vector<Held> ready;
  Held& held = find(session, number);
  held.awaits_inbox = false;
  --held.awaits;
  if (!ok && !held.refused) {
    // Refuse the later publishes, too: the client resends this one on another connection, and they
    // must not overtake it.
    for (Held& later : queues_.at(session).held()) {
      if (later.number < number) continue;
      later.refused = true;
      // This publish was never sent to the retain store, so it waits at most for the inbox's
      // answer.
      later.awaits = later.awaits_inbox ? 1 : 0;
    }
  }
  const bool is_over = held.awaits == 0;
  pass_to_store(queues_.at(session));
  if (is_over) release(session, ready);
  return ready;
}

}  // namespace skald::dispatch
