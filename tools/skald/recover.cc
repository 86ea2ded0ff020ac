#include "tools/skald/recover.h"

#include <algorithm>

#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/recovery.h"
#include "mqtt/operations/admin/operations/views.h"
#include "tools/skald/set_up.h"

namespace skald::tools {

namespace {

/// Waits up to 5 s until the node knows the new voters. Before that, it would refuse a `remove`.
void await_voters(const std::vector<admin::RecoverRange>& recovered, const Invocation& call) {
  for (int i = 0; i < 50; ++i, call.timer.sleep(100)) {
    auto status = fetch(call.ask, admin::ShowStatus{});
    if (!status) return;
    for (admin::RangeInfo& range : status->ranges) range.leader = {};  // only the voters count
    const auto is_recovered = [&recovered](const admin::RangeInfo& range) {
      return std::ranges::any_of(recovered, [&range](const admin::RecoverRange& one) {
        return one.store == range.store && one.range == range.id;
      });
    };
    if (std::ranges::none_of(admin::ranges_without_quorum(*status), is_recovered)) return;
  }
}

}  // namespace

int recover_ranges(const Invocation& call) {
  const admin::ClusterStatus& status = call.status;
  if (admin::is_losing_quorum(status)) {
    return call.fail("nodes have only just gone, and may come back; try again in 3 s");
  }
  admin::ClusterStatus lost = status;
  lost.ranges = admin::ranges_without_quorum(status);
  if (lost.ranges.empty()) {
    std::string text = "every range that this node knows can elect a leader";
    for (const std::string& wait : status.waits) text += "\n" + wait;
    return call.fail(text);
  }
  const auto copies = fetch(call.ask, admin::ListCopies{});
  if (!copies) return call.fail(copies.error().message);
  if (const std::vector<NodeId>& silent = copies->scope.silent; !silent.empty()) {
    return call.fail(
        "the node " + admin::name_of(status, silent.front()) +
        " does not answer, and may have newer data than this one. Try again, or stop it");
  }
  const auto chosen = admin::copies_to_go_on(lost.ranges, copies->copies);
  if (chosen.empty())
    return call.fail("these ranges are already recovered, or no copy of them is left");
  const Status sure = confirm(
      call.consent,
      admin::ranges_text(lost) + "\n" + admin::nodes_text(status) +
          "\nMost voters of these ranges are gone. Each range can continue from its most complete "
          "copy\n"
          "on the nodes that are still connected.\n"
          "What is lost: every acknowledged change that had not reached these nodes.\n"
          "That may bring back deleted users and tokens, and undo bans: check them afterwards.\n"
          "Only do this if the lost nodes cannot be started again. If some nodes run but are\n"
          "unreachable, connect or stop them first. Otherwise the cluster splits in two.\n"
          "Afterwards add new nodes and `remove` the lost ones: until then a range may have only "
          "one copy.\n"
          "A range without a surviving copy cannot be recovered; `status` reports it.\n");
  if (!sure) return call.fail(sure.error().message);
  int code = 0;
  for (const admin::RecoverRange& one : chosen) code |= call.show(one);
  if (code == 0 && !call.consent.dry_run) await_voters(chosen, call);
  return code;
}

}  // namespace skald::tools
