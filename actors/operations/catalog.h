// All operations (operation.h), by task.
#pragma once

#include "actors/operations/clients.h"
#include "actors/operations/debugging.h"
#include "actors/operations/integrations.h"
#include "actors/operations/maintenance.h"
#include "actors/operations/overview.h"
#include "actors/operations/queues.h"
#include "actors/operations/ranges.h"
#include "actors/operations/receipts.h"
#include "actors/operations/streams.h"
#include "actors/operations/tenants.h"
#include "actors/operations/topics.h"
#include "actors/operations/users.h"

namespace skald::admin {

/// Calls `visit(task)` for each Task, the daily ones first.
void each_task(auto visit) {
  visit(kOverviewTask);
  visit(kClientsTask);
  visit(kReceiptsTask);
  visit(kTopicsTask);
  visit(kQueuesTask);
  visit(kStreamsTask);
  visit(kUsersTask);
  visit(kTenantsTask);
  visit(kIntegrationsTask);
  visit(kSetUpTask);
  visit(kMaintenanceTask);
  visit(kRangesTask);
  visit(kDebuggingTask);
}

/// Calls `handle(operation)` with the operation that the Question holds.
void with_operation(auto& question, auto handle) {
  each_task([&]<class... Operations>(Task<Operations...>) {
    ((question.template is<Operations>() ? void(handle(*question.template get_if<Operations>()))
                                         : void()),
     ...);
  });
}

}  // namespace skald::admin
