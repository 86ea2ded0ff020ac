// Passes the messages of `publish` and `publish-batch` to a loop's broker, and words the answers.
#pragma once

#include <functional>

#include "mqtt/broker/broker.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::admin {

/// Returns false unless the command is one of those two. `done` may be called before this returns.
bool publish_messages(broker::Broker& broker, const Question& command, const Node& node,
                      const std::function<void(Answer)>& done);

}  // namespace skald::admin
