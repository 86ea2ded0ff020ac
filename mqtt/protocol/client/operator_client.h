// Runs an OperatorTask over an MQTT connection to the local node. Use it on one loop only.
#pragma once

#include <functional>
#include <string>

#include "mqtt/protocol/client/operator_task.h"
#include "mqtt/protocol/client/stream.h"

namespace skald::client {

class OperatorClient {
 public:
  using Done = std::function<void(const Result<std::string>&)>;

  /// `done` is an optional callback for the task's result. It is called at most once, and never
  /// from this constructor. It must not destroy the client.
  OperatorClient(Streams& streams, const std::string& tenant, OperatorTask::Request request,
                 Done done);

  /// Call about once a second. Returns false when the client has ended and should be destroyed.
  bool tick();
  OperatorTask& task() { return task_; }

 private:
  void settle();

  Streams& streams_;
  OperatorTask task_;
  Done done_;
  std::unique_ptr<Stream> stream_;
  std::string in_;
};

}  // namespace skald::client
