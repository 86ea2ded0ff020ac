#include "mqtt/client/publisher.h"

#include <string_view>
#include <utility>

#include "config/base/assert.h"

namespace skald::client {

Publisher::Publisher() {
  codec::Connect packet;  // without a client id, the node assigns one
  packet.version = codec::Version::v5;
  client_.connect(packet);
}

void Publisher::add(std::vector<Message> messages, bool lingers, Done done, std::uint64_t now_ms) {
  SKALD_ASSERT(is_open() && !messages.empty());
  if (lingers) lingers_until_ms_ = now_ms + kLingerMs;
  std::vector<Outcome> outcomes(messages.size());
  requests_[++last_request_] = {std::move(messages), std::move(outcomes), std::move(done),
                                now_ms + kTimeoutMs};
}

std::string& Publisher::output() {
  if (state_ != State::connected) return client_.output();
  while (client_.output().size() < kOutputMax && client_.open() < client_.link.receive_maximum) {
    const auto next = requests_.lower_bound(sending_);
    if (next == requests_.end()) break;
    send_next(next);
  }
  if (requests_.empty() && lingers_until_ms_ == 0) {
    client_.disconnect();
    state_ = State::closed;
  }
  return client_.output();
}

void Publisher::send_next(Requests::iterator one) {
  Request& request = one->second;
  const std::size_t index = request.sent++;
  if (request.sent == request.messages.size()) sending_ = one->first + 1;
  const Message& message = request.messages[index];
  codec::PublishHead head;
  head.topic = message.topic;
  head.forward_properties = message.properties;
  if (message.expiry_s != 0) head.message_expiry_s = message.expiry_s;
  head.qos = message.qos;
  head.retain = message.retain;
  const std::uint16_t id = client_.request(head, message.payload);
  if (id == 0) return settle(one, index, {Outcome::State::sent});
  request.outcomes[index].state = Outcome::State::unanswered;
  in_flight_[id] = {one->first, index};
}

void Publisher::received(std::string& in) {
  std::string_view rest = in;
  while (is_open()) {
    const Event event = client_.read(rest);
    if (event.kind == Event::Kind::none) break;
    rest.remove_prefix(event.frame.bytes.size());
    if (event.kind == Event::Kind::accepted) state_ = State::connected;
    if (event.kind == Event::Kind::done) on_ack(event);
    if (event.kind == Event::Kind::refused) {
      for (auto& [number, request] : requests_)
        request.outcomes.assign(request.messages.size(), {Outcome::State::answered, event.reason});
    }
    if (event.is_end()) closed();
  }
  in.erase(0, is_open() ? in.size() - rest.size() : in.size());
}

void Publisher::on_ack(const Event& ack) {
  const auto sent = in_flight_.extract(ack.id);
  if (sent.empty()) return;
  const auto one = requests_.find(sent.mapped().request);  // it may have timed out
  if (one != requests_.end())
    settle(one, sent.mapped().index, {Outcome::State::answered, ack.reason, ack.remote_text});
}

void Publisher::settle(Requests::iterator one, std::size_t index, Outcome outcome) {
  one->second.outcomes[index] = std::move(outcome);
  if (++one->second.finished == one->second.messages.size()) finish(one);
}

void Publisher::finish(Requests::iterator one) {
  const auto over = requests_.extract(one);
  over.mapped().done(over.mapped().outcomes);
}

void Publisher::closed() {
  state_ = State::closed;
  while (!requests_.empty()) finish(requests_.begin());
}

void Publisher::tick(std::uint64_t now_ms) {
  while (!requests_.empty() && now_ms >= requests_.begin()->second.deadline_ms)
    finish(requests_.begin());
  if (now_ms >= lingers_until_ms_) lingers_until_ms_ = 0;
  if (state_ == State::connecting && requests_.empty()) closed();
  bool heard = false;
  if (client_.is_ping_due(now_ms, heard)) client_.ping();
}

}  // namespace skald::client
