// Answers operators' questions about the journal, on the first loop.
#pragma once

#include <functional>

#include "mqtt/broker/streams/journal_calls.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/journal.h"

namespace skald::admin {

void read_journal(broker::JournalCalls& journal, const ReadJournal& question,
                  std::function<void(Answer)> done);
void read_timeline(broker::JournalCalls& journal, const ShowTimeline& question, const Node& node,
                   std::function<void(Answer)> done);

}  // namespace skald::admin
