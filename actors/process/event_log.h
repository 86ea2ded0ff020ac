// Events about clients and messages, named as in BifroMQ. They are counted and written as
// structured log lines, with a rate limit per kind.
//
// There is one EventLog for each thread that reports events. The caller chooses the text of a line
// (those about connections look like Mosquitto's). With `format = "json"`, kind and fields are
// added to the message. Values that clients choose must already be escaped (log_value.h).
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "actors/process/logging.h"
#include "mqtt/broker/monitoring/events.h"

namespace skald::actors {

using broker::event_name;
using broker::event_of;
using broker::EventCounts;
using broker::EventKind;
using broker::kEventKinds;

class EventLog {
 public:
  /// Maximum number of log lines per second for each kind of event. Further events are only
  /// counted.
  static constexpr std::uint32_t kLinesPerSecond = 1000;

  /// Counts an event `times` times, and logs it once if the log level and the rate limit allow.
  /// `text` returns the line, and is called only if the line is written.
  template <class Text>
  void note(EventKind kind, LineLevel level, std::uint64_t now_ms,
            std::initializer_list<LineField> fields, Text&& text, std::uint64_t times = 1) {
    counts_[static_cast<std::size_t>(kind)] += times;
    if (wants(kind, level, now_ms)) log_event(level, event_name(kind), text(), fields);
  }
  /// Like the overload above, but builds the line from the kind and the fields.
  void note(EventKind kind, LineLevel level, std::uint64_t now_ms,
            std::initializer_list<LineField> fields, std::uint64_t times = 1);

  /// Counts the event without logging it.
  void count(EventKind kind) { ++counts_[static_cast<std::size_t>(kind)]; }
  const EventCounts& counts() const { return counts_; }
  /// Logs the number of lines that the rate limit has suppressed. Call it once a second.
  void tell_left_out(std::uint64_t now_ms);

 private:
  struct Second {
    std::uint64_t number = 0;
    std::uint32_t written = 0;
    std::uint64_t left_out = 0;
    LineLevel level = LineLevel::info;
  };
  bool wants(EventKind kind, LineLevel level, std::uint64_t now_ms);
  void begin_second(EventKind kind, std::uint64_t now_ms);

  EventCounts counts_{};
  std::array<Second, kEventKinds> seconds_{};
};

}  // namespace skald::actors
