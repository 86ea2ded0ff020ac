// Sends the blocks of publishes to very many queues a few at a time. The commands of other tenants
// would otherwise wait behind all those copies, on their way through the log.
//
// Owned by QueueAppends, which charges the blocks to their tenant's transit memory. Each tenant has
// one line, which keeps its order. Equal blocks share their bytes while they wait.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "mqtt/broker/queues/queue_calls.h"

namespace skald::broker {

class AppendLines {
 public:
  /// The unanswered bytes of one tenant.
  static constexpr std::size_t kWindowBytes = 2 << 20;

  explicit AppendLines(QueueCalls& calls) : calls_(calls) {}

  /// Like QueueCalls::call().
  void call(const std::string& tenant, std::string id, queue::Append append,
            QueueCalls::Answered answered);

 private:
  struct Waiting {
    std::string id;
    queue::Append append;  // without its block
    std::shared_ptr<std::string> block;
    QueueCalls::Answered answered;
  };
  struct Line {
    std::deque<Waiting> waiting;
    std::size_t unanswered_bytes = 0;
  };
  using Lines = std::map<std::string, Line>;  // by tenant

  void go_on(Lines::iterator at);

  QueueCalls& calls_;
  Lines lines_;
};

}  // namespace skald::broker
