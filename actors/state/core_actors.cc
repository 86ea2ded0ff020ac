#include "actors/state/core_actors.h"

#include <algorithm>
#include <caf/local_actor.hpp>
#include <caf/others.hpp>
#include <thread>

#include "actors/messages/lifecycle.h"
#include "actors/process/clock.h"
#include "actors/process/log.h"

namespace skald::actors {

namespace {

/// The timeout for each shutdown step. If it expires, the node exits without an orderly stop.
constexpr std::chrono::seconds kStopGrace{10};
constexpr std::chrono::seconds kReplyGrace{10};

}  // namespace

bool CoreActors::take_mail(std::chrono::milliseconds timeout, const Handlers& handlers) {
  const auto until = std::chrono::steady_clock::now() + timeout;
  while (!main_->has_next_message()) {
    if (std::chrono::steady_clock::now() >= until) return false;
    std::this_thread::sleep_for(std::min(timeout, std::chrono::milliseconds(20)));
  }
  const auto handle = [&](const Envelope& envelope) {
    Envelope no_reply;
    if (!handlers.handle(envelope, no_reply)) otherwise_.handle(envelope, no_reply);
  };
  const auto ignore = [](caf::message_view&) -> caf::result<caf::message> {
    return caf::delegated<caf::message>{};  // send no reply
  };
  main_->receive(
      handle, [this](const caf::down_msg& down) { on_down(down.source); }, caf::others >> ignore,
      caf::after(std::chrono::milliseconds(0)) >> [] {});
  return true;
}

void CoreActors::take_mail_while(const std::size_t& left, const Handlers& handlers) {
  while (left > 0 && take_mail(kReplyGrace, handlers)) {
  }
}

void CoreActors::watch(const caf::actor& actor) {
  main_->monitor(actor);
  auto* local = static_cast<caf::local_actor*>(caf::actor_cast<caf::abstract_actor*>(actor));
  watched_.emplace_back(actor.address(), local == nullptr ? "?" : local->name());
}

void CoreActors::on_down(const caf::actor_addr& gone) {
  std::erase_if(watched_, [&](const auto& one) {
    if (one.first == gone && ended_.empty()) ended_ = one.second;
    return one.first == gone;
  });
}

bool CoreActors::stop(const std::vector<caf::actor>& actors,
                      const std::function<void()>& meanwhile) {
  for (const caf::actor& actor : actors) send(actor, Stop{});
  std::size_t left = actors.size();
  const auto deadline = std::chrono::steady_clock::now() + kStopGrace * Clock::time_scale();
  while (left > 0 && std::chrono::steady_clock::now() < deadline) {
    take_mail(std::chrono::milliseconds(100), [&](const Stopped&) { --left; });
    meanwhile();
  }
  return left == 0;
}

bool CoreActors::end(const std::vector<caf::actor>& actors) {
  const auto is_ending = [&actors](const auto& one) {
    return std::ranges::count(actors, one.first, &caf::actor::address) > 0;
  };
  std::string unexpected = ended_;
  for (const caf::actor& actor : actors) main_->send_exit(actor, caf::exit_reason::user_shutdown);
  const auto deadline = std::chrono::steady_clock::now() + kStopGrace * Clock::time_scale();
  while (std::ranges::any_of(watched_, is_ending) && std::chrono::steady_clock::now() < deadline) {
    take_mail(std::chrono::milliseconds(100));
  }
  ended_ = std::move(unexpected);
  for (const auto& one : watched_) {
    if (is_ending(one)) log_error("still alive: {}", one.second);
  }
  return std::ranges::none_of(watched_, is_ending);
}

}  // namespace skald::actors
