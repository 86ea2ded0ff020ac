#include "mqtt/broker/publishing/operator_publishes.h"

#include <algorithm>
#include <utility>

#include "config/problems/kinds.h"
#include "mqtt/broker/publishing/publisher_properties.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/topic/delayed.h"

namespace skald::broker {

using codec::ReasonCode;

void OperatorPublishes::publish(const std::string& tenant, std::string token_name,
                                std::vector<Message> messages, Done done) {
  constexpr mqtt::TimeMs kVisitMs = 1000;
  if (is_stopped_) return done(std::vector<Outcome>(messages.size()));
  if (client_id_.empty()) {
    client_id_ = std::string(auth::kOwnClientIds) + "$operator-" +
                 std::to_string(loop_.node.epoch.node.value) + "-" + std::to_string(loop_.now_ms);
  }
  const auth::IdentityRef identity = auth::own_identity(auth::ClientKind::operator_, tenant);
  const std::string_view name = loop_.stats.intern(identity->tenant);
  Visit& visit = visits_[name];
  if (visit.birth == 0) visit.birth = loop_.now_ms * 1000 << inbox::kIncarnationBits;
  visit.until_ms = loop_.now_ms + kVisitMs;
  const std::uint64_t id = ++last_request_;
  StandIns::Job job{[this, id](session::Session* stand_in) { return step(id, stand_in); },
                    loop_.now_ms + kTimeoutMs};
  for (const Message& one : messages) job.add(one.topic);
  requests_.emplace(id, Request{{identity, nullptr},
                                mqtt::persistent_publisher(name, client_id_, visit.birth),
                                std::move(token_name),
                                std::move(messages),
                                std::move(done),
                                job.until_ms});
  stand_ins_.add(name, Origin::client, std::move(job));
}

/// See StandIns::Job::step.
bool OperatorPublishes::step(std::uint64_t id, session::Session* stand_in) {
  const auto found = requests_.find(id);
  if (found == requests_.end() || stand_in == nullptr) return false;
  Request& request = found->second;
  const std::size_t index = request.sent++;
  const bool has_more = request.sent < request.messages.size();
  // The request may end before this function does.
  const Message message = std::move(request.messages[index]);
  const auth::IdentityRef identity = request.access.identity;
  mqtt::PublicationView publication;
  publication.info = {
      .publisher = request.publisher,
      .sequence = ++last_sequence_,
      .stamp_ms = loop_.now_ms,
      .expiry_ms = message.expiry_s == 0 ? 0 : loop_.now_ms + 1000 * message.expiry_s,
      .qos = message.qos,
      .retain = message.retain};
  publication.tenant = loop_.stats.intern(identity->tenant);
  publication.topic = message.topic;
  publication.properties = message.properties;
  publication.payload = message.payload;
  request.outcomes[index].state = Outcome::State::unanswered;
  const PublishOutcome judged = judge(request, message, publication, *stand_in);
  const bool is_awaited = message.qos != codec::QoS::at_most_once;
  const auto settled = [this, id, index, is_awaited,
                        tenant = publication.tenant](const PublishOutcome& outcome) {
    if (outcome.refusal && outcome.refusal->kind == Refusal::Kind::timeout) {
      loop_.workspace.symptoms.add(problem::Kind::publishes_time_out, tenant, outcome.refusal->why,
                                   "it has refused the publish of an operator");
    } else if (outcome.reason == ReasonCode::quota_exceeded &&
               outcome.refusal->kind != Refusal::Kind::failure) {
      ++loop_.stats.of(tenant).refused_by_limits;
      loop_.workspace.symptoms.add(problem::Kind::limit_reached, tenant, outcome.refusal->why,
                                   "it has refused the publish of an operator");
    }
    if (is_awaited) settle(id, index, outcome);
  };
  if (codec::is_error(judged.reason)) {
    loop_.tell_tracer(trace::What::refused, publication.tenant, publication, client_id_,
                      judged.refusal ? judged.refusal->why : codec::name(judged.reason));
    settled(judged);
  } else {
    if (traffic_.published(publication.tenant, client_id_, publication))
      traffic_.keep_value(identity, client_id_, publication);
    std::string properties;
    if (stand_in->limits().publisher_properties &&
        !add_publisher_properties(publication, {client_id_, identity->user, request.token_name},
                                  loop_.node.shared.wall_time(), properties)) {
      settled(PublishOutcome::refused(refusal(kTooManyProperties, Refusal::Kind::final)));
    } else {
      stand_ins_.submit({publication, Origin::client, {client_id_, identity->user}}, settled);
    }
  }
  if (!is_awaited) settle(id, index, {});
  return has_more;
}

/// Counts the message, and checks it as its session and ClientPublishes would.
PublishOutcome OperatorPublishes::judge(Request& request, const Message& message,
                                        mqtt::PublicationView& publication,
                                        session::Session& stand_in) {
  TenantStats& stats = loop_.stats.of(publication.tenant);
  ++stats.traffic.publishes_received;
  stats.traffic.payload_bytes_received += message.payload.size();
  stats.traffic.bytes_received += publication.size_bytes();
  loop_.tell_tracer(trace::What::received, publication.tenant, publication, client_id_,
                    message.retain ? "to be retained" : "");
  const session::Limits& limits = limits_.of(publication.tenant);
  stand_in.renew_limits(limits);
  codec::PublishView packet;
  packet.topic = message.topic;
  packet.payload = message.payload;
  packet.qos = message.qos;
  packet.retain = message.retain;
  packet.payload_is_utf8 = message.payload_is_utf8;
  const ReasonCode fault = message.payload.size() > limits.max_packet_size
                               ? ReasonCode::packet_too_large
                               : stand_in.judge(packet);
  if (codec::is_error(fault)) {
    ++stats.traffic.publishes_refused;
    return {fault};
  }
  if (message.topic.starts_with(topic::kDelayed)) {
    publication.info.retains_later = std::exchange(publication.info.retain, false);
    const std::uint64_t unix_ms = loop_.node.shared.wall_time().of(loop_.now_ms);
    if (const char* why = topic::fault_of_delay(message.topic, unix_ms))
      return {ReasonCode::topic_name_invalid, refusal(why, Refusal::Kind::final)};
  }
  if (loop_.rights.decide(request.access, auth::Action::publish, client_id_,
                          topic::destination_of(message.topic)) != auth::Decision::allowed) {
    ++stats.refused_by_rights;
    return {ReasonCode::not_authorized};
  }
  RefusalRef over = limits.metered ? limits_.spend_rates(publication) : nullptr;
  return over ? PublishOutcome::refused(std::move(over)) : PublishOutcome{};
}

void OperatorPublishes::settle(std::uint64_t id, std::size_t index, const PublishOutcome& outcome) {
  const auto found = requests_.find(id);
  if (found == requests_.end()) return;  // it has timed out
  Request& request = found->second;
  request.outcomes[index] = {
      Outcome::State::answered,
      outcome.reason == kDropped ? ReasonCode::quota_exceeded : outcome.reason, outcome.refusal};
  if (++request.answered == request.messages.size()) finish(id);
}

void OperatorPublishes::finish(std::uint64_t id) {
  const auto over = requests_.extract(id);
  over.mapped().done(over.mapped().outcomes);
}

void OperatorPublishes::tick() {
  while (!requests_.empty() && (is_stopped_ || requests_.begin()->second.until_ms <= loop_.now_ms))
    finish(requests_.begin()->first);
  for (const auto& [id, request] : requests_) {
    Visit& visit = visits_.at(request.access.identity->tenant);
    visit.until_ms = std::max(visit.until_ms, loop_.now_ms + 1);
  }
  std::erase_if(visits_, [this](const auto& one) { return one.second.until_ms <= loop_.now_ms; });
}

void OperatorPublishes::stop() {
  is_stopped_ = true;
  tick();
}

}  // namespace skald::broker
