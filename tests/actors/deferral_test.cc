// Tests which messages wake a loop that gathers requests.
#include <boost/test/unit_test.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <chrono>
#include <future>
#include <string>
#include <thread>

#include "actors/loop/pinned.h"
#include "actors/process/clock.h"

namespace skald::actors::deferral_test {
namespace {

constexpr auto kLong = std::chrono::seconds(30);
constexpr std::uint64_t kHourUs = 3'600'000'000;

/// Collects letters, and tells them all at each capital one.
class Collector final : public Pinned {
 public:
  Collector(caf::actor_config& config, std::promise<std::string>* told)
      : Pinned(config), told_(told) {}

 private:
  Handlers make_handlers() override {
    return {[this](char letter) {
      letters_ += letter;
      if (letter < 'a') told_->set_value(letters_);
    }};
  }

  std::promise<std::string>* told_;
  std::string letters_;
};

struct World {
  World() {
    loop.add_alarm();
    loop.start();
  }
  ~World() {
    caf::scoped_actor self(system);
    self->send_exit(collector, caf::exit_reason::user_shutdown);
    self->wait_for(collector);
    loop.stop();
  }

  void request(char letter, std::size_t bytes) {
    const Loop::Deferral deferral(collector, bytes);
    send_to(collector, letter);
  }
  std::string letters() {
    std::future<std::string> future = told.get_future();
    return future.wait_for(kLong) == std::future_status::ready ? future.get() : "none";
  }

  caf::actor_system_config config;
  caf::actor_system system{config};
  Loop loop{system, 0};
  std::promise<std::string> told;
  // Only its first message schedules it.
  caf::actor collector = spawn_pinned<Collector, caf::lazy_init>(loop, &told);
};

BOOST_AUTO_TEST_SUITE(deferral)

BOOST_FIXTURE_TEST_CASE(requests_are_handled_when_the_gathering_ends, World) {
  const std::uint64_t begin_us = Clock::monotonic_us();
  loop.gather_for(20'000, 100);
  request('A', 10);
  BOOST_TEST(letters() == "A");
  BOOST_TEST(Clock::monotonic_us() - begin_us >= 20'000U);
}

BOOST_FIXTURE_TEST_CASE(another_message_does_not_wait_behind_them, World) {
  loop.gather_for(kHourUs, 100);
  request('a', 10);
  send_to(collector, 'B');
  BOOST_TEST(letters() == "aB");
}

BOOST_FIXTURE_TEST_CASE(nor_does_one_that_comes_while_they_are_being_enqueued, World) {
  loop.gather_for(kHourUs, 100);
  // The steps of Pinned::enqueue(), with another sender between them.
  auto& mailbox = *caf::actor_cast<Collector*>(collector);
  Loop::Arrivals arrivals;
  const auto enqueue = [&](char letter, auto meanwhile) {
    const Loop::Arrival arrival(loop, arrivals);
    mailbox.WithStats::enqueue(
        caf::make_mailbox_element(nullptr, caf::make_message_id(), {}, Envelope(letter)), &loop);
    meanwhile();
  };
  {
    const Loop::Deferral deferral(collector, 10);
    enqueue('a', [&] { std::thread([&] { enqueue('B', [] {}); }).join(); });
  }
  BOOST_TEST(letters() == "aB");
}

BOOST_FIXTURE_TEST_CASE(nor_does_a_full_batch, World) {
  loop.gather_for(kHourUs, 100);
  request('a', 60);
  request('B', 60);
  BOOST_TEST(letters() == "aB");
}

BOOST_FIXTURE_TEST_CASE(the_result_of_a_sync_wakes_a_loop_that_does_not_gather_them, World) {
  {
    const Loop::Deferral deferral(collector);
    send_to(collector, 'A');
  }
  BOOST_TEST(letters() == "A");
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::deferral_test
