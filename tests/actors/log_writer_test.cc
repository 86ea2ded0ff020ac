// Tests how the disk thread handles a failed Raft log, using the in-memory log.
#include "actors/store/log_writer.h"

#include <boost/test/unit_test.hpp>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <caf/scoped_actor.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "actors/messages/store.h"
#include "kv/store/memory_log_store.h"
#include "tests/actors/receive.h"

namespace skald::actors::log_writer_test {
namespace {

store::WriteSet one_entry() {
  store::ReplicaWrite write;
  write.who = {1, RangeId{1}, ReplicaId{1}};
  write.entries.push_back({1, 1, 1, "command"});
  store::WriteSet set;
  set.replicas.push_back(std::move(write));
  return set;
}

BOOST_AUTO_TEST_SUITE(log_writer)

/// A read must reopen a failed Raft log, just as a write does. A store whose data has also failed
/// reads the log before it writes again, so it would otherwise wait for ever.
BOOST_AUTO_TEST_CASE(a_log_that_failed_in_a_quiet_moment_is_reopened_to_be_read) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  caf::scoped_actor self{system};
  auto log = std::make_unique<store::MemoryLogStore>();
  BOOST_REQUIRE(log->append(one_entry()).ok());
  log->fail_next(Error{"the disk is full"}, false);
  BOOST_REQUIRE(!log->append(one_entry()).ok());
  log->refuse_reopen(Error{"it still is"});
  store::MemoryLogStore& disk = *log;

  LogStats stats;
  LogWriter writer(std::move(log), stats);
  writer.start();
  const auto read = [&writer, &self] {
    writer.read(1, {}, caf::actor_cast<caf::actor>(self->ctrl()));
    std::size_t logs = 0;
    receive(self, [&logs](const LogRead& found) {
      if (found.found->ok()) logs = (*found.found)->logs.size();
    });
    return logs;
  };
  BOOST_CHECK_EQUAL(read(), 0U);
  disk.refuse_reopen(std::nullopt);
  BOOST_CHECK_EQUAL(read(), 1U);
}

BOOST_AUTO_TEST_CASE(a_large_write_waits_until_compactions_have_caught_up) {
  caf::actor_system_config config;
  caf::actor_system system{config};
  caf::scoped_actor self{system};
  LogStats stats;
  std::atomic<int> looks = 0;
  LogWriter writer(std::make_unique<store::MemoryLogStore>(), stats, [&] {
    const bool is_behind = writer.log().counters().entries == 0 && ++looks < 10;
    return host::DiskRoom{.free = 100 << 20, .backlog = is_behind ? 50U << 20 : 0};
  });
  writer.start();
  store::WriteSet set = one_entry();
  set.replicas[0].entries[0] = {1, 1, 1, std::string(1 << 20, 'x')};
  writer.submit(std::move(set), 1, caf::actor_cast<caf::actor>(self->ctrl()));
  receive(self, [](const LogSynced&) {});
  BOOST_CHECK_EQUAL(looks, 10);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::actors::log_writer_test
