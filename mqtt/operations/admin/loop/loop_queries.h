// Answers operators' questions about one loop: which clients it has, what they are waiting for, and
// which of them would receive a topic.
//
// Runs on the loop. Each call scans at most kAtOnce connections and returns where to resume, so
// even a question about a hundred thousand clients does not stall the loop.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "mqtt/broker/broker.h"
#include "mqtt/broker/subscriptions/subscriptions.h"
#include "mqtt/operations/admin/messages.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/permissions.h"
#include "mqtt/operations/admin/operations/streams.h"

namespace skald::admin {

class LoopQueries {
 public:
  static constexpr std::size_t kAtOnce = 200;

  /// `node` must outlive the answers that come later.
  LoopQueries(broker::Broker& broker, const Node& node, std::uint16_t loop)
      : broker_(broker), node_(node), loop_(loop) {}

  /// Computes this loop's part of an answer, and passes it to `done`. That happens before query()
  /// returns, unless the question changes subscriptions.
  void query(const PartWanted& wanted, const std::function<void(Part)>& done);
  /// Carries out an operator's `may`, `history`, or a command on a queue, stream or receipt. The
  /// first loop handles these (Handler::first_loop). `done` may be called before execute()
  /// returns. A dry run on a queue or stream is only checked.
  void execute(const Question& command, std::function<void(Answer)> done);

 private:
  /// Calls visit(broker::Connection&) for the next batch of connections; returns where to resume.
  template <class Visit>
  std::string each(const std::string& resume, Visit visit);
  Answer explain(const ExplainPermission& question);
  void read_history(const ShowHistory& question, std::function<void(Answer)> done);
  bool call_fleet(const Question& command, const std::function<void(Answer)>& done);
  void read_chart(const ShowChart& question, std::function<void(Answer)> done);
  bool call_receipts(const Question& command, const std::function<void(Answer)>& done);
  void describe_declared(const setup::Id& id, std::function<void(Answer)> done);
  void write_declared(const struct WriteDeclared& write, bool only_checks,
                      const std::function<void(Result<std::string>)>& told);
  ClientInfo describe(const broker::Connection& connection) const;

  /// Specialised for each question that the loops answer (Handler::loops).
  template <class Question>
  Part part(const Question& question, const std::string& resume);

  broker::Broker& broker_;
  const Node& node_;
  const std::uint16_t loop_;
};

}  // namespace skald::admin
