// The result of a permission check.
#pragma once

#include <cstdint>

namespace skald::auth {

/// `unknown`: the source of the client's rights has not answered yet. The packet or message must
/// wait: it may neither take effect nor be refused.
enum class Decision : std::uint8_t { allowed, denied, unknown };

}  // namespace skald::auth
