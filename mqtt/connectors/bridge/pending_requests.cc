#include "mqtt/connectors/bridge/pending_requests.h"

#include <algorithm>
#include <functional>

#include "config/base/utf8.h"
#include "config/keys.h"

namespace skald::bridge {
namespace {

constexpr std::size_t kNameBytes = 200;
/// A broker may take this long to close the connection after a packet that it rejects. It may even
/// answer a later PINGREQ first.
constexpr std::uint64_t kLateCloseMs = 200;
/// If the connection closes more than this long after a request, blame the network. A broker that
/// rejects a request closes promptly.
constexpr std::uint64_t kRefusesWithinMs = 10'000;
/// A connection that has lasted this long counts as healthy. If it closes later, the packets that
/// the bridge sends at the start of every connection are not suspected.
constexpr std::uint64_t kSoundMs = 30'000;
/// To find the cause of a close, the bridge sends at most this many QoS 0 messages one at a time.
/// This mode is slow, and the source broker drops QoS 0 messages that wait too long.
constexpr std::size_t kCarefulWithoutAckMax = 1000;

bool is_message(const Request& request) {
  return request.kind == Request::Kind::message || request.kind == Request::Kind::release;
}

/// A broker may deny only the retained messages of a topic.
std::size_t topic_of(const Request& message) {
  return message.name_hash + (message.retains ? 1 : 0);
}

}  // namespace

Request Request::of(Kind kind, std::uint16_t id, std::string_view name, std::uint64_t content) {
  constexpr std::uint64_t kOdd = 0x9E3779B97F4A7C15;
  const std::size_t hash = std::hash<std::string_view>{}(name);
  return {.kind = kind,
          .id = id,
          .digest = (hash * kOdd + content) * kOdd + static_cast<unsigned>(kind),
          .name = std::string(whole_characters(name, kNameBytes)),
          .name_hash = hash};
}

std::string Request::text() const {
  const std::string shown = '"' + config::escaped(name) + '"';
  switch (kind) {
    case Kind::message:
      return "the message on " + shown;
    case Kind::release:
      return name.empty() ? "the PUBREL of a message" : "the PUBREL of the message on " + shown;
    case Kind::filter:
      return "the subscription to " + shown;
    case Kind::state:
      break;
  }
  return "the bridge's state on " + shown;
}

// -- connections

void PendingRequests::begin(std::uint64_t now_ms) {
  began_ms_ = now_ms;
  if (!doubted_) return;
  hold(" closes the connection at " + doubted_->text() + ", and may be full", false, now_ms);
  if (now_ms - tried_since_ms_ < kAsideMs) return;
  tried_.clear();
  tried_since_ms_ = now_ms;
}

std::optional<Request> PendingRequests::closed(std::uint64_t now_ms) {
  if (!began_ms_) return std::nullopt;
  std::optional<Request> aside, doubted;
  if (last_refused_ && now_ms - last_refused_->since_ms < kRefusesWithinMs) {
    while (limit_ != 0 && !aside) {
      if (strike(*last_refused_, now_ms)) aside = last_refused_;
    }
  } else if (open_.size() + unconfirmed_ == 1) {
    const Request& alone = open_.empty() ? last_without_ack_ : open_.begin()->second;
    const bool counts = now_ms - alone.since_ms < kRefusesWithinMs && now_ms >= flaps_until_ms_;
    if (counts && !(doubted_ && alone.is_acked_message())) {  // a witness is not on trial
      if (strike(alone, now_ms)) aside = alone;
      if (!aside && limit_ != 0 && suspects_[alone.digest].strikes >= limit_) doubted = alone;
    }
  } else if (next_ && is_idle()) {
    std::erase_if(suspects_, [this](const auto& one) { return one.second.strikes < limit_; });
    flaps_until_ms_ = now_ms + kFlapsMs;
  }
  const bool young = now_ms - *began_ms_ < kSoundMs;
  // The next connection will send messages one at a time, to find the one that caused the close.
  // QoS 0 messages are never resent, so suspect them only if two connections in a row were
  // short-lived.
  const bool again = std::exchange(ended_young_, young) && young;
  // Most closes are the network's, and each careful message costs a round trip.
  constexpr std::size_t kCarefulAtFirst = 20;
  const std::size_t messages =
      again ? open_.size() + std::min(2 * without_ack_, kCarefulWithoutAckMax)
            : std::min(open_.size(), kCarefulAtFirst);
  const bool otherwise =
      (young && told_state_) || (careful_otherwise_ && !is_idle()) ||
      std::ranges::any_of(open_, [](const auto& one) { return !is_message(one.second); });
  end();
  doubted_ = std::move(doubted);
  careful_messages_ = messages;
  careful_otherwise_ = otherwise;
  if (aside && carried_ && carried_->digest == aside->digest) carried_.reset();
  return aside;
}

void PendingRequests::end() {
  pings_ = pongs_;
  if (!began_ms_) return;
  if (const Request* waiting = oldest(); waiting != nullptr && !carried_) carried_ = *waiting;
  began_ms_.reset();
  open_.clear();
  next_.reset();
  last_refused_ = doubted_ = std::nullopt;
  why_held_.clear();
  careful_messages_ = without_ack_ = unconfirmed_ = unpinged_bytes_ = 0;
  careful_otherwise_ = alone_ = told_state_ = urgent_ = holds_all_ = has_witness_ = false;
  confirming_pong_ = 0;
}

void PendingRequests::tick(std::uint64_t now_ms) {
  if (!began_ms_) return;
  settle_unconfirmed(now_ms);
  constexpr std::uint64_t kAsksWithinMs =
      // If admits() is not retried within this time, assume that the waiting request was dropped.
      2000;
  if (next_ && !alone_ && now_ms - next_->asked_ms >= kAsksWithinMs) next_.reset();
  if (now_ms - *began_ms_ >= kSoundMs) flaps_until_ms_ = careful_messages_ = 0;
  // After a reconnect, the source broker should first resend its oldest unanswered request
  // (carried_). If it has not done so within this time, assume that the request has expired or the
  // session is gone.
  constexpr std::uint64_t kRepeatedWithinMs = 5000;
  if (!carried_ || next_ || doubted_ || now_ms - *began_ms_ < kRepeatedWithinMs) return;
  const auto is_carried = [this](const auto& one) { return one.second.digest == carried_->digest; };
  if (std::ranges::none_of(open_, is_carried)) carried_.reset();
}

bool PendingRequests::strike(const Request& request, std::uint64_t now_ms) {
  if (suspects_.size() >= kSuspectsMax && !suspects_.contains(request.digest)) {
    suspects_.erase(std::ranges::min_element(suspects_, {},
                                             [](const auto& one) { return one.second.struck_ms; }));
  }
  ++strikes_;
  Suspect& suspect = suspects_[request.digest];
  const bool has_witness = suspect.strikes > 0 && accepted_ > suspect.accepted;
  suspect = {suspect.strikes + 1, now_ms, now_ms - request.since_ms, accepted_,
             request.is_acked_message() && !has_witness};
  return is_set_aside(request, now_ms);
}

// -- requests

bool PendingRequests::is_set_aside(const Request& request, std::uint64_t now_ms) const {
  const auto suspect = suspects_.find(request.digest);
  return limit_ != 0 && suspect != suspects_.end() && suspect->second.strikes >= limit_ &&
         !suspect->second.lacks_witness && now_ms - suspect->second.struck_ms < kAsideMs;
}

bool PendingRequests::goes_alone(const Request& request) const {
  const bool careful = is_message(request) ? careful_messages_ > 0 : careful_otherwise_;
  return careful || suspects_.contains(request.digest) || (doubted_ && request.is_acked_message());
}

bool PendingRequests::admits(const Request& request, std::uint64_t now_ms) {
  if (alone_ || (next_ && next_->digest != request.digest)) return false;
  if (!goes_alone(request)) return true;
  if (!next_) next_ = Turn{request.digest};
  next_->asked_ms = now_ms;
  if (unconfirmed_ > 0) urgent_ = true;
  if (!is_idle()) return false;
  const auto suspect = suspects_.find(request.digest);
  if (suspect == suspects_.end()) return true;
  if (!next_->idle_since_ms) next_->idle_since_ms = now_ms;
  // Before resending a request that is suspected of causing closes, leave the link idle for a
  // while. If it closes anyway, the request is not the cause. Keep this wait short if the request
  // was blamed only once, because it may have been in flight by chance.
  const std::uint64_t proof_ms = suspect->second.strikes > 1 ? 8 * suspect->second.lasted_ms : 0;
  return now_ms - *next_->idle_since_ms >= kLateCloseMs + proof_ms;
}

void PendingRequests::sent(Request request, std::uint64_t now_ms) {
  alone_ |= goes_alone(request);
  if (next_ && next_->digest == request.digest) next_.reset();
  if (is_message(request) && careful_messages_ > 0) --careful_messages_;
  if (doubted_ && request.is_acked_message()) tried_[topic_of(request)] = request.bytes;
  request.since_ms = now_ms;
  request.pings = pings_;
  if (request.id != 0) {
    const auto key = std::pair(request.kind, request.id);
    open_.try_emplace(key, std::move(request));
    return;
  }
  told_state_ |= request.kind == Request::Kind::state;
  urgent_ |= alone_ || request.kind == Request::Kind::state;
  ++unconfirmed_;
  unpinged_bytes_ += request.bytes;
  if (is_message(request)) ++without_ack_;
  confirming_pong_ = pings_ + 1;
  last_without_ack_ = std::move(request);
}

std::string PendingRequests::answered(Request::Kind kind, std::uint16_t id) {
  auto found = open_.extract({kind, id});
  if (found.empty()) return {};
  clear(found.mapped());
  return std::move(found.mapped().name);
}

void PendingRequests::refused(Request::Kind kind, std::uint16_t id, std::uint64_t now_ms) {
  if (const auto found = open_.find({kind, id}); found != open_.end()) {
    last_refused_ = found->second;
    last_refused_->since_ms = now_ms;
  }
  answered(kind, id);
}

void PendingRequests::clear(const Request& request) {
  suspects_.erase(request.digest);
  if (carried_ && carried_->digest == request.digest) carried_.reset();
  if (is_idle()) alone_ = false;
}

bool PendingRequests::retains(std::string_view topic) const {
  const std::size_t hash = std::hash<std::string_view>{}(topic);
  return std::ranges::any_of(open_, [hash](const auto& one) {
    return one.second.retains && one.second.name_hash == hash;
  });
}

const Request* PendingRequests::oldest() const {
  const auto found =
      std::ranges::min_element(open_, {}, [](const auto& one) { return one.second.since_ms; });
  return found == open_.end() ? nullptr : &found->second;
}

// -- refused messages

const Request* PendingRequests::find(std::uint16_t id) const {
  const auto found = open_.find({Request::Kind::message, id});
  return found == open_.end() ? nullptr : &found->second;
}

void PendingRequests::accepted(const Request& message) {
  ++accepted_;
  accepted_topic_ = topic_of(message);
  tried_.clear();
  if (!why_held_.empty() && !holds_all_) holds_all_ = has_witness_ = true;
}

bool PendingRequests::denied(const Request& message) {
  if (accepted_topic_ == topic_of(message)) accepted_topic_.reset();
  return accepted_topic_.has_value();
}

void PendingRequests::hold(std::string why, bool all, std::uint64_t now_ms) {
  holds_all_ |= all;
  if (std::exchange(why_held_, std::move(why)).empty()) held_ms_ = now_ms;
}

/// If the broker recovers just then, a witness overtakes the messages that are held back. So a
/// topic gets a second try only with a far smaller message, or after kAsideMs.
bool PendingRequests::holds_back(const Request& request) const {
  if (!request.is_acked_message()) return false;
  if (holds_all_ || !doubted_) return holds_all_;
  const auto tried = tried_.find(topic_of(request));
  return request.digest == doubted_->digest ||
         (tried != tried_.end() && 2 * request.bytes > tried->second);
}

bool PendingRequests::is_hold_over(std::uint64_t most_ms, std::uint64_t now_ms) const {
  constexpr std::uint64_t kShortestHoldMs = 1000;
  if (why_held_.empty() || (doubted_ && !has_witness_ && !open_.empty())) return false;
  const Request* waiting = longest_waiting();
  const std::uint64_t age_ms = waiting ? held_ms_ - std::min(held_ms_, waiting->since_ms) : 0;
  return has_witness_ || now_ms - held_ms_ >= std::min(most_ms, kShortestHoldMs + age_ms);
}

// -- requests without an ack

std::uint64_t PendingRequests::confirm(bool soon) {
  urgent_ |= soon;
  return confirming_pong_;
}

void PendingRequests::ponged(std::uint64_t now_ms) {
  if (pongs_ < pings_) ++pongs_;
  for (auto& [key, request] : open_) {
    if (request.overtaken_ms == 0 && pongs_ > request.pings) request.overtaken_ms = now_ms;
  }
  settle_unconfirmed(now_ms);
}

void PendingRequests::settle_unconfirmed(std::uint64_t now_ms) {
  if (unconfirmed_ == 0 || pongs_ < confirming_pong_) return;
  const Request& last = last_without_ack_;
  const bool doubted = last.kind == Request::Kind::state || suspects_.contains(last.digest);
  if (doubted && now_ms - last.since_ms < kLateCloseMs) return;
  unconfirmed_ = 0;
  urgent_ = false;
  clear(last);
}

}  // namespace skald::bridge
