// Derives queries from an operator's `sql_login` that tell more about the row that it finds.
//
// Pure. It does not parse SQL, so a result may be invalid, or mean something else. It must never
// decide alone that a client is admitted. A result is unset if the edit has no place.
#pragma once

#include "config/database.h"

namespace skald::auth {

inline constexpr const char* kNameColumn = "skald_name";

/// Also selects, last and as kNameColumn, the column that is compared with the placeholder `name`.
config::Query with_name_column(config::Query query, config::Query::Placeholder name);

/// Negates the condition that has `${password}`, and so finds the row if that has another password.
config::Query with_other_password(config::Query query);

}  // namespace skald::auth
