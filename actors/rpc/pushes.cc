#include "actors/rpc/pushes.h"

#include <kj/debug.h>

#include <algorithm>

#include "actors/process/clock.h"

namespace skald::actors {
namespace {

/// Answers leave at the next tick, with our next call once half of kUnansweredCalls wait, or at once
/// when this many calls or bytes are unanswered.
constexpr std::size_t kUnansweredCalls = 32;
constexpr std::size_t kUnansweredBytes = 128 << 10;

}  // namespace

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
    if (queue_.queued_bytes(channel) > kSmallBytes) return false;
    if (queue_.queued_bytes(channel) == 0) continue;
    take_frames(channel, kSmallBytes);
    if (write(channel, false).has_rest) return false;
    if (!link(channel).is_full && queue_.queued_bytes(channel) > 0) return false;
  }
  return true;
}

bool Pushes::push() {
  const std::lock_guard lock(mutex_);
  bool has_called = false;
  for (const Channel channel : kBothChannels) {
    take_frames(channel, kCallBytes);
    has_called |= write_here(channel, false);
  }
  return has_called;
}

void Pushes::tick() {
  const std::lock_guard lock(mutex_);
  for (const Channel channel : kBothChannels) {
    take_frames(channel, kCallBytes);
    write_here(channel, true);
  }
}

void Pushes::take_frames(Channel channel, std::size_t max_bytes) {
  Link& to = link(channel);
  const std::size_t room = channel == Channel::bulk ? flow_.room() : kCallBytes;
  to.is_full = to.under_way.size() >= kCallsUnderWay || room == 0;
  if (to.network == nullptr || to.is_full) return;
  queue_.take(channel, std::min(room - room % sizeof(capnp::word), max_bytes), pieces_);
}

PushCall Pushes::begin_call(Channel channel) {
  Link& to = link(channel);
  Call call{kOwnQuestion | to.calls_made++ % kOwnQuestion, ~std::uint64_t{0}, {}};
  for (const SendQueue::Piece& piece : pieces_) {
    call.flow.bytes += piece.bytes.size();
    call.queued_us = std::min(call.queued_us, piece.queued_us);
  }
  if (channel == Channel::bulk) call.flow = flow_.sent(call.flow.bytes, Clock::cluster_us());
  to.under_way.push_back(call);
  return {call.question, to.network->called_link(), pieces_, call.flow.is_pressing,
          static_cast<std::uint32_t>(delay_us_ / 1000)};
}

/// Writes the call of pieces_, if there are any, and the answers that are due.
Pushes::Written Pushes::write(Channel channel, bool answers) {
  Link& to = link(channel);
  if (to.network == nullptr) return {};
  const bool calls = !pieces_.empty();
  answers |= calls && 2 * to.unanswered.size() >= kUnansweredCalls;
  const bool finishes =
      calls || (answers && !to.unanswered.empty()) || to.unfinished.size() >= kCallsUnderWay;
  const bool is_sent = to.network->write([&](std::string& out) {
    std::size_t messages = calls;
    if (answers) {
      for (const QuestionId question : to.unanswered) put_return(out, question);
      messages += to.unanswered.size();
      to.unanswered.clear();
      to.unanswered_bytes = 0;
    }
    if (finishes) {
      for (const QuestionId question : to.unfinished) put_finish(out, question);
      messages += to.unfinished.size();
      to.unfinished.clear();
    }
    if (calls) put_call(out, begin_call(channel));
    if (messages > 0) queue_.count_messages(channel, messages);
  });
  pieces_.clear();
  return {calls, !is_sent};
}

/// Like write(), on the RPC thread. Returns true if it has made a call.
bool Pushes::write_here(Channel channel, bool answers) {
  const Written written = write(channel, answers);
  if (written.has_rest) link(channel).network->send_rest();
  return written.has_called;
}

bool Pushes::returned(Channel channel, QuestionId question) {
  const std::lock_guard lock(mutex_);
  Link& to = link(channel);
  const auto call = std::ranges::find(to.under_way, question, &Call::question);
  KJ_REQUIRE(call != to.under_way.end(), "a return without a call");
  if (channel == Channel::bulk) flow_.confirmed(call->flow, Clock::cluster_us());
  queue_.answered(channel, call->flow.bytes);
  to.under_way.erase(call);
  to.unfinished.push_back(question);
  return to.is_full;
}

void Pushes::answer_soon(Channel channel, QuestionId question, std::size_t bytes,
                         bool is_pressing) {
  const std::lock_guard lock(mutex_);
  Link& to = link(channel);
  to.unanswered.push_back(question);
  to.unanswered_bytes += bytes;
  if (is_pressing || to.unanswered.size() > kUnansweredCalls ||
      to.unanswered_bytes >= kUnansweredBytes)
    write_here(channel, true);
}

std::uint64_t Pushes::measure_delay_us(std::uint64_t now_us) {
  const std::lock_guard lock(mutex_);
  std::uint64_t oldest_us = std::min(now_us, queue_.oldest_us());
  for (const Call& call : link(Channel::bulk).under_way)
    oldest_us = std::min(oldest_us, call.queued_us);
  return delay_us_ = now_us - oldest_us;
}

bool Pushes::has_bulk_calls() const {
  const std::lock_guard lock(mutex_);
  return !links_[static_cast<std::size_t>(Channel::bulk)].under_way.empty();
}

void Pushes::pinged(std::uint64_t round_trip_us) {
  const std::lock_guard lock(mutex_);
  flow_.pinged(round_trip_us);
}

gossip::LinkFlow Pushes::flow() const {
  const std::lock_guard lock(mutex_);
  return flow_;
}

}  // namespace skald::actors
