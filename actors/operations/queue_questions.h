// Pure helper functions for operators' questions about queues.
#pragma once

#include "actors/operations/questions.h"
#include "config/options.h"

namespace skald::admin {

/// Converts the command's parameters into queue options. Requires: prepare() has accepted
/// `declare`.
config::QueueOptions options_of(const DeclareQueue& declare);
/// Formats a table of message rates per second, for the queues that are in both answers.
std::string rates_text(const Queues& before, const Queues& now, double seconds,
                       const ClusterStatus& status);

}  // namespace skald::admin
