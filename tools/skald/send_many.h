// `skald ctl send` to many clients, `receipts` and `cancel --all`. They return the exit code.
#pragma once

#include <string>

#include "mqtt/operations/admin/operations/receipts.h"
#include "tools/skald/operator.h"

namespace skald::tools {

/// `list` names a file with one client id in each line; empty: the command has a prefix.
int send_to_many(admin::SendToMany command, const std::string& list, const Invocation& call);
int cancel_for_all(admin::CancelForAll command, const Invocation& call);
int show_receipts(const admin::ListReceipts& question, const Invocation& call);

}  // namespace skald::tools
