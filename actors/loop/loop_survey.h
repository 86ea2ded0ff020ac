// One loop's part of the answers to operators: its clients, what they wait for, who of them gets a
// message.
//
// Called on the loop. It looks at kAtOnce connections in one go, and says where to go on; so a
// question about a hundred thousand clients delays none of them.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "actors/admin/gathering.h"
#include "actors/messages.h"
#include "actors/node_state.h"
#include "mqtt/broker/broker.h"

namespace skald::actors {

/// An admin::SubscribeClient or UnsubscribeClient, without its `done`. Absent: another question.
std::optional<std::pair<admin::ClientName, broker::Subscriptions::OperatorChange>>
subscription_change(const admin::Question& question);

class LoopSurvey {
 public:
  static constexpr std::size_t kAtOnce = 200;

  LoopSurvey(broker::Broker& broker, const NodeState& node, std::uint16_t loop)
      : broker_(broker), node_(node), loop_(loop) {}

  /// `done` is called once; later only if subscriptions change.
  void look(const PartWanted& wanted, const std::function<void(admin::Part)>& done);
  /// A command of admin::Handler::first_loop. `done` is called at once or later.
  void obey(const admin::Question& command, std::function<void(admin::Answer)> done);

 private:
  /// Calls visit(broker::Connection&) for some connections; returns where to go on.
  template <class Visit>
  std::string each(const std::string& resume, Visit visit);
  admin::ClientSeen describe(const broker::Connection& connection) const;

  /// Specialised for each question of admin::Handler::loops.
  template <class Question>
  admin::Part part(const Question& question, const std::string& resume);

  broker::Broker& broker_;
  const NodeState& node_;
  const std::uint16_t loop_;
};

/// For answers: the beginning of a payload, and the rest of a message.
template <class Row>
void describe(const mqtt::Publication& publication, Row& row) {
  row.topic = publication.topic();
  row.bytes = publication.payload().size();
  row.payload = publication.payload().substr(0, admin::kPayloadShown);
  row.received_ms = publication.info().stamp_ms;
  row.expires_ms = publication.info().expiry_ms;
}

}  // namespace skald::actors
