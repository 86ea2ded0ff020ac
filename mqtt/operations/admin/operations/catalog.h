// All operations (operation.h), by task.
#pragma once

#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/operations/admin/operations/debugging.h"
#include "mqtt/operations/admin/operations/integrations.h"
#include "mqtt/operations/admin/operations/maintenance.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/operations/queues.h"
#include "mqtt/operations/admin/operations/ranges.h"
#include "mqtt/operations/admin/operations/receipts.h"
#include "mqtt/operations/admin/operations/streams.h"
#include "mqtt/operations/admin/operations/tenants.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/operations/admin/operations/users.h"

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
