// Shows an operator what a sink would make of a message, for `skald ctl sink test`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"

namespace skald::sink {

/// Changes `options` for a preview by texts of the form KEY=VALUE, one for each item of a list.
/// Fails for an unknown key, or a value that the key does not allow.
Status set_keys(config::SinkOptions& options, const std::vector<std::string>& texts);

/// Returns printable lines: one for each row, and remarks. The message has QoS 1, and arrives at
/// `now_ms` since 1970. Fails if it would miss the filter, or become a dead letter.
Result<std::string> preview(const config::SinkOptions& options, std::string_view topic,
                            std::string_view payload, std::uint64_t now_ms);

}  // namespace skald::sink
