// The operations that the admin actor carries out itself. Most make some calls, one after the
// other.
#pragma once

#include <string>

#include "mqtt/operations/admin/context.h"

namespace skald::admin {

/// True if `name` is well-formed, or is empty, which means the default tenant.
bool may_be_tenant(const std::string& name);

/// For Handler::admin.
Async<Answer> run_own(Context& context);
/// For Handler::records. It makes the command's plan, too.
Async<Answer> use_records(Context& context);

}  // namespace skald::admin
