// The operations that the Dispatcher carries out itself (Handler::admin and Handler::records). Most
// make some calls, one after the other.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "mqtt/operations/admin/calls.h"
#include "mqtt/operations/admin/host.h"
#include "mqtt/operations/admin/operations/problems.h"
#include "mqtt/operations/admin/operations/users.h"
#include "mqtt/operations/admin/planning.h"
#include "mqtt/operations/admin/status_rounds.h"
#include "mqtt/protocol/client/operator_client.h"

namespace skald::admin {

/// One who waits for an answer.
struct Requester {
  Reply reply;
  std::string tenant{};  ///< to which its token is confined, if any
  Reach reach = Reach::cluster;
  bool plans = false;  ///< the command needs a plan before it is carried out

  Requester with(Reply other) const { return {std::move(other), tenant, reach, plans}; }
};

/// True if `name` is well-formed, or is empty, which means the default tenant.
bool may_be_tenant(const std::string& name);

/// The work of Executor::hasher, which takes tens of milliseconds. Done has the hash.
Answer hash_of_password(Question command, const Node& node);

class OwnOperations {
 public:
  /// All four must outlive this object.
  OwnOperations(const Node& node, Host& host, Calls& calls, StatusRounds& status)
      : node_(node), host_(host), calls_(calls), status_(status) {}

  /// Both require a question of their Handler::Way that has passed prepare().
  void run(Question question, const Requester& by);
  void use_records(Question question, const Requester& by);
  /// A planning that ends with `execute` if the command's consent covers its plan, and else with
  /// the answer. `execute` must call its argument instead of `by.reply`, so that the journal gets
  /// the effects.
  Planning planning(const Question& command, const Requester& by,
                    std::function<void(Reply)> execute);
  void tick();
  /// Closes the own clients, and opens no more.
  void stop();

 private:
  /// Specialised for each operation of Handler::admin.
  template <class Operation>
  void handle(Operation& operation, const Requester& by);
  template <class Command>
  void with_next_clients(Command command, const Reply& reply);
  void mute(const SomeProblems& which, std::uint32_t seconds, const Reply& reply);
  bool admits(const std::string& tenant, const Reply& reply) const;
  void end_session(const ClientName& name, bool is_known, const Reply& reply);
  Status reserve_records(const Question& command, const records::Changes& changes, Requester& by);

  const Node& node_;
  Host& host_;
  Calls& calls_;
  StatusRounds& status_;
  std::vector<std::unique_ptr<client::OperatorClient>> clients_;
  /// The growth of each tenant's records by the commands that are under way.
  std::multimap<std::string, std::weak_ptr<const tenant::Amount>> reserved_;
  bool is_stopped_ = false;
  std::uint64_t sink_test_ = 0;  // the call of the latest test of a sink
};

}  // namespace skald::admin
