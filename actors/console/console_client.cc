#include "actors/console/console_client.h"

#include <caf/actor_system.hpp>
#include <caf/openssl/remote_actor.hpp>
#include <caf/scoped_actor.hpp>
#include <chrono>
#include <exception>
#include <future>
#include <optional>
#include <thread>
#include <utility>

#include "actors/console/console_system.h"
#include "mqtt/operations/admin/operations/admin_codec.h"

namespace skald::actors {

namespace {

constexpr std::chrono::seconds kConnectTimeout{5};
constexpr std::chrono::seconds kAnswerTimeout{30};

/// The console's actor system. Destroying it blocks while a connection attempt hangs. The
/// connecting thread therefore shares ownership, so that the caller can give up without blocking.
struct System {
  explicit System(const std::string& certificate) { configure_console(config, certificate); }

  caf::actor_system_config config;
  std::optional<caf::actor_system> system;
};

class Client final : public ConsoleClient {
 public:
  Client(std::shared_ptr<System> system, caf::actor gateway)
      : system_(std::move(system)), self_(*system_->system), gateway_(std::move(gateway)) {
    self_->monitor(gateway_);
  }

  Result<admin::Answer> ask(admin::Question question) override {
    if (lost_) return Error{"the node has closed the console, or has ended"};
    // Use send(), because a request() to a dead process would wait for its whole timeout.
    self_->send(gateway_, ++last_, admin::encode(question));
    std::optional<std::string> answer;
    const auto until = std::chrono::steady_clock::now() + kAnswerTimeout;
    while (!answer && !lost_ && std::chrono::steady_clock::now() < until) {
      self_->receive(
          [&](std::uint64_t id, std::string& bytes) {
            if (id == last_) answer = std::move(bytes);  // ignore late answers
          },
          [&](const caf::down_msg&) { lost_ = true; }, caf::after(kAnswerTimeout) >> [] {});
    }
    if (answer) return admin::decode_answer(*answer, question);
    return Error{lost_ ? "the node has closed the console, or has ended"
                       : "the node does not answer"};
  }
  bool lost() const override { return lost_; }

 private:
  std::shared_ptr<System> system_;
  caf::scoped_actor self_;
  caf::actor gateway_;
  std::uint64_t last_ = 0;
  bool lost_ = false;
};

}  // namespace

/// Enforces its own timeout, because CAF has none for connecting.
Result<std::unique_ptr<ConsoleClient>> ConsoleClient::connect(const admin::ConsoleOpen& to) {
  auto promise = std::make_shared<std::promise<Result<caf::actor>>>();
  std::future<Result<caf::actor>> gateway = promise->get_future();
  auto system = std::make_shared<System>(to.certificate);
  try {
    system->system.emplace(system->config);
  } catch (const std::exception& error) {
    return Error{error.what()};
  }
  std::thread([system, promise, port = static_cast<std::uint16_t>(to.port)] {
    auto found = caf::openssl::remote_actor(*system->system, "127.0.0.1", port);
    promise->set_value(
        found ? Result<caf::actor>(*found)
              : Error{"the node refuses the console: " + system->system->render(found.error())});
  }).detach();
  if (gateway.wait_for(kConnectTimeout) != std::future_status::ready) {
    return Error{"the node does not answer on the port of the console"};
  }
  Result<caf::actor> reached = gateway.get();
  SKALD_RETURN_IF_ERROR(reached);
  return std::unique_ptr<ConsoleClient>(
      std::make_unique<Client>(std::move(system), std::move(*reached)));
}

}  // namespace skald::actors
