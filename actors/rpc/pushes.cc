#include "actors/rpc/pushes.h"

#include <kj/debug.h>

#include <algorithm>

#include "actors/process/clock.h"
#include "actors/rpc/push_codec.h"

namespace skald::actors {

void Pushes::open(Channel channel, VatNetwork& network) {
  const std::lock_guard lock(mutex_);
  link(channel).network = &network;
}

void Pushes::close() {
  const std::lock_guard lock(mutex_);
  links_ = {};
}

bool Pushes::push_small() {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock) return false;
  for (const Channel channel : kBothChannels) {
    const std::size_t bytes = queue_.queued_bytes(channel);
    if (bytes == 0) continue;
    if (bytes > kSmallBytes) return false;
    take_frames(channel, kSmallBytes);
    if (!write(channel, false)) return false;
    if (!link(channel).is_full && queue_.queued_bytes(channel) > 0) return false;
  }
  return true;
}

bool Pushes::push(bool is_tick) {
  const std::lock_guard lock(mutex_);
  bool has_called = false;
  for (const Channel channel : kBothChannels) {
    take_frames(channel, kCallBytes);
    has_called |= !pieces_.empty();
    if (!write(channel, is_tick)) link(channel).network->send_rest();
  }
  return has_called;
}

void Pushes::take_frames(Channel channel, std::size_t max_bytes) {
  Link& to = link(channel);
  const std::size_t room = channel == Channel::bulk ? flow_.room() : kCallBytes;
  to.is_full = to.calls.is_full() || room == 0;
  if (to.network != nullptr && !to.is_full)
    queue_.take(channel, std::min(room, max_bytes), pieces_);
}

/// Writes the call of pieces_, if there are any, and the answers that go with it. Returns false if
/// a rest waits for the RPC thread.
bool Pushes::write(Channel channel, bool are_answers_due) {
  Link& to = link(channel);
  if (to.network == nullptr) return true;
  const bool calls = !pieces_.empty();
  const gossip::OpenCalls::Answers answers = to.calls.take_answers(calls, are_answers_due);
  queue_.count_messages(channel, calls + answers.returns.size() + answers.finishes.size());
  return to.network->write([&](std::string& out) {
    for (const gossip::QuestionId question : answers.returns) put_return(out, question);
    for (const gossip::QuestionId question : answers.finishes) put_finish(out, question);
    if (calls) call(channel, out);
  });
}

void Pushes::call(Channel channel, std::string& out) {
  Link& to = link(channel);
  gossip::LinkFlow::Call flow;
  for (const gossip::Piece& piece : pieces_) flow.bytes += piece.bytes.size();
  if (channel == Channel::bulk) flow = flow_.sent(flow.bytes, Clock::cluster_us());
  const auto oldest = std::ranges::min_element(pieces_, {}, &gossip::Piece::queued_us);
  put_call(out, {to.calls.call(flow, oldest->queued_us), to.network->called_link(), pieces_,
                 flow.is_pressing, static_cast<std::uint32_t>(delay_us_ / 1000)});
  pieces_.clear();
}

bool Pushes::returned(Channel channel, gossip::QuestionId question) {
  const std::lock_guard lock(mutex_);
  const auto call = link(channel).calls.returned(question);
  KJ_REQUIRE(call.has_value(), "a return without a call");
  if (channel == Channel::bulk) flow_.confirmed(*call, Clock::cluster_us());
  queue_.answered(channel, call->bytes);
  return link(channel).is_full;
}

void Pushes::answer_soon(Channel channel, gossip::QuestionId question, std::size_t bytes,
                         bool is_pressing) {
  const std::lock_guard lock(mutex_);
  if (link(channel).calls.called(question, bytes, is_pressing) && !write(channel, true))
    link(channel).network->send_rest();
}

std::uint64_t Pushes::measure_delay_us(std::uint64_t now_us) {
  const std::lock_guard lock(mutex_);
  delay_us_ =
      now_us - std::min({now_us, queue_.oldest_us(), link(Channel::bulk).calls.oldest_us()});
  return delay_us_;
}

bool Pushes::has_bulk_calls() {
  const std::lock_guard lock(mutex_);
  return link(Channel::bulk).calls.has_under_way();
}

void Pushes::pinged(std::uint64_t round_trip_us) {
  const std::lock_guard lock(mutex_);
  flow_.pinged(round_trip_us);
}

gossip::LinkFlow Pushes::flow() {
  const std::lock_guard lock(mutex_);
  return flow_;
}

}  // namespace skald::actors
