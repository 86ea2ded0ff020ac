// Caches one client's permissions from the HTTP service at `auth.http_rights_url`, and tracks the
// pending requests (*questions*) to that service.
//
// Does no I/O; callers pass the time and send the requests. A packet from the client waits until
// there is an unexpired answer for each of its topics. A message to the client needs such an answer
// for a subscription that it matches. So a revocation takes effect when the cached answer expires,
// and a resumed session receives nothing until the service has confirmed its rights.
//
// A failed request neither allows nor denies, and is retried after kRetryMs. Meanwhile, deliveries
// use the last answer that this connection got for the subscription. So an outage of the service
// does not stop all deliveries.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/functional/function_ref.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/access/auth/decision.h"
#include "mqtt/access/auth/login_answer.h"
#include "mqtt/access/auth/rights.h"

namespace skald::auth {

struct TopicUse {
  Action action = Action::publish;  // publish or subscribe
  std::string topic;
  // True if the permission is needed to deliver a message to the client, and false if it is needed
  // for a packet from the client.
  bool renewal = false;

  bool operator==(const TopicUse&) const = default;
};

class ServiceRights {
 public:
  /// The number of answers that are cached in addition to those for the client's subscriptions.
  static constexpr std::size_t kSpareAnswers = 128;
  /// The maximum number of questions in flight per client.
  static constexpr std::size_t kOpenMax = 8;
  static constexpr std::uint64_t kRetryMs = 1000;
  /// After a failed renewal, the old answer stays valid this long for deliveries.
  static constexpr std::uint64_t kOutageMs = 10'000;
  /// A packet stops waiting after this time if the service has failed.
  static constexpr std::uint64_t kTimeoutMs = 5000;
  /// An answer stays fresh for at least this long, so that waiting messages can use it.
  static constexpr std::uint64_t kLeastMs = 1000;

  /// A function that visits the client's subscriptions that match a topic, or all of them if the
  /// topic is empty. The visitor gets each filter without $share/.
  using Subscriptions =
      std::function<void(std::string_view, absl::FunctionRef<void(std::string_view)>)>;

  explicit ServiceRights(Subscriptions subscriptions) : subscriptions_(std::move(subscriptions)) {}

  enum class Wait : std::uint8_t { over, goes_on, in_vain };
  /// Requests the permissions that the client's next packet needs. While it returns Wait::goes_on,
  /// call it again later with the same `uses`. Once it returns Wait::over, decide() can answer for
  /// all of them.
  Wait await(std::span<const TopicUse> uses, std::uint64_t now_ms);

  /// Decides from the cached answers. For publishing and subscribing, even an expired answer
  /// counts. If the service answered `ignore`, calls `by_rules` to apply Skald's own rules.
  Decision decide(Action action, std::string_view topic, std::uint64_t now_ms,
                  absl::FunctionRef<bool()> by_rules);
  /// True if `use` has a fresh answer. Otherwise queues a question for it.
  bool renew(const TopicUse& use, std::uint64_t now_ms);

  /// Returns the requests to send to the service now. The caller must report each result to
  /// answered().
  std::vector<TopicUse> take_questions(std::uint64_t now_ms);
  /// Records the service's result for a request from take_questions(). The answer expires after
  /// `lasts_ms`, but not before kLeastMs.
  void answered(const TopicUse& use, ServiceResult result, std::uint64_t lasts_ms,
                std::uint64_t now_ms);
  /// True if no question is queued or in flight.
  bool is_idle() const { return wanted_.empty() && open_ == 0; }
  /// After a failure, nothing is asked before this time.
  std::uint64_t paused_until_ms() const { return paused_until_ms_; }
  /// Makes all answers stale.
  void expire();
  std::size_t size() const { return publishes_.size() + filters_.size(); }

 private:
  struct Answer {
    // The service's last answer, or `failed` if it has not given one yet.
    ServiceResult result = ServiceResult::failed;
    bool asked = false;  // a question is queued or in flight
    std::uint64_t until_ms = 0;
    std::uint64_t outage_until_ms = 0;
  };
  using Answers = absl::flat_hash_map<std::string, Answer>;

  Answers& answers_of(Action action) { return action == Action::publish ? publishes_ : filters_; }
  ServiceResult for_delivery(std::string_view filter, std::uint64_t now_ms) const;
  Decision decide_delivery(std::string_view topic, std::uint64_t now_ms,
                           absl::FunctionRef<bool()> by_rules);
  void renew_filter(std::string_view filter, std::uint64_t now_ms);
  void make_room();

  Subscriptions subscriptions_;
  Answers publishes_;
  Answers filters_;
  std::size_t filters_max_ = kSpareAnswers;
  std::deque<TopicUse> wanted_;
  std::size_t open_ = 0;
  std::optional<std::uint64_t> waits_since_ms_;  // when the packet now in await() began to wait
  std::uint64_t paused_until_ms_ = 0;
  std::optional<std::uint64_t> renewed_ms_;  // when the last renewal was answered
};

}  // namespace skald::auth
