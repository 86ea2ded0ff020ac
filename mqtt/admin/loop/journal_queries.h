// Answers operators' questions about the journal, on the first loop.
#pragma once

#include <functional>

#include "mqtt/admin/operations/journal.h"
#include "mqtt/broker/streams/journal_calls.h"

namespace skald::actors {

void read_journal(broker::JournalCalls& journal, const admin::ReadJournal& question,
                  std::function<void(admin::Answer)> done);
void read_timeline(broker::JournalCalls& journal, const admin::ShowTimeline& question,
                   std::function<void(admin::Answer)> done);

}  // namespace skald::actors
