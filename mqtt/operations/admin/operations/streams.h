// The operations (operation.h) on streams, and the reading of their past.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/options.h"
#include "mqtt/operations/admin/operations/chart.h"
#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/message.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/set_up.h"
#include "mqtt/state/stream/types.h"

namespace skald::admin {

struct PartitionInfo {
  std::uint64_t index = 0;         ///< the partition's number, from 0
  NodeId node;                     ///< the node that leads its range
  std::uint64_t first_offset = 0;  ///< the offset of its oldest message
  std::uint64_t next_offset = 0;   ///< the offset that the next message gets
  std::uint64_t bytes = 0;         ///< the size of its messages
  std::uint64_t oldest_age_s = 0;  ///< the age of its oldest message
  std::uint64_t refused = 0;       ///< messages refused for lack of room; publishers were told
  std::uint64_t dropped = 0;       ///< messages of QoS 0 dropped for lack of room
  std::uint64_t skipped = 0;       ///< offsets that a restore has left out
  std::uint64_t appended = 0;      ///< messages appended so far
  SKALD_RECORD(index, node, first_offset, next_offset, bytes, oldest_age_s, refused, dropped,
               skipped, appended)
};

struct StreamInfo {
  std::string tenant;                  ///< its tenant
  std::string name;                    ///< the stream's name
  std::string filter;                  ///< the topics that it keeps
  std::uint64_t max_bytes = 0;         ///< the size beyond which the oldest messages are erased
  std::uint64_t max_age_s = 0;         ///< the age at which messages are erased; 0: no limit
  std::uint64_t replay_rate = 0;       ///< the most messages a second for one reader; 0: no limit
  std::uint64_t partitions = 0;        ///< the number of its partitions
  std::uint64_t key_levels = 0;        ///< the topic levels that choose the partition; 0: automatic
  std::vector<PartitionInfo> parts{};  ///< the partitions whose leaders have answered
  std::uint64_t messages = 0;          ///< the number of messages in `parts`
  std::uint64_t bytes = 0;             ///< their size
  std::uint64_t oldest_age_s = 0;      ///< the age of the oldest of them
  std::uint64_t appended = 0;          ///< messages appended so far
  std::uint64_t refused = 0;           ///< messages refused for lack of room
  std::uint64_t dropped = 0;           ///< messages of QoS 0 dropped for lack of room
  SKALD_RECORD(tenant, name, filter, max_bytes, max_age_s, replay_rate, partitions, key_levels,
               parts, messages, bytes, oldest_age_s, appended, refused, dropped)
};

/// Makes one row of those that name the same stream, and fills in the sums. Keeps `limit` streams,
/// and returns true if there were more.
bool unite(std::vector<StreamInfo>& rows, std::uint64_t limit);

struct Streams {
  Scope scope;                      ///< the nodes that have answered
  std::vector<StreamInfo> streams;  ///< the streams, by tenant and name
  bool more = false;                ///< there are more rows
  SKALD_RECORD(scope, streams, more)
};

struct ListStreams {
  using Answer = Streams;
  static constexpr OperationInfo kInfo{.name = "streams",
                                       .help = "streams, and how much they keep",
                                       .role = config::Role::read,
                                       .confinement = Confinement::by_tenant,
                                       .handler = {Handler::parts, Handler::inbox, Handler::all}};

  std::string tenant;
  std::string prefix;
  std::string after_tenant;
  std::string after;
  std::uint64_t limit = kRowsUsual;

  Parameters parameters();
  Status check();
  void merge(Streams& whole, Streams& part) const;
  static std::string view(const Streams& answer, const ClusterStatus& status);
};

/// The parameters of the commands that erase a stream's messages.
struct OneStream {
  static constexpr const char* kDetails = "Returns when it is in effect on all nodes.";
  static constexpr OperationInfo info(const char* command, const char* help) {
    return {.name = command,
            .help = help,
            .details = kDetails,
            .role = config::Role::operate,
            .confinement = Confinement::by_tenant,
            .handler = {Handler::first_loop}};
  }

  std::string tenant;
  std::string name;

