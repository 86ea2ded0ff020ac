// The work on questions about queues that their descriptors do not do. Pure.
#pragma once

#include "actors/admin/questions.h"
#include "config/options.h"

namespace skald::admin {

/// Requires: prepare() has accepted it.
config::QueueOptions options_of(const DeclareQueue& declare);
/// A table of messages a second, for the queues that are in both answers.
std::string rates_text(const Queues& before, const Queues& now, double seconds,
                       const Picture& picture);

}  // namespace skald::admin
