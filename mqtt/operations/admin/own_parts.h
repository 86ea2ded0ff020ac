// The Dispatcher's own part of the answers to operators (Handler::own), taken from tables and
// snapshots.
//
// Runs on the control loop. A call works for a few milliseconds at most.
#pragma once

#include "mqtt/operations/admin/calls.h"
#include "mqtt/operations/admin/host.h"
#include "mqtt/operations/admin/node.h"

namespace skald::admin {

Answer own_part(const Question& question, Reach reach, const Node& node, Host& host);

}  // namespace skald::admin
