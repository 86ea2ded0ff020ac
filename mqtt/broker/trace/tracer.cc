#include "mqtt/broker/trace/tracer.h"

#include <algorithm>
#include <utility>

#include "mqtt/protocol/topic/topic.h"

namespace skald::trace {

namespace {

/// True if the event matches the traced filter. A subscription event carries a filter instead of a
/// topic, so each of the two filters is tried as a topic against the other. This misses some
/// overlaps, such as `a/+` and `+/b`.
bool fits(const std::string& filter, const Event& event) {
  if (filter.empty() || event.any_topic) return true;
  std::string_view topic = event.message.topic;
  if (topic.empty()) return false;
  if (!event.is_filter) return topic::matches(filter, topic);
  const topic::Filter subscribed = topic::parse_filter(topic);
  return subscribed.ok() &&
         (topic::matches(filter, subscribed.filter) || topic::matches(subscribed.filter, filter));
}

bool wants(const Subject& subject, const Event& event) {
  return subject.tenant == event.tenant &&
         (subject.client.empty() || subject.client == event.client) && fits(subject.filter, event);
}

Record line_of(const Event& event, mqtt::TimeMs now_ms) {
  return {.at_ms = now_ms,
          .what = event.what,
          .packet = event.packet,
          .packet_id = event.packet_id,
          .qos = event.message.qos,
          .bytes = event.message.bytes,
          .client = std::string(event.client),
          .topic = std::string(event.message.topic),
          .reason = std::string(event.reason),
          .remote_text = std::string(event.remote_text)};
}

}  // namespace

void Tracer::tell(const Event& event) {
  for (Trace& trace : traces_) {
    if (!wants(trace.subject, event)) continue;
    Record& line = trace.lines.emplace_back(line_of(event, now_ms_));
    line.number = trace.next++;
    trace.bytes += line.size_bytes();
    while (trace.lines.size() > kLinesMax || trace.bytes > kBytesMax) {
      trace.bytes -= trace.lines.front().size_bytes();
      trace.lines.pop_front();
    }
  }
}

/// Finds or starts the subject's trace. Returns null if there are too many traces. A new trace
/// starts at a higher line number than any earlier trace, so that a returning reader does not skip
/// its lines.
Tracer::Trace* Tracer::find(const Subject& subject, std::uint64_t after) {
  const auto found = std::ranges::find(traces_, subject, &Trace::subject);
  if (found != traces_.end()) return &*found;
  const std::size_t of_tenant = std::ranges::count_if(
      traces_, [&subject](const Trace& one) { return one.subject.tenant == subject.tenant; });
  if (of_tenant == kTracesMax || traces_.size() == kAllTracesMax) return nullptr;
  const std::uint64_t first = std::max<std::uint64_t>(now_ms_ * 1000, after) + 1;
  Trace& fresh = traces_.emplace_back();
  fresh.subject = subject;
  fresh.first = fresh.next = first;
  return &fresh;
}

Tracer::Answer Tracer::read(const Subject& subject, std::uint64_t after) {
  Trace* const trace = find(subject, after);
  if (trace == nullptr) return {.lines = {}, .last = after, .refused = true};
  trace->read_ms = now_ms_;
  Answer answer{.lines = {}, .last = std::max(after, trace->first - 1)};
  // Detect a reader whose previous trace has timed out. We cannot know how many lines it has
  // missed, so report 1.
  const bool paused = after != 0 && after < trace->first - 1;
  if (paused) answer.left_out = 1;
  const std::uint64_t oldest = trace->next - trace->lines.size();
  if (after != 0 && answer.last + 1 < oldest) answer.left_out += oldest - answer.last - 1;
  answer.last = std::max(answer.last, oldest - 1);
  std::size_t bytes = 0;
  for (std::size_t at = answer.last + 1 - oldest; at < trace->lines.size(); ++at) {
    const Record& line = trace->lines[at];
    bytes += line.size_bytes();
    const bool full = answer.lines.size() == kLinesAtOnce || bytes > kBytesAtOnce;
    if (full && !answer.lines.empty()) {
      answer.more = true;
      break;
    }
    answer.lines.push_back(line);
    answer.last = line.number;
  }
  return answer;
}

void Tracer::forget(std::string_view tenant, absl::FunctionRef<bool(const Record&)> is_erased) {
  for (Trace& trace : traces_) {
    if (trace.subject.tenant != tenant || std::ranges::none_of(trace.lines, is_erased)) continue;
    trace.lines.clear();
    trace.bytes = 0;
  }
}

void Tracer::tick() {
  std::erase_if(traces_, [this](const Trace& trace) { return trace.read_ms + kKeepMs < now_ms_; });
}

}  // namespace skald::trace
