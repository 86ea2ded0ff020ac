// Answers operators' questions about one loop: which clients it has, what they are waiting for, and
// which of them would receive a topic.
//
// Runs on the loop. Each call scans at most kAtOnce connections and returns where to resume, so
// even a question about a hundred thousand clients does not stall the loop.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "actors/messages/admin.h"
#include "actors/state/node_state.h"
#include "mqtt/admin/operations/clients.h"
#include "mqtt/admin/operations/gathering.h"
#include "mqtt/admin/operations/permissions.h"
#include "mqtt/admin/operations/streams.h"
#include "mqtt/broker/broker.h"
#include "mqtt/broker/subscriptions/subscriptions.h"

namespace skald::actors {

class LoopQueries {
 public:
  static constexpr std::size_t kAtOnce = 200;

  LoopQueries(broker::Broker& broker, const NodeState& node, std::uint16_t loop)
      : broker_(broker), node_(node), loop_(loop) {}

  /// Computes this loop's part of an answer, and passes it to `done`. That happens before query()
  /// returns, unless the question changes subscriptions.
  void query(const PartWanted& wanted, const std::function<void(admin::Part)>& done);
  /// Carries out an operator's `may`, `history`, or a command on a queue, stream or receipt. The
  /// first loop handles these (admin::Handler::first_loop). `done` may be called before execute()
  /// returns.
  void execute(const admin::Question& command, std::function<void(admin::Answer)> done);

 private:
  /// Calls visit(broker::Connection&) for the next batch of connections; returns where to resume.
  template <class Visit>
  std::string each(const std::string& resume, Visit visit);
  admin::Answer explain(const admin::ExplainPermission& question);
  void read_history(const admin::ShowHistory& question, std::function<void(admin::Answer)> done);
  bool call_fleet(const admin::Question& command, const std::function<void(admin::Answer)>& done);
  void read_chart(const admin::ShowChart& question, std::function<void(admin::Answer)> done);
  bool call_receipts(const admin::Question& command,
                     const std::function<void(admin::Answer)>& done);
  admin::ClientInfo describe(const broker::Connection& connection) const;

  /// Specialised for each question that the loops answer (admin::Handler::loops).
  template <class Question>
  admin::Part part(const Question& question, const std::string& resume);

  broker::Broker& broker_;
  const NodeState& node_;
  const std::uint16_t loop_;
};

}  // namespace skald::actors
