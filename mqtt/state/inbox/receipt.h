// A *direct message* goes to one client, and has a *receipt* (docs/guides/commands.md).
//
// For a persistent session, it is an ordinary message of its queue. The receipt lies in the same
// range, and is changed by the commands that remove the message. A transient session has no queue:
// its connection gets the message at most once, after the receipt is committed, and reports back.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/protocol/topic/streams.h"

namespace skald::inbox {

/// No client has this id. Cancelling gives it a receipt, which stops a command to many.
inline constexpr std::string_view kWholeFleet = "$bridge/";

/// The publisher of all direct messages. No client has a session number of 0.
inline constexpr mqtt::Publisher kDirectPublisher{{NodeId{~std::uint64_t{1}}, EpochNumber{0}}, 0};
inline bool is_direct(const mqtt::PublicationInfo& info) {
  return info.publisher == kDirectPublisher;
}
/// Names a receipt among those of its client. It is also the `sequence` of the message.
inline std::uint64_t receipt_number(std::string_view id) {
  return mqtt::persistent_epoch({}, id).node.value;
}

/// The payload that the receiving client has published on the command's Response Topic.
struct ClientAnswer {
  std::string payload{};  ///< cut at kMaxAnswerBytes
  std::uint64_t bytes = 0;

  void fields(auto& f) { f(payload, bytes); }
};

struct Receipt {
  static constexpr std::size_t kMaxIdBytes = 128;
  static constexpr std::size_t kMaxAnswerBytes = 16 << 10;
  /// How long it is kept after its last change, unless its message is still in a queue.
  static constexpr mqtt::TimeMs kKeepMs = 24 * 3600 * 1000;

  enum class Outcome : std::uint8_t {
    queued,     ///< not sent yet
    in_flight,  ///< it may have been sent, and may still arrive
    // The others are final.
    acknowledged,  ///< by PUBACK or PUBREC
    rejected,      ///< by a negative ack
    in_doubt,      ///< it may have been sent, and no ack can come any more
    // From here on, it was never sent.
    not_authorized,
    too_large,
    expired,
    cancelled,
    session_ended,
    // The client has not taken it, so its id may be used again at every level.
    no_subscription,
    no_room,
    no_client,
  };
  friend constexpr Outcome highest(Outcome) { return Outcome::no_client; }

  using Answer = ClientAnswer;  // if nested, clang could not construct it in an optional

  std::string id{};
  std::string topic{};
  Outcome outcome = Outcome::queued;
  std::uint64_t seq = 0;  ///< while the message is in its session's queue; otherwise 0
  mqtt::TimeMs created_ms = 0;
  mqtt::TimeMs changed_ms = 0;
  mqtt::TimeMs expiry_ms = 0;
  bool awaits_answer = false;
  std::optional<Answer> answer{};
  std::string response_topic{};

  bool is_final() const { return outcome >= Outcome::acknowledged; }
  /// True if it had one, but was stored below level 3.
  bool lacks_response_topic() const { return awaits_answer && response_topic.empty(); }
  bool is_untaken() const { return outcome >= Outcome::no_subscription; }
  /// True if the client will never get the message, and nobody has asked for that. From level 4 on,
  /// its id may be used again. A cancel stays, because a late retry must not undo it.
  bool is_missed() const { return outcome > Outcome::in_doubt && outcome != Outcome::cancelled; }
  void fields(auto& f) {
    f(id, topic, outcome, seq, created_ms, changed_ms, expiry_ms, awaits_answer, answer);
    if (f.since(3)) f(response_topic);
  }
};

/// True if there are no filters, or if they cover the topic and any response topic of a command.
inline bool is_within(const std::vector<std::string>& filters, std::string_view name,
                      std::string_view response_topic) {
  const auto has = [&filters](std::string_view one) {
    return std::ranges::any_of(filters,
                               [one](const auto& filter) { return topic::matches(filter, one); });
  };
  return filters.empty() || (has(name) && (response_topic.empty() || has(response_topic)));
}

/// The answer to SendDirect and AskReceipt.
struct ReceiptAnswer {
  enum class Result : std::uint8_t {
    done,
    repeated,  ///< SendDirect: the id has a receipt, so nothing was sent
    no_client,
    no_subscription,
    full,  ///< the session's queue, or its client's list of receipts
    no_room,
    no_receipt,
    too_late,  ///< to cancel the message
  };
  friend constexpr Result highest(Result) { return Result::too_late; }

  Result result = Result::done;
  std::vector<Receipt> receipts{};  ///< the one with the id, or else the newest, without answers

  /// True in the answer to a retried command, whose caller must ask again. A range stores its
  /// replies without their receipts, because no erasure reaches them there.
  bool is_withheld() const { return !receipts.empty() && receipts.front().id.empty(); }
  void fields(auto& f) { f(result, receipts); }
};

/// Finds out how a client's subscriptions take a direct message.
struct DirectMatch {
  const mqtt::Publication& message;
  codec::QoS qos = codec::QoS::at_most_once;  ///< stays 0 unless one takes it
  std::vector<std::uint32_t> subscription_ids{};

  void add(std::string_view filter, const codec::SubscriptionOptions& options, std::uint32_t id) {
    if (topic::is_shared(filter) || topic::is_stream(filter) ||
        !topic::matches(filter, message.topic()))
      return;
    qos = std::max(qos, std::min(options.qos, message.info().qos));
    if (id != 0) subscription_ids.push_back(id);
  }
};

}  // namespace skald::inbox
