// The inbox store's answers to operators and to the monitor about the queues of the ranges that it
// leads. Called on the store's thread; a part looks at 200 queues, and says where to go on.
#pragma once

#include <string>

#include "actors/admin/gathering.h"
#include "actors/monitor/stats.h"
#include "kv/host/store.h"

namespace skald::actors {

admin::Part part(host::Store& store, const admin::ListQueues& question, const std::string& resume);
admin::Part part(host::Store& store, const admin::PeekQueue& question, const std::string& resume);
/// The lag of sinks.
admin::Part part(host::Store& store, const admin::ListSinks& question, const std::string& resume);
/// The queues of a topic, and those of their members that loops do not list.
admin::Part part(host::Store& store, const admin::ShowRoute& question, const std::string& resume);

QueuesReport report_queues(host::Store& store);

}  // namespace skald::actors
