// Puts new users, operators' records and options into force in all parts of a loop, and checks the
// connected clients against them.
//
// Owned by the broker.
#pragma once

#include <cstdint>
#include <string>

#include "mqtt/broker/assembly/broker_parts.h"

namespace skald::broker {

class LoopRules {
 public:
  /// Begins with the users and options of the loop's Node.
  explicit LoopRules(BrokerParts& parts);

  /// See Broker::on_rules().
  void reload(const auth::DirectoryRef& users, const config::Options& options);
  /// Loads the newest users, roles and bans that operators have stored. Clients that have lost
  /// their access are closed by review_if_due(), at the end of the round.
  void take_records();
  void review_if_due() {
    if (review_due_) review_clients();
  }
  /// See Broker::explain().
  auth::Explanation explain(const auth::IdentityRef& identity, auth::Action action,
                            const std::string& client_id, std::string topic);

 private:
  void take_options(const config::Options& options);
  void forget_ended_tenants(const records::Table& table);
  void set_users(const auth::DirectoryRef& users);
  void review_clients();

  BrokerParts& parts_;
  LoopState& loop_ = parts_.loop;
  std::uint64_t records_version_ = 0;
  bool review_due_ = false;
};

}  // namespace skald::broker
