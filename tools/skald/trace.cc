#include "tools/skald/trace.h"

#include <cstdio>
#include <utility>
#include <vector>

#include "config/keys.h"
#include "mqtt/operations/admin/operations/json.h"
#include "mqtt/operations/admin/operations/trace_view.h"
#include "mqtt/operations/admin/operations/views.h"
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
      std::fprintf(stderr, "The trace buffer overflowed: %llu lines or more are missing here.\n",
                   static_cast<unsigned long long>(trace.left_out));
    }
    for (const NodeId node : trace.scope.silent) {
      if (silent_ == trace.scope.silent) break;  // already reported
      std::fprintf(stderr, "Node %s has not answered, so its part is missing here.\n",
                   admin::name_of(status_, node).c_str());
    }
    silent_ = trace.scope.silent;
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
    const Result<admin::Trace> trace = admin::expect<admin::Trace>(call.ask(question));
    if (!trace) return call.fail(trace.error().message);
    if (trace->busy) return call.fail("there are too many other traces; try again in some seconds");
    if (is_first) {
      std::fprintf(stderr, "Tracing for %llu s. Ctrl-C ends this.\n",
                   static_cast<unsigned long long>(seconds));
    }
    printer.print(*trace);
    question.after = trace->next;
    if (call.timer.now_ms() >= end) break;
    if (!trace->more) call.timer.sleep(kAskAgainMs);
  }
  return 0;
}

}  // namespace skald::tools
