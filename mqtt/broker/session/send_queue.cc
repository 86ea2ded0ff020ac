#include "mqtt/broker/session/send_queue.h"

#include <algorithm>
#include <span>
#include <utility>

namespace skald::session {

namespace {

/// The memory of a queued message, without its publication.
std::size_t own_bytes_of(const SendQueue::Message& message) {
  return sizeof message + std::span(message.subscription_ids).size_bytes();
}

}  // namespace

void SendQueue::push(Message message) {
  Line& line = lines_[message.qos == codec::QoS::at_most_once];
  if (!line.messages) line.messages = std::make_unique<std::deque<Message>>();
  ++line.size.messages;
  line.size.bytes += own_bytes_of(message) + message.publication->size_bytes();
  account_.add(own_bytes_of(message) + payloads_.add(*message.publication));
  message.place == 0 ? line.messages->push_front(std::move(message))
                     : line.messages->push_back(std::move(message));
}

const SendQueue::Message* SendQueue::next(bool only_qos0) const {
  const Message* oldest = first(true);
  if (only_qos0) return oldest;  // whatever feeds there are, they wait behind the same message
  const Message* with_id = first(false);
  if (oldest == nullptr || (with_id != nullptr && with_id->place < oldest->place)) oldest = with_id;
  return is_before_feeds(oldest) ? oldest : nullptr;
}

void SendQueue::give_back(const Message& message) {
  Size& size = lines_[message.qos == codec::QoS::at_most_once].size;
  --size.messages;
  size.bytes -= own_bytes_of(message) + message.publication->size_bytes();
  account_.remove(own_bytes_of(message) + payloads_.remove(*message.publication));
}

void SendQueue::pop(bool qos0) {
  give_back(lines_[qos0].messages->front());
  lines_[qos0].messages->pop_front();
}

void SendQueue::erase(absl::FunctionRef<bool(const Message&)> is_erased) {
  for (Line& line : lines_) {
    if (!line.messages) continue;
    std::erase_if(*line.messages, [&](const Message& one) {
      const bool goes = is_erased(one);
      if (goes) give_back(one);
      return goes;
    });
  }
}

void SendQueue::visit(std::size_t max, absl::FunctionRef<void(const Message&)> visit) const {
  std::size_t seen[2] = {};
  const auto place = [&](bool qos0) {
    return seen[qos0] < size(qos0).messages ? (*lines_[qos0].messages)[seen[qos0]].place
                                            : UINT64_MAX;
  };
  while (seen[0] + seen[1] < std::min(max, messages())) {
    const bool qos0 = place(true) < place(false);
    visit((*lines_[qos0].messages)[seen[qos0]++]);
  }
}

void SendQueue::pop_feeds(Place place) {
  feeds_.erase(feeds_.begin(), std::ranges::lower_bound(feeds_, place));
}

void SendQueue::count(const Output& output) {
  account_.remove(std::exchange(output_bytes_, output.own_bytes()));
  account_.add(output_bytes_);
  // The output loses references at its front, and gains them at its end.
  std::vector<mqtt::PublicationRef>& counted = output_payloads_;
  std::size_t sent = 0;
  while (sent < counted.size() && (counted.size() - sent > output.references() ||
                                   &*counted[sent] != &*output.reference(0))) {
    account_.remove(payloads_.remove(*counted[sent++]));
  }
  counted.erase(counted.begin(), counted.begin() + static_cast<std::ptrdiff_t>(sent));
  while (counted.size() < output.references()) {
    counted.push_back(output.reference(counted.size()));
    account_.add(payloads_.add(*counted.back()));
  }
}

void SendQueue::give_back() {
  erase([](const Message&) { return true; });
  account_.remove(std::exchange(output_bytes_, 0));
  for (const mqtt::PublicationRef& one : std::exchange(output_payloads_, {}))
    account_.remove(payloads_.remove(*one));
}

}  // namespace skald::session