  Parameters parameters() {
    return {tenant_parameter(tenant),
            {"name", as_name(&name), "name", "name of the stream, such as readings", kRequired}};
  }
};

struct AddStream : EditDefinition {
  static constexpr OperationInfo kInfo =
      own_info("stream-add", "keep what is published to a filter from now on", OneStream::kDetails);
  AddStream() : EditDefinition(config::DefinitionKind::stream, add) {}
};

struct SetStream : EditDefinition {
  static constexpr OperationInfo kInfo =
      own_info("stream-set", "change the filter or limits of a stream; omitted ones stay",
               OneStream::kDetails);
  SetStream() : EditDefinition(config::DefinitionKind::stream, set) {}
};

struct PurgeStream : OneStream {
  static constexpr OperationInfo kInfo = info("stream-purge", "erase all messages of a stream");
};
struct DeleteStream : OneStream {
  static constexpr OperationInfo kInfo = info("stream-delete", "delete a stream with its messages");
};

struct PastMessage {
  /// Longer payloads are cut.
  static constexpr std::size_t kPayloadMax = 1 << 20;

  std::string time;                ///< when it came, such as "2026-01-31T12:00:00.000Z"
  std::uint64_t received_ms = 0;   ///< the same time, in ms since 1970
  std::string topic;               ///< its topic
  std::string payload;             ///< its payload, cut at 1 MiB
  std::string encoding;            ///< of `payload`: one of "text" or "base64"
  std::uint64_t bytes = 0;         ///< the size of the whole payload
  std::uint64_t qos = 0;           ///< the QoS with which it was published
  bool retain = false;             ///< it was published with the retain flag
  std::uint64_t partition = 0;     ///< the stream's partition that has it
  std::uint64_t offset = 0;        ///< its position in that partition
  std::string content_type{};      ///< its Content Type; empty: none
  bool payload_is_utf8 = false;    ///< its Payload Format Indicator says text
  std::string response_topic{};    ///< its Response Topic; empty: none
  std::string correlation_data{};  ///< its Correlation Data, always in Base64
  std::vector<UserProperty> user_properties{};  ///< its User Properties, in order
  std::string id{};  ///< the id that sinks get, too; empty if it was stored below level 5
  SKALD_RECORD(time, received_ms, topic, payload, encoding, bytes, qos, retain, partition, offset,
               content_type, payload_is_utf8, response_topic, correlation_data, user_properties, id)
};

/// Requires: `message` comes from a stream.
PastMessage past_message(const mqtt::Publication& message, std::uint32_t partition,
                         stream::Offset offset);

inline constexpr std::string_view kHistoryFormats[] = {"table", "jsonl", "csv"};
/// Their media types in the HTTP API.
inline constexpr const char* kHistoryTypes[] = {"application/json", "application/jsonl",
                                                "text/csv; charset=utf-8"};

struct History {
  std::string stream;                 ///< the stream that was read
  std::vector<PastMessage> messages;  ///< one page of its messages
  bool more = false;                  ///< there are more rows
  std::string next;                   ///< pass it as `after` to get the next page
  std::string format;                 ///< the format that was asked for. One of kHistoryFormats
  SKALD_RECORD(stream, messages, more, next, format)
};

/// The page as JSON lines or CSV, by its `format`.
std::string lines_of(const History& page, bool with_titles);

/// Fails unless it is a valid filter without a prefix of groups or streams.
Status check_topics_filter(const std::string& filter);

struct ShowHistory {
  using Answer = History;
  static constexpr OperationInfo kInfo{
      .name = "history",
      .help = "the past messages of a topic or filter, from a stream",
      .details =
          "While `more` is true, ask again with `after` set to `next`; a page may be short or "
          "empty. With the format jsonl or csv, the body has only the messages, and the header "
          "Skald-Next has `next` if there are more.",
      .role = config::Role::watch,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::first_loop}};

  std::string tenant;
  std::string filter;
  std::string since;
  std::string until;
  bool newest_first = false;
  std::string stream;
  std::string after;
  std::uint64_t limit = kRowsUsual;
  std::string format;

  Parameters parameters();
  Status check() const;
  static std::string view(const History& answer, const ClusterStatus& status);
};

inline constexpr Task<ShowHistory, ShowChart, ListStreams, AddStream, SetStream, PurgeStream,
                      DeleteStream>
    kStreamsTask{"Streams"};

}  // namespace skald::admin
