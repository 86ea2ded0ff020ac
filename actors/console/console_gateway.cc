#include "actors/console/console_gateway.h"

#include <sys/resource.h>
#include <unistd.h>

#include <caf/actor_system.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <chrono>
#include <exception>
#include <map>
#include <memory>
#include <utility>

#include "actors/console/console_certificate.h"
#include "actors/console/console_listener.h"
#include "actors/console/console_system.h"
#include "actors/net/admin_socket.h"
#include "actors/process/log.h"
#include "mqtt/operations/admin/operations/admin_codec.h"
#include "mqtt/operations/admin/operations/debugging.h"

namespace skald::actors {

namespace {

constexpr int kNiceness = 10;

/// A thread-safe handle for sending answers to the gateway. After close() it drops them, so senders
/// need not know whether the gateway still exists.
struct Way {
  std::mutex mutex;
  caf::actor gateway;

  void send(std::string answer, std::uint64_t number) {
    const std::lock_guard lock(mutex);
    if (gateway) caf::anon_send(gateway, std::move(answer), number);
  }
  void close() {
    const std::lock_guard lock(mutex);
    gateway = nullptr;
  }
};

/// The only actor that a console can reach.
class Gateway final : public caf::event_based_actor {
 public:
  Gateway(caf::actor_config& config, ConsoleGateway::Asked asked, std::shared_ptr<Way> back,
          std::function<void()> on_end)
      : caf::event_based_actor(config),
        asked_(std::move(asked)),
        back_(std::move(back)),
        on_end_(std::move(on_end)) {}

  const char* name() const override { return "console_gateway"; }
  void on_exit() override {
    open_.clear();  // pending response promises would keep the actor alive
    on_end_();
  }

  /// A console sends a question with a number. The answer carries the same number.
  caf::behavior make_behavior() override {
    // Ignore exit messages, so that a console cannot terminate the gateway.
    set_exit_handler([](const caf::exit_msg&) {});
    set_default_handler(caf::drop);
    return {[this](std::uint64_t id, std::string& question) {
              caf::response_promise promise = make_response_promise();
              take(id, std::move(question), promise);
              return promise;
            },
            [this](std::string& answer, std::uint64_t number) {
              auto open = open_.extract(number);
              if (!open.empty())
                open.mapped().second.deliver(open.mapped().first, std::move(answer));
            }};
  }

 private:
  void take(std::uint64_t id, std::string question, caf::response_promise& promise) {
    if (open_.size() >= ConsoleGateway::kQuestionsMax ||
        question.size() > admin::Socket::kQuestionMax) {
      promise.deliver(id, admin::encode(admin::Answer(admin::Refused{"too many requests"})));
      return;
    }
    open_.emplace(++last_, std::pair(id, promise));
    asked_(std::move(question), [back = back_, number = last_](std::string answer) {
      back->send(std::move(answer), number);
    });
  }

  const ConsoleGateway::Asked asked_;
  const std::shared_ptr<Way> back_;
  const std::function<void()> on_end_;
  std::map<std::uint64_t, std::pair<std::uint64_t, caf::response_promise>> open_;
  std::uint64_t last_ = 0;
};

}  // namespace

ConsoleGateway::ConsoleGateway(const std::string& data_dir, admin::SocketCounters& counters,
                               Asked asked, Opened opened)
    : certificate_(data_dir + "/console.pem"),
      counters_(counters),
      asked_(std::move(asked)),
      opened_(std::move(opened)),
      thread_([this] { run(); }) {}

ConsoleGateway::~ConsoleGateway() {
  close();
  thread_.join();
}

void ConsoleGateway::close() {
  const std::lock_guard lock(mutex_);
  closing_ = true;
  changed_.notify_all();
}

void ConsoleGateway::run() {
  // On Linux this affects only the calling thread and the threads that it starts.
  setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), kNiceness);
  Status served;
  try {
    served = serve();
  } catch (const std::exception& error) {  // CAF's modules throw when they cannot start
    served = Error{error.what()};
  }
  if (!served) {
    log_warning("`skald console` cannot reach this node: {}", served.error().message);
    opened_(admin::Refused{served.error().message});
  }
  unlink(certificate_.c_str());
  ended_ = true;
}

Status ConsoleGateway::serve() {
  SKALD_RETURN_IF_ERROR(write_console_certificate(certificate_));
  caf::actor_system_config config;
  configure_console(config, certificate_);
  caf::actor_system system(config);
  const Asked asked = [this](std::string question, std::function<void(std::string)> answer) {
    ++counters_.questions;
    {
      const std::lock_guard lock(mutex_);
      ++questions_;
    }
    asked_(std::move(question), std::move(answer));
  };
  const auto back = std::make_shared<Way>();
  ConsoleListener listener(system, counters_);
  back->gateway = system.spawn<Gateway>(asked, back, [this] { close(); });
  const Result<std::uint16_t> port = listener.open(back->gateway);
  if (port) {
    log_info("console: open on 127.0.0.1:{}", *port);
    opened_(admin::ConsoleOpen{*port, certificate_});
    wait_until_idle();
    log_info("console: closed");
  }
  caf::anon_send_exit(back->gateway, caf::exit_reason::kill);
  back->close();
  return port ? Status{} : Status(port.error());
}

void ConsoleGateway::wait_until_idle() {
  std::unique_lock lock(mutex_);
  for (;;) {
    const std::uint64_t seen = questions_;
    const bool has_news =
        changed_.wait_for(lock, std::chrono::seconds(kIdleS), [this] { return closing_; });
    if (has_news || questions_ == seen) return;
  }
}

}  // namespace skald::actors
