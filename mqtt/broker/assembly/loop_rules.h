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
  /// Loads the newest users, roles and bans that operators have stored. From the end of the round
  /// on, review_some() reviews the clients that the changes concern.
  void take_records();
  /// See Broker::on_issuer_keys().
  void take_issuer_keys(auth::KeyDigests keys);
  /// Judges the next clients, if anything has changed. Call it at the end of each round.
  void review_some() {
    if (is_reviewing()) review_clients();
  }
  /// Closes the client if it has lost its access, and otherwise updates its rights.
  void review(Connection& connection);
  /// While this is true, the next round should follow at once.
  bool is_reviewing() const {
    return has_news_ || review_due_ || unreviewed_ > 0 || parts_.connections.has_doubted();
  }
  /// See Broker::explain().
  auth::Explanation explain(const auth::IdentityRef& identity, auth::Action action,
                            const std::string& client_id, std::string topic);

 private:
  void take_options(const config::Options& options);
  void forget_ended_tenants(const records::Table& table);
  void set_users(const auth::DirectoryRef& users, bool keeps_rights = false);
  void review_clients();

  BrokerParts& parts_;
  LoopState& loop_ = parts_.loop;
  std::uint64_t records_version_ = 0;
  bool has_news_ = false;       // a change since the last step concerns everybody
  bool review_due_ = false;     // since the beginning of the last pass
  std::size_t unreviewed_ = 0;  // the connections below this position remain in that pass
};

}  // namespace skald::broker
