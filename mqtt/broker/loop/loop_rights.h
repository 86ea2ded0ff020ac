// Checks the permissions of one loop's clients, by local rules (auth::Authorizer) or by asking an
// HTTP service.
//
// A part of the loop's broker. Each connection has at most auth::ServiceRights::kOpenMax requests
// pending at the HTTP service.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/access/auth/authorizer.h"
#include "mqtt/access/auth/explain.h"
#include "mqtt/broker/dispatch/dispatch.h"
#include "mqtt/broker/dispatch/inbox_rights.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/interface/ready.h"
#include "mqtt/broker/loop/loop_client.h"
#include "mqtt/broker/loop/loop_stats.h"
#include "mqtt/broker/monitoring/denials.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/connectors/bridge/state_guard.h"

namespace skald::broker {

class LoopRights final : public session::ReceiveRights, public dispatch::InboxRights {
 public:
  using Wait = auth::ServiceRights::Wait;

  /// The members of LoopState that it uses. They must outlive this object.
  struct Loop {
    const Node& node;
    std::uint16_t index;
    const mqtt::TimeMs& now_ms;
    session::Workspace& workspace;
    dispatch::Dispatch& dispatch;
    Ready& ready;
    LoopStats& stats;
    LoopClient::Calls calls;
  };

  explicit LoopRights(const Loop& loop);

  /// See auth::Authorizer::set_directory().
  void set_rules(auth::DirectoryRef directory, bool keeps_rights);
  void set_bridges(const std::vector<config::BridgeOptions>& bridges) {
    bridge_states_.set(bridges);
  }
  /// Sets whether the HTTP service decides this client's permissions. Call it after the client's
  /// login. Call it again after set_rules(), to expire the service's cached answers.
  void take(LoopClient& client);
  /// Forgets the client's pending permission requests. Call it when the connection ends.
  void forget(LoopClient& client);
  /// Returns false if the client may do everything.
  bool restricts(LoopClient& client);

  /// Checks one permission; see auth::Authorizer::decide(). Once await() has got the answers for a
  /// publish or subscribe, the result is never `unknown`.
  auth::Decision decide(auth::Access& access, auth::Action action, std::string_view client_id,
                        std::string_view topic, std::optional<auth::Traits> traits = {}) {
    if (action == auth::Action::publish && !bridge::StateGuard::ignores(topic) &&
        !bridge_states_.allows(*access.identity, client_id, topic)) [[unlikely]] {
      return auth::Decision::denied;
    }
    return authorizer_.decide(access, action, client_id, topic, loop_.now_ms, traits);
  }
  /// decide() for a PUBLISH whose destination is `topic`.
  auth::Decision decide_publish(auth::Access& access, std::string_view client_id,
                                std::string_view topic, const mqtt::PublicationView& publication) {
    if (authorizer_.allows_everything(access) && bridge::StateGuard::ignores(topic))
      return auth::Decision::allowed;
    return decide(access, auth::Action::publish, client_id, topic,
                  auth::Traits{publication.info.qos,
                               publication.info.retain || publication.info.retains_later,
                               static_cast<std::uint32_t>(publication.payload.size())});
  }
  /// True if the client may receive every topic that matches `filter`; see auth::Authorizer.
  bool receives_all(auth::Access& access, std::string_view client_id, std::string_view filter) {
    return authorizer_.receives_all(access, client_id, filter);
  }
  struct QueueVerdict {
    codec::ReasonCode reason = codec::ReasonCode::success;
    const char* why = nullptr;  ///< set for a refusal that operators should see
  };
  /// Checks what a shared subscription needs if it names a declared queue. Appends the queue's
  /// filter to `$queue/NAME`.
  QueueVerdict check_queue(auth::Access& access, std::string_view client_id, std::string& filter);
  /// The filter whose rights decide about a SUBSCRIBE to `filter`: that of the queue, if
  /// check_queue() would put it in. For a stream, it is the part that is matched against topics.
  std::string filter_to_judge(std::string_view tenant, const std::string& filter);
  /// See auth::Authorizer::limits().
  const auth::UserLimits& limits(auth::Access& access, std::string_view client_id) {
    return authorizer_.limits(access, client_id);
  }
  /// See auth::Authorizer::may_consume().
  bool may_consume(LoopClient& client, std::string_view subscription);
  /// See auth::Authorizer::digest().
  std::uint64_t digest(LoopClient& client);
  /// Tells why decide() comes to its result. Slow.
  auth::Explanation explain(const auth::Identity& identity, auth::Action action,
                            std::string_view client_id, std::string_view topic);
  /// Counts, samples, logs and traces a denial. `why` is null if decide() has denied it.
  void report_denial(LoopClient& client, auth::Action action, std::string_view topic,
                     const char* why = nullptr);
  /// MQTT 3 can answer a denied publish of QoS 1 or 2 only by an ack, or by closing the connection
  /// [MQTT-3.3.5-2]. Returns true for the ack, and reports the outcome as a drop or a problem.
  bool acks_denied(LoopClient& client, std::string_view topic, const char* why);
  bool acks_reserved(const session::Session& session, std::string_view topic) override;
  Denials& denials() { return denials_; }
  /// Asks the HTTP service whether the client may use the topics in its next packet. If the result
  /// is `goes_on`, the caller must wait for Connection::rights_known(), and then try again.
  /// Requires: Access::service is set.
  Wait await(LoopClient& client, std::span<const auth::TopicUse> uses);
  auth::Decision decide_delivery(const session::Session& session, std::string_view topic) override;
  codec::QoS limit_qos(const session::Session& session, std::string_view topic,
                       std::string_view group, codec::QoS qos) override;
  void report_withheld(const session::Session& session, std::string_view topic) override;

