#include "mqtt/operations/admin/loop/publish_queries.h"

#include <utility>

#include "mqtt/broker/publishing/operator_publishes.h"
#include "mqtt/operations/admin/known_tenants.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/protocol/codec/reasons.h"

namespace skald::admin {
namespace {

using Outcome = broker::OperatorPublishes::Outcome;

/// Empty if the message is published.
std::string failure_of(const Outcome& outcome) {
  if (outcome.state == Outcome::State::unsent)
    return "the node takes no messages now, so it is not published";
  if (outcome.state == Outcome::State::unanswered)
    return "the node does not answer; the message may be published all the same";
  if (!codec::is_error(outcome.reason)) return {};
  return std::string("the node refuses it: ") + codec::name(outcome.reason) +
         (outcome.refusal ? " (" + outcome.refusal->why + ")" : "");
}

Answer answer_to_batch(const std::vector<Outcome>& outcomes) {
  BatchPublished answer;
  for (std::size_t index = 0; index < outcomes.size(); ++index) {
    const Outcome& one = outcomes[index];
    if (std::string failure = failure_of(one); !failure.empty()) {
      const bool in_doubt = one.state == Outcome::State::unanswered ||
                            (one.refusal && one.refusal->kind == broker::Refusal::Kind::timeout);
      answer.failed.push_back({index, std::move(failure), in_doubt});
      continue;
    }
    ++answer.published;
    answer.without_subscribers += one.reason == codec::ReasonCode::no_matching_subscribers;
  }
  return answer;
}

/// The answer for a message that is published, unless it depends on its subscribers; then null.
const char* success_of(const Publish& command, const Node& node) {
  const Message& message = command.message;
  if (message.qos == 0) return "published; QoS 0 has no acknowledgement";
  if (!message.retain || !message.payload.empty()) return nullptr;
  const auto retained = node.retained();
  const auto* old = retained ? retained->find(command.tenant, message.topic) : nullptr;
  const mqtt::TimeMs expiry_ms = old != nullptr ? (*old)->info().expiry_ms : 0;
  return old != nullptr && (expiry_ms == 0 || expiry_ms > node.now_ms())
             ? "the retained message is cleared"
             : "the topic had no retained message";
}

Answer answer_to_one(const Outcome& outcome, const char* success) {
  if (std::string failure = failure_of(outcome); !failure.empty())
    return Refused{std::move(failure)};
  if (success != nullptr) return Done{success};
  const bool nobody = outcome.reason == codec::ReasonCode::no_matching_subscribers;
  return Done{nobody ? "published; nobody has subscribed to the topic" : "published"};
}

}  // namespace

bool publish_messages(broker::Broker& broker, const Question& command, const Node& node,
                      const std::function<void(Answer)>& done) {
  std::vector<broker::OperatorPublishes::Message> messages;
  for (const Message& one : messages_of(command)) {
    messages.push_back({one.topic, one.payload, one.properties(), one.message_expiry_s,
                        static_cast<codec::QoS>(one.qos), one.retain, one.payload_is_utf8});
  }
  if (messages.empty()) return false;
  const auto* one = command.get_if<Publish>();
  const std::string& tenant = one != nullptr ? one->tenant : command.get<PublishBatch>().tenant;
  const Status known = tenant.empty() || auth::is_tenant_name(tenant)
                           ? check_tenant_may_exist(tenant, node)
                           : Error{"invalid tenant name"};
  if (!known) {
    done(Refused{known.error().message});
    return true;
  }
  broker.new_burst();
  broker.operator_publishes().publish(
      tenant, one != nullptr ? one->token_name : command.get<PublishBatch>().token_name,
      std::move(messages),
      [done, is_batch = one == nullptr,
       success = one ? success_of(*one, node) : nullptr](const std::vector<Outcome>& outcomes) {
        done(is_batch ? answer_to_batch(outcomes) : answer_to_one(outcomes.front(), success));
      });
  return true;
}

}  // namespace skald::admin
