// Runs a client::OperatorTask over an MQTT connection to the local node. Use it on one loop only.
#pragma once

#include <functional>
#include <string>

#include "actors/client/client_stream.h"
#include "mqtt/client/operator_task.h"

namespace skald::actors {

class OperatorClient {
 public:
  using Done = std::function<void(const Result<std::string>&)>;

  /// `done` is an optional callback for the task's result. It is called at most once, and never
  /// from this constructor. It must not destroy the client.
  OperatorClient(event_base* base, const caf::actor& acceptor, const std::string& tenant,
                 client::OperatorTask::Request request, Done done);

  /// Call about once a second. Returns false when the client has ended and should be destroyed.
  bool tick();
  client::OperatorTask& task() { return task_; }

 private:
  void settle();

  client::OperatorTask task_;
  Done done_;
  ClientStream stream_;
  std::string in_;
};

}  // namespace skald::actors
