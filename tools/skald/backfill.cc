#include "tools/skald/backfill.h"

#include <algorithm>
#include <cstdio>

#include "config/keys.h"
#include "mqtt/state/stream/start.h"
#include "tools/skald/complaints.h"
#include "tools/skald/interrupts.h"
#include "tools/skald/progress_bar.h"
#include "tools/skald/set_up.h"

namespace skald::tools {

namespace {

std::string how_to_continue(const admin::Backfilled& so_far) {
  return "To continue, repeat the command with --after " + so_far.next;
}

/// The bar measures the times of the messages, because their number is not known in advance.
class BackfillProgress {
 public:
  explicit BackfillProgress(std::uint64_t now_ms) : shown_ms_(now_ms), saved_ms_(now_ms) {}
  ~BackfillProgress() { bar_.end(); }

  void show(const admin::Backfilled& so_far, std::uint64_t now_ms) {
    if (now_ms < shown_ms_ + kShowMs) return;
    shown_ms_ = now_ms;
    if (now_ms >= saved_ms_ + kSaveMs && !so_far.dry_run && so_far.next != saved_) {
      saved_ms_ = now_ms;
      saved_ = so_far.next;
      bar_.end();
      complain(how_to_continue(so_far));
    }
    std::string words = std::to_string(so_far.messages) + " messages";
    if (!so_far.waits_for.empty()) {
      words += "; waits for " + so_far.waits_for;
    } else if (so_far.messages > 0) {
      words += ", up to " + stream::text_of_time(so_far.last_ms);
    }
    const std::uint64_t end_ms = std::max(so_far.until_ms, so_far.last_ms + 1);
    bar_.show(end_ms - so_far.last_ms, end_ms - so_far.first_ms, words);
  }

 private:
  static constexpr std::uint64_t kShowMs = 1000;
  /// So often it tells how to continue, because a process that is killed cannot.
  static constexpr std::uint64_t kSaveMs = 10'000;

  ProgressBar bar_;
  std::uint64_t shown_ms_;
  std::uint64_t saved_ms_;
  std::string saved_;
};

/// `began_ms` is the start of the request that `all` answers.
Status add_other_pages(admin::BackfillSink command, admin::Backfilled& all, std::uint64_t began_ms,
                       Invocation& call) {
  const Interrupts interrupts;
  BackfillProgress progress(began_ms);
  while (all.more) {
    const std::uint64_t now_ms = call.timer.now_ms();
    progress.show(all, now_ms);
    if (now_ms < began_ms + all.pause_ms) call.timer.sleep(began_ms + all.pause_ms - now_ms);
    if (interrupts.has_come()) return Error{"cancelled"};
    began_ms = call.timer.now_ms();
    command.after = all.next;
    auto page = admin::expect<admin::Backfilled>(ask_with_consent(command, call));
    SKALD_RETURN_IF_ERROR(page);
    all.add(std::move(*page));
  }
  return {};
}

}  // namespace

int run_backfill(const admin::BackfillSink& command, Invocation call) {
  const std::uint64_t began_ms = call.timer.now_ms();
  auto first = admin::expect<admin::Backfilled>(ask_with_consent(command, call));
  if (!first) return call.fail(first.error().message);
  admin::Backfilled all = std::move(*first);
  const Status done = add_other_pages(command, all, began_ms, call);
  call.print_answer(command, all);
  if (done) return 0;
  return call.fail(done.error().message + (all.dry_run ? "" : "\n" + how_to_continue(all)));
}

}  // namespace skald::tools
