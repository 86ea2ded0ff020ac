#include "tools/skald/trace.h"

#include <fmt/format.h>

#include <cstdio>
#include <utility>
#include <vector>

#include "config/keys.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/trace_view.h"
#include "mqtt/operations/admin/operations/views.h"
#include "tools/skald/complaints.h"
#include "tools/skald/interrupts.h"

namespace skald::tools {

namespace {

constexpr std::uint64_t kAskAgainMs = 200;

/// Prints trace lines to standard output, and remarks about them to standard error.
class TracePrinter {
 public:
  TracePrinter(bool json, const admin::ClusterStatus& status) : json_(json), status_(status) {}

  void print(const admin::Trace& trace) {
    if (trace.left_out > 0) {
      complain(fmt::format("The trace buffer overflowed: {} lines or more are missing here.",
                           trace.left_out));
    }
    if (std::exchange(silent_, trace.scope.silent) != trace.scope.silent)
      std::fputs(admin::below(trace.scope, status_, false).c_str(), stderr);
    if (json_) {
      for (const admin::TraceLine& line : trace.lines) std::puts(admin::json_line_of(line).c_str());
    } else {
      std::fputs(view_.add(trace.lines, status_).c_str(), stdout);
    }
    std::fflush(stdout);
  }

 private:
  const bool json_;
  const admin::ClusterStatus& status_;
  admin::TraceView view_;
  std::vector<NodeId> silent_;
};

}  // namespace

int run_trace(admin::ReadTrace question, std::uint64_t seconds, const Invocation& call) {
  const auto end = call.timer.now_ms() + 1000 * seconds;
  const Interrupts interrupts;
  TracePrinter printer(call.json, call.status);
  for (bool is_first = true; !interrupts.has_come(); is_first = false) {
    const Result<admin::Trace> trace = fetch(call.ask, question);
    if (!trace) return call.fail(trace.error().message);
    if (trace->busy) return call.fail("there are too many other traces; try again in some seconds");
    if (is_first) complain(fmt::format("Tracing for {} s. Ctrl-C ends this.", seconds));
    printer.print(*trace);
    question.after = trace->next;
    if (call.timer.now_ms() >= end) break;
    if (!trace->more) call.timer.sleep(kAskAgainMs);
  }
  return 0;
}

}  // namespace skald::tools
