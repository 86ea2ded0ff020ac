#include "actors/admin/set_up_thread.h"

#include <thread>

#include "actors/loop/envelope.h"
#include "actors/messages/admin.h"
#include "mqtt/operations/admin/set_up_commands.h"

namespace skald::actors {

void SetUpThread::submit(admin::Question command, std::function<void(admin::Answer)> done) {
  constexpr std::uint64_t kWaitUs = 10'000'000;  // later, its requester might miss the answer
  if (waiting_ == kWaitingMax)
    return done(admin::Refused{"too many commands about the set-up wait; try again"});
  ++waiting_;
  if (!thread_) thread_.emplace().start();
  thread_->submit([this, command = std::move(command), done = std::move(done),
                   until_us = Clock::monotonic_us() + kWaitUs] {
    admin::Answer answer =
        admin::Refused{"other commands about the set-up took too long; try again"};
    if (Clock::monotonic_us() < until_us)
      answer = admin::run_set_up(command, NodeView(node_), *this);
    --waiting_;
    done(std::move(answer));
  });
}

Status SetUpThread::commit(records::Changes changes) {
  const Result<std::string> error = ask_.await([&](auto answer) {
    send_to(node_.stores[static_cast<std::size_t>(StoreKind::dist)],
            RecordsWanted{std::move(changes), {}, {}, [answer](const Status& done) {
                            answer(done ? "" : done.error().message);
                          }});
  });
  return !error ? error.error() : error->empty() ? Status() : Error{*error};
}

bool SetUpThread::pause(std::uint64_t ms) {
  if (ask_.is_stopping()) return false;
  std::this_thread::sleep_for(std::chrono::milliseconds(ms));
  return true;
}

}  // namespace skald::actors
