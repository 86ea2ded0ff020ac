// Records the traces of one loop. A trace collects the events (event.h) that concern one client or
// topic filter, so that an operator can follow them live.
//
// The loop's broker owns the tracer. Other components report events to it through
// session::Workspace::tracer, which is null while no trace is active.
//
// A trace begins with the first read() of its subject, and ends kKeepMs after the last one. At most
// kAllTracesMax traces run at once. Each keeps only its newest lines, up to kLinesMax lines and
// kBytesMax bytes, and tells its reader how many lines were missed.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/broker/trace/event.h"

namespace skald::trace {

struct Subject {
  std::string tenant;
  std::string client;  // empty: any
  std::string filter;  // empty: any topic

  bool operator==(const Subject&) const = default;
};

/// A stored copy of an Event.
struct Record {
  std::uint64_t number = 0;  // consecutive within a trace
  mqtt::TimeMs at_ms = 0;
  What what = What::received;
  codec::PacketType packet = codec::PacketType::reserved;
  std::uint16_t packet_id = 0;
  codec::QoS qos = codec::QoS::at_most_once;
  std::size_t bytes = 0;  // payload size
  std::string client;
  std::string topic;
  std::string reason;
  std::string remote_text;

  std::size_t size_bytes() const {
    return sizeof(Record) + client.size() + topic.size() + reason.size() + remote_text.size();
  }
};

class Tracer {
 public:
  static constexpr std::size_t kTracesMax = 8;  ///< for each tenant
  static constexpr std::size_t kAllTracesMax = 4 * kTracesMax;
  static constexpr std::size_t kLinesMax = 4000;
  static constexpr std::size_t kBytesMax = 1 << 20;
  static constexpr mqtt::TimeMs kKeepMs = 10'000;
  // Size limits for the answer of one read(); at least one line always fits. The limits are small
  // because the answers from every loop in the cluster are combined.
  static constexpr std::size_t kLinesAtOnce = 50;
  static constexpr std::size_t kBytesAtOnce = 16 << 10;

  /// `now_ms` supplies the time of each event, and must outlive the tracer.
  explicit Tracer(const mqtt::TimeMs& now_ms) : now_ms_(now_ms) {}

  void tell(const Event& event);

  struct Answer {
    std::vector<Record> lines;
    std::uint64_t last = 0;      // pass this as `after` to the next read()
    std::uint64_t left_out = 0;  // lower bound on the lines that the reader has missed
    bool more = false;           // more lines are ready to be read
    bool refused = false;        // no trace was started, because too many are running
  };
  /// Returns the lines with numbers above `after`; 0 starts at the oldest line.
  Answer read(const Subject& subject, std::uint64_t after);

  /// Empties each trace of the tenant that has such a line. Its reader learns of the gap.
  void forget(std::string_view tenant, absl::FunctionRef<bool(const Record&)> is_erased);
  /// Ends the traces that nobody reads any more.
  void tick();
  void forget(std::string_view tenant) {
    std::erase_if(traces_, [tenant](const Trace& one) { return one.subject.tenant == tenant; });
  }
  bool empty() const { return traces_.empty(); }

 private:
  struct Trace {
    Subject subject;
    mqtt::TimeMs read_ms = 0;
    std::uint64_t first = 0;  // number of the first line ever recorded, even if since discarded
    std::uint64_t next = 0;   // number of the next line
    std::size_t bytes = 0;
    std::deque<Record> lines;
  };

  Trace* find(const Subject& subject, std::uint64_t after);

  const mqtt::TimeMs& now_ms_;
  std::vector<Trace> traces_;
};

}  // namespace skald::trace
