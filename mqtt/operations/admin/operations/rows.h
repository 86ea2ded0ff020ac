// The common parts of answers that list rows.
//
// **Scope.** An operator can ask any node. Some answers are collected from several nodes; these
// have a Scope, which lists the nodes that did not reply. All other answers show only what the
// asked node knows.
//
// **Pages.** An answer has at most `limit` rows (kRowsMax if `limit` is 0),
// sorted by key, and fewer if they are very long.
// If `more` is set, ask again with `after` set to the last key.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/operations/admin/operations/record.h"

namespace skald::admin {

inline constexpr std::uint64_t kRowsUsual = 100;
inline constexpr std::uint64_t kRowsMax = 1000;
inline constexpr std::uint64_t kNoLimit = UINT64_MAX;
/// A page ends with the row at which its long texts reach this size.
inline constexpr std::size_t kPageBytes = 256 << 10;
/// Answers truncate payloads to this many bytes.
inline constexpr std::size_t kPayloadShown = 256;

/// The names of the fields, in any answer, that need the right to payloads. A `remote_text` holds
/// the words of a client, broker or target that has received messages, and may quote them.
inline constexpr std::string_view kPayloadFields[] = {"payload", "remote_text",
                                                      "dead_letter_reason"};

/// The maximum number of rows in one answer.
constexpr std::uint64_t rows_of(std::uint64_t limit) {
  return limit == 0 || limit > kRowsMax ? kRowsMax : limit;
}

/// Identifies a client or its session. It includes the tenant, because client ids are unique only
/// within a tenant.
struct ClientName {
  std::string tenant;  ///< the client's tenant, such as "default"
  std::string id;      ///< the client id, such as "meter-7"
  SKALD_RECORD(tenant, id)

  auto operator<=>(const ClientName&) const = default;
};

/// Tells which node was asked, and which nodes are missing from the answer.
struct Scope {
  NodeId asked;                ///< the node that was asked
  std::vector<NodeId> silent;  ///< nodes whose part of the answer is missing or incomplete
  SKALD_RECORD(asked, silent)
};

struct QueuedMessage {
  std::uint64_t seq = 0;          ///< its number in the queue, for `drop`, `reject` and `retry`
  std::string topic;              ///< its topic
  std::uint64_t qos = 0;          ///< its QoS
  std::uint64_t bytes = 0;        ///< payload size
  std::string payload;            ///< the first 256 bytes of its payload; empty for the role read
  std::uint64_t received_ms = 0;  ///< when it came, in ms since 1970
  std::uint64_t expires_ms = 0;   ///< its expiry, in ms since 1970; 0: never
  std::string dead_letter_reason{};  ///< why it was given up; empty for the role read
  std::uint64_t tries = 0;           ///< its failed deliveries from a queue
  std::uint64_t due_ms = 0;          ///< the end of its delay or pause, in ms since 1970; 0: none
  std::string held_by{};             ///< the client id of the consumer that has it
  std::string client_id{};           ///< its publisher, only if it is delayed or waits for a sink
  std::string user{};                ///< the user name of that publisher
  SKALD_RECORD(seq, topic, qos, bytes, payload, received_ms, expires_ms, dead_letter_reason, tries,
               due_ms, held_by, client_id, user)
};

inline std::vector<std::size_t> sorted_indexes(
    std::size_t count, const std::function<bool(std::size_t, std::size_t)>& is_less) {
  std::vector<std::size_t> order(count);
  std::iota(order.begin(), order.end(), 0);
  std::stable_sort(order.begin(), order.end(), is_less);
  return order;
}

/// Sorts the rows by key; equal ones keep their order. It sorts indexes, so that the algorithm is
/// compiled once for all types of rows.
template <class Row, class Key>
void sort_rows(std::vector<Row>& rows, Key key) {
  const auto order = sorted_indexes(rows.size(), [&](std::size_t a, std::size_t b) {
    return std::invoke(key, rows[a]) < std::invoke(key, rows[b]);
  });
  std::vector<Row> sorted;
  for (const std::size_t index : order) sorted.push_back(std::move(rows[index]));
  rows.swap(sorted);
}

/// The bytes of all texts in `value` that are longer than `ignored`.
inline std::size_t bytes_in(const FieldRef& value, std::size_t ignored = 0) {
  if (value.kind == FieldRef::Kind::text)
    return value.text().size() > ignored ? value.text().size() : 0;
  std::size_t bytes = 0;
  for (const FieldRef& item : value.items()) bytes += bytes_in(item, ignored);
  return bytes;
}

/// Drops the rows beyond the end of the page, and returns true if there were any. A page that is
/// full stays so, and therefore no row of a later part can follow a dropped one.
template <class Row>
bool end_page(std::vector<Row>& rows, std::uint64_t limit) {
  if (limit == kNoLimit) return false;
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < rows.size() && count < limit && bytes < kPageBytes;)
    bytes += bytes_in(rows[count++], kPayloadShown);
  const bool has_more = rows.size() > count;
  while (rows.size() > count) rows.pop_back();
  return has_more;
}

/// Moves the rows of `from` into `to`, sorted by key. Drops rows beyond the limit, and returns true
/// if it dropped any.
template <class Row, class Key>
bool join(std::vector<Row>& to, std::vector<Row>& from, Key key, std::uint64_t limit = kNoLimit) {
  for (Row& row : from) to.push_back(std::move(row));
  sort_rows(to, key);
  return end_page(to, limit);
}

}  // namespace skald::admin
