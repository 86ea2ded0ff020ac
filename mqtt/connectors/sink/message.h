// One message of a sink's queue, and the rows that its target gets for it.
#pragma once

#include <cstdint>
#include <forward_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/connectors/sink/properties.h"
#include "mqtt/state/queue/envelope.h"

namespace skald::sink {

/// The unit that a target stores. It does not own its bytes.
struct Row : queue::Envelope {
  std::string_view topic{};
  std::string_view payload{};
  Properties properties{};
  std::uint64_t expiry_ms = 0;  ///< by the Sink's clock; 0: never. Only a Republisher heeds it
};

/// A row that the Shaper has made. Its views point into its message, or into the row itself.
class MadeRow : public Row {
 public:
  MadeRow() = default;
  MadeRow(MadeRow&&) = default;
  MadeRow& operator=(MadeRow&&) = default;

  /// Returns a view that lasts as long as the row.
  std::string_view keep(std::string bytes) { return kept_.emplace_front(std::move(bytes)); }
  /// In bytes. It counts the views, which a target copies even if the row does not own them.
  std::size_t size() const;

 private:
  std::forward_list<std::string> kept_;
};

/// A parsed message, which owns the bytes that its string views point to. If the message has no
/// envelope, `id` is empty.
class Message : public Row {
 public:
  /// `body` is the body of an MQTT 5 PUBLISH that this node has sent to the sink. It must have QoS
  /// 1, and no topic alias or subscription id. It is parsed without the codec, because the user
  /// properties added for sinks (envelope.h) may exceed the codec's limits.
  explicit Message(std::string_view body, std::uint64_t now_ms = 0);
  /// A message that is in no queue. The views of `row` must outlive it.
  explicit Message(const Row& row) : Row(row) {}
  Message(const Message&) = delete;
  Message& operator=(const Message&) = delete;

  /// In bytes, with its rows.
  std::size_t size() const;
  std::size_t row_count() const { return rows ? rows->size() : 1; }

  std::uint16_t packet_id = 0;
  /// The rows that the target has not taken yet. Absent: the message is its own single row.
  std::optional<std::vector<MadeRow>> rows;

 private:
  const std::string bytes_;
};

/// Messages that go to the target together, in their order.
using Batch = std::vector<const Message*>;
using Rows = std::vector<const Row*>;

/// The most rows of one message, and of one batch.
inline constexpr std::size_t kMaxRows = 16'000;

Rows rows_of(const Batch& batch);

}  // namespace skald::sink
