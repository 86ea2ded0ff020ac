// The operations (operation.h) that name the busiest clients and topics, and list recent topics.
//
// Their numbers come from samples (mqtt/broker/monitoring/traffic.h). A name may be spread over all
// loops and nodes. So each part has kSpareRows more rows than were asked for, and only the node
// that the operator has asked cuts them off.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

inline constexpr std::uint64_t kSpareRows = 200;

/// The publishes of a client, or to a topic or branch of topics.
struct TrafficInfo {
  std::string tenant;                   ///< its tenant
  std::string name;                     ///< the client id, topic or branch of topics
  std::uint64_t messages_per_hour = 0;  ///< its rate of publishes
  std::uint64_t bytes_per_hour = 0;     ///< its rate of payload bytes
  std::uint64_t last_ms = 0;            ///< its newest sample, in ms since 1970
  SKALD_RECORD(tenant, name, messages_per_hour, bytes_per_hour, last_ms)
};

struct ConnectsInfo {
  std::string tenant;          ///< the client's tenant
  std::string name;            ///< the client id
  std::uint64_t connects = 0;  ///< how often it has connected in that time
  std::uint64_t last_ms = 0;   ///< its last connect, in ms since 1970
  SKALD_RECORD(tenant, name, connects, last_ms)
};

/// The parameters that both operations have.
struct TrafficQuestion {
  std::string tenant{};
  std::string last{};
  std::string by{};
  std::uint64_t limit = 0;

  Parameters parameters(std::string_view usual_span);
  Status check() const;
  /// Requires: check() has passed.
  std::uint64_t span_ms() const;
  bool is_by_bytes() const { return by == "bytes"; }
  bool is_by_name() const { return by == "name"; }
  std::uint64_t rows_of_part() const { return rows_of(limit) + kSpareRows; }
};

struct Busiest {
  Scope scope;                           ///< the nodes that have answered
  std::uint64_t messages_per_hour = 0;   ///< the rate of publishes of all clients
  std::uint64_t bytes_per_hour = 0;      ///< their rate of payload bytes
  std::vector<TrafficInfo> clients;      ///< the clients that publish most
  std::vector<TrafficInfo> topics;       ///< the topics that get most
  std::vector<ConnectsInfo> reconnects;  ///< the clients that have connected more than once
  SKALD_RECORD(scope, messages_per_hour, bytes_per_hour, clients, topics, reconnects)
};

struct ShowBusiest : TrafficQuestion {
  using Answer = Busiest;
  static constexpr OperationInfo kInfo{
      .name = "busiest",
      .help = "the clients and topics with the most messages, and those that reconnect most",
      .details = "Under a heavy load, the numbers are estimated from a sample.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops, Handler::all}};

  ShowBusiest() { limit = 10; }
  Parameters parameters();
  void merge(Busiest& whole, Busiest& part) const;
  void finish(Busiest& whole) const;
  static std::string view(const Busiest& answer, const ClusterStatus& status);
};

struct RecentTopics {
  Scope scope;  ///< the nodes that have answered
  /// A name that is longer than the prefix, and ends with a slash, is a branch of topics.
  std::vector<TrafficInfo> topics;
  bool more = false;  ///< there are more rows
  SKALD_RECORD(scope, topics, more)
};

struct ListTopics : TrafficQuestion {
  using Answer = RecentTopics;
  static constexpr OperationInfo kInfo{
      .name = "topics",
      .help = "one level of the tree of recently used topics, with rates",
      .details =
          "A name that ends with a slash sums up the topics below it; pass it as `prefix` to see "
          "them. Under a heavy load, the rates are estimated, and rare topics may be missing.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops, Handler::all}};

  std::string prefix{};

  ListTopics() { limit = kRowsUsual; }
  Parameters parameters();
  void merge(RecentTopics& whole, RecentTopics& part) const;
  void finish(RecentTopics& whole) const;
  static std::string view(const RecentTopics& answer, const ClusterStatus& status);
};

struct LatestMessage {
  std::string topic;              ///< its topic
  std::string client;             ///< the client id of its publisher
  std::string payload;            ///< the first KiB of its payload; empty for the role read
  std::string encoding;           ///< of `payload`: one of "text" or "base64"
  std::uint64_t bytes = 0;        ///< the size of the whole payload
  std::uint64_t received_ms = 0;  ///< when it came, in ms since 1970
  SKALD_RECORD(topic, client, payload, encoding, bytes, received_ms)
};

struct Latest {
  Scope scope;                          ///< the nodes that have answered
  std::vector<LatestMessage> messages;  ///< one for each topic
  bool more = false;                    ///< there are more rows
  SKALD_RECORD(scope, messages, more)
};

struct ListLatest {
  using Answer = Latest;
  static constexpr OperationInfo kInfo{
      .name = "latest",
      .help = "the last message of each topic that was used within an hour",
      .details =
          "Under a heavy load, it is the last one that was sampled, and topics may be missing.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::loops, Handler::all}};

  std::string tenant{};
  std::string filter{};
  std::string contains{};
  std::string client{};
  std::string by{};
  std::uint64_t limit = kRowsUsual;

  Parameters parameters();
  Status check() const;
  void merge(Latest& whole, Latest& part) const;
  static std::string view(const Latest& answer, const ClusterStatus& status);
};

}  // namespace skald::admin
