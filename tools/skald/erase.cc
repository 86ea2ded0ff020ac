#include "tools/skald/erase.h"

#include <cstdio>

#include "config/base/units.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "tools/skald/set_up.h"

namespace skald::tools {

int wait_for_rewrites(const Invocation& call) {
  std::FILE* const out = call.json ? stderr : stdout;
  std::optional<std::uint64_t> order;
  for (unsigned polls = 1;; ++polls) {
    const auto status = fetch(call.ask, admin::ShowStatus{});
    if (!status) return call.fail(status.error().message + "; the nodes go on with their files");
    if (!order) order = status->rewrites;
    std::string working, away;
    for (const admin::NodeInfo& node : status->nodes) {
      if (node.rewritten >= *order) continue;
      const std::string name = " " + admin::name_of(*status, node.id);
      if (node.connected && node.epoch && node.damage.empty()) {
        working += name;
      } else {
        away += name;
      }
    }
    if (working.empty()) {
      const std::string text =
          *order == 0 ? "The nodes now take it out of their files."
          : away.empty()
              ? "The files of all nodes are rewritten."
              : "The files are rewritten, except on nodes that are away or damaged:" + away +
                    ". They do it when they are back.";
      std::fprintf(out,
                   "%s\nEarlier backups, subscribers, and the targets of sinks and bridges keep "
                   "their copies.\n",
                   config::escaped(text).c_str());
      return 0;
    }
    if (polls % 25 == 0)
      std::fprintf(
          stderr,
          "still rewriting files, after any running backup:%s; that goes on if you stop waiting\n",
          config::escaped(working).c_str());
    call.timer.sleep(200);
  }
}

int erase_data(const admin::EraseData& command, bool waits, const Invocation& call) {
  const auto done = erase_after_asking(command, call);
  if (!done) return call.fail(done.error().message);
  call.print_answer(command, *done);
  std::FILE* const out = call.json ? stderr : stdout;
  int code = 0;
  if (done->rewrite_skipped) {
    std::fputs(
        "The files are not rewritten, and may have the bytes of messages that were delivered or "
        "deleted earlier. The operator's `erase` removes those, too.\n",
        out);
  } else if (done->rewrite_in_s > 0) {
    std::fprintf(out, "The nodes begin to take it out of their files in %s.\n",
                 duration_text(done->rewrite_in_s).c_str());
  } else if (waits && !command.dry_run) {
    code = wait_for_rewrites(call);
  }
  std::fflush(stdout);
  if (!command.user.empty())
    code = call.fail(
        "most messages name no user, and were not searched; erase each id that the user has ever "
        "had "
        "with --client, and its topics with --filter");
  else if (!done->unsearched.empty())
    code =
        call.fail(command.filters.empty() ? "some data names no author, and was not searched; add "
                                            "the device's topics with --filter"
                                          : "some data was not searched, and may still be there");
  if (done->some_remain)
    code = call.fail(
        "some data has come anew or cannot go yet: the device may still log in or publish, or a "
        "connected subscriber has not acknowledged QoS 2. Stop that, and repeat the command");
  return code;
}

}  // namespace skald::tools
