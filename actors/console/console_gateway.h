// The gateway through which `skald console` sends questions to this node. It uses CAF's network
// layer, the middleman.
//
// The middleman has no access control: a connected peer may send any message to any actor of the
// system. So consoles connect to a separate actor system with a single actor, the gateway, which
// takes an encoded admin::Question and returns an encoded admin::Answer. Only the node's OS user
// can connect: both sides need a certificate and key that are in a file of mode 0600 in the data
// directory. The file is regenerated whenever the gateway opens.
//
// The port and its threads exist only on demand. admin::OpenConsole opens the gateway, which checks
// every kIdleS seconds and closes if no question has arrived since the last check. Its threads run
// at a lower priority.
//
// The gateway allows at most ConsoleListener::kConnectionsMax connections and kQuestionsMax open
// questions, each of up to admin::Socket::kQuestionMax bytes. Pending output is bounded too,
// because a console gets only answers to its questions, one page at a time.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "actors/net/admin_socket.h"
#include "config/base/result.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::actors {

class ConsoleGateway {
 public:
  static constexpr int kIdleS = 300;
  static constexpr std::size_t kQuestionsMax = 16;

  /// Called on another thread, with a question and a function for its answer.
  using Asked = std::function<void(std::string question, std::function<void(std::string)> answer)>;
  /// Called once, on another thread, with ConsoleOpen on success or Refused on failure.
  using Opened = std::function<void(admin::Answer)>;

  /// `counters` must outlive this object.
  ConsoleGateway(const std::string& data_dir, admin::SocketCounters& counters, Asked asked,
                 Opened opened);
  /// Closes the gateway, and waits until its threads have ended.
  ~ConsoleGateway();
  ConsoleGateway(const ConsoleGateway&) = delete;
  ConsoleGateway& operator=(const ConsoleGateway&) = delete;

  /// True if the gateway has been idle for a while or failed to open. The owner should then destroy
  /// it.
  bool ended() const { return ended_; }

 private:
  void run();
  Status serve();
  void wait_until_idle();
  void close();

  const std::string certificate_;  // path of the file with the certificate and its key
  admin::SocketCounters& counters_;
  const Asked asked_;
  const Opened opened_;
  std::mutex mutex_;
  std::condition_variable changed_;
  bool closing_ = false;         // guarded by mutex_
  std::uint64_t questions_ = 0;  // number of questions received; guarded by mutex_
  std::atomic<bool> ended_{false};
  std::thread thread_;
};

}  // namespace skald::actors