  /// Checks whether the will of a closed connection may be published. If the result is `unknown`,
  /// `done` gets the decision within a second. If the HTTP service does not answer in time, its
  /// previous answer is used.
  /// Requires: LoopClient::will is set.
  auth::Decision decide_will(LoopClient& client, std::function<void(bool allowed)> done);
  /// True if a client's permissions may be unknown once it has disconnected. Its will must then be
  /// checked with decide_will() as soon as the connection ends.
  bool decides_wills_early() const { return !authorizer_.knows_absent_clients(); }
  /// Checks the right to publish a will that is due now.
  bool may_publish_will(const auth::Identity& identity, std::string_view client_id,
                        std::string_view topic);
  bool may_receive(std::string_view tenant, std::string_view user, std::string_view client_id,
                   std::string_view topic) override;

  void on_told(const RightsResponse& told);
  /// Retries the requests to the HTTP service that have failed.
  void tick();

 private:
  std::string cause_of_denial(LoopClient& client, const char* why) const;
  const char* misses_dead_letters(std::string_view tenant, std::string_view filter);
  void warn_of_near_miss(std::string_view tenant, std::string_view client_id,
                         std::string_view filter, const dist::QueueReceiver& declared);
  /// A client with open permission requests to the HTTP service, or one that waits to retry after
  /// the service has failed.
  struct Requester {
    auth::Access access;
    std::string client_id;
    std::string address;
    std::function<void()> wake;
    bool hurries = false;  // call `wake` after kRetryMs, even without an answer
  };

  void ask(LoopClient& client);
  void send(std::uint64_t id, Requester& requester);
  void go_on(std::uint64_t id, bool wakes);

  const Loop loop_;
  auth::Authorizer authorizer_;
  bridge::StateGuard bridge_states_;
  Denials denials_;
  absl::flat_hash_map<std::uint64_t, Requester> requesters_;
  // The requesters that tick() must resume, as pairs of due time and requester id, earliest first.
  std::deque<std::pair<mqtt::TimeMs, std::uint64_t>> paused_;
  std::uint64_t last_id_ = 0;
  mqtt::TimeMs near_miss_ms_ = 0;  // no warning of a near miss before this time
};

}  // namespace skald::broker
