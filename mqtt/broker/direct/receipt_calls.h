// Sends direct messages (mqtt/state/inbox/receipt.h) for operators, reads their receipts, and
// cancels them.
//
// A part of the loop's broker. A caller that waits asks the range again and again: at once for the
// first kQuickAsks times, and then on each tick. So the range keeps nothing for it.
//
// Bound: a tenant has at most kOpenMax calls in progress; further ones are refused.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "config/base/result.h"
#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/loop/inbox_calls.h"

namespace skald::broker {

class ReceiptCalls {
 public:
  static constexpr std::size_t kOpenMax = 1024;
  static constexpr std::uint32_t kQuickAsks = 4;
  /// A call fails if the range has not answered this long after its wait has ended.
  static constexpr mqtt::TimeMs kTimeoutMs = 4000;
  /// A send to a transient session waits up to this long, because only its connection can refuse
  /// it.
  static constexpr mqtt::TimeMs kVerdictMs = 500;

  struct Message {
    std::string id{};  ///< empty: a new one
    std::string topic{};
    std::string payload{};
    codec::QoS qos = codec::QoS::at_least_once;  ///< 1 or 2
    std::uint32_t expiry_s = 3600;
    std::string response_topic{};  ///< empty: no answer is awaited
    std::string properties{};      ///< encoded; without those that ask for the answer
  };
  /// The result is `done` or `repeated`. Any other becomes an Error with words for the operator.
  using Done = std::function<void(Result<inbox::ReceiptAnswer>)>;

  struct Caller {
    std::vector<std::string> topics;  ///< if any, other receipts count as absent (inbox::is_within)
    bool is_for_many;  ///< it gets the first result as it is, unless the tenant has no room
  };

  ReceiptCalls(LoopState& loop, InboxCalls& inbox, const TenantLimits& limits)
      : loop_(loop), inbox_(inbox), limits_(limits) {}

  // `done` is called when the receipt is final and has any awaited answer, or after `wait_ms`.
  void send(const inbox::Name& client, Message message, mqtt::TimeMs wait_ms, Done done,
            Caller caller = {});
  void ask(inbox::AskReceipt question, mqtt::TimeMs wait_ms, Done done, Caller caller = {});

  void tick();
  bool empty() const { return open_.empty(); }

 private:
  struct Call {
    inbox::Name client;
    std::string id;
    Done done;
    Caller caller;
    mqtt::TimeMs until_ms = 0;
    bool sends = false;
    bool is_repeated = false;
    bool is_asked = true;
    std::uint32_t asks = 0;
    inbox::ReceiptAnswer::Result withheld{};  // the result of an answer that lacked its receipts
    RefusalRef refusal{};                     // why the tenant has no room for the message
  };

  /// Returns the number of the call; 0 if it has been refused.
  std::uint64_t begin(Call call);
  void submit(std::uint64_t number, inbox::Operation operation, Reservation room = {});
  void hear(std::uint64_t number, const inbox::OperationResult& result);
  void ask_again(std::uint64_t number, Call& call);
  void finish(std::uint64_t number, Result<inbox::ReceiptAnswer> answer);

  LoopState& loop_;
  InboxCalls& inbox_;
  const TenantLimits& limits_;
  std::map<std::uint64_t, Call> open_;
  std::map<std::string, std::size_t> open_by_tenant_;
  std::uint64_t last_number_ = 0;
};

}  // namespace skald::broker
