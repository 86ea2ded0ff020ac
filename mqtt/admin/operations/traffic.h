// The operations (operation.h) that name the busiest clients and topics, and list recent topics.
//
// Their numbers come from samples (mqtt/broker/monitoring/traffic.h). A name may be spread over all
// loops and nodes. So each part has kSpareRows more rows than were asked for, and only the node
// that the operator has asked cuts them off.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/admin/operations/operation.h"
#include "mqtt/admin/operations/views.h"

namespace skald::admin {

inline constexpr std::uint64_t kSpareRows = 200;

/// The publishes of a client, or to a topic or branch of topics.
struct TrafficInfo {
  std::string tenant;
  std::string name;
  std::uint64_t messages_per_hour = 0;
  std::uint64_t bytes_per_hour = 0;  ///< of payloads
  std::uint64_t last_ms = 0;         ///< the newest sample, since 1970
  SKALD_RECORD(tenant, name, messages_per_hour, bytes_per_hour, last_ms)
};

struct ConnectsInfo {
  std::string tenant;
  std::string name;
  std::uint64_t connects = 0;
  std::uint64_t last_ms = 0;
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
  Scope scope;
  std::uint64_t messages_per_hour = 0;  ///< of all clients
  std::uint64_t bytes_per_hour = 0;
  std::vector<TrafficInfo> clients;
  std::vector<TrafficInfo> topics;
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
  Scope scope;
  /// A name that is longer than the prefix, and ends with a slash, is a branch.
  std::vector<TrafficInfo> topics;
  bool more = false;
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
  std::string topic;
  std::string client;
  std::string payload;      ///< its first KiB
  std::string encoding;     ///< "text", or "base64" if the payload is not plain text
  std::uint64_t bytes = 0;  ///< of the whole payload
  std::uint64_t received_ms = 0;
  SKALD_RECORD(topic, client, payload, encoding, bytes, received_ms)
};

struct Latest {
  Scope scope;
  std::vector<LatestMessage> messages;
  bool more = false;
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
