// Tests that LevelDB's MANIFEST stays short, and that LevelDB reads it after any crash or failure.
#include <boost/test/unit_test.hpp>
#include <cerrno>

#include "kv/store/disk_engine.h"
#include "kv/store/record_log.h"
#include "tests/kv/store/fault_file_system.h"

namespace skald::store::manifest_test {
namespace {

const DiskEngineOptions kEngine{.path = "/data", .hold_background = true};

/// Long keys make the MANIFEST grow fast, and their sizes vary its place in a block.
std::string key_of(std::size_t number) { return std::string(20'000 + 7 * number, 'k'); }

/// Flushes one key at a time until that fails, and then checks all of them after a crash.
void flush_and_crash(FaultFileSystem& files, std::size_t keys, const std::function<void()>& each) {
  std::size_t flushed = 0;
  if (const auto engine = open_disk_engine(files, kEngine)) {
    for (; flushed < keys; ++flushed, each()) {
      if (!(*engine)->apply({{key_of(0), "v"}, {key_of(flushed), "v"}}) || !(*engine)->flush())
        break;
    }
  }
  files.crash_now();
  files.restart();
  const auto engine = open_disk_engine(files, kEngine);
  BOOST_REQUIRE_MESSAGE(engine.ok(), (engine.ok() ? "" : engine.error().message));
  for (std::size_t i = 0; i < flushed; ++i) BOOST_REQUIRE(*(*engine)->get(key_of(i)) == "v");
}

std::size_t manifest_bytes(const FaultFileSystem& files) {
  return files.content("/data/MANIFEST-000002").size();
}

BOOST_AUTO_TEST_CASE(the_manifest_stays_short) {
  FaultFileSystem files(1);
  std::size_t flushes = 0;
  flush_and_crash(files, 200, [&] {
    ++flushes;
    BOOST_REQUIRE_LT(manifest_bytes(files), 1U << 20);  // its history has 11 MB
  });
  BOOST_TEST(flushes == 200U);
}

BOOST_AUTO_TEST_CASE(a_crash_or_failure_at_any_call_loses_no_table) {
  constexpr std::size_t kKeys = 16;
  FaultFileSystem healthy(1);
  std::size_t calls = 0, bytes = 0, shrunk = 0;
  flush_and_crash(healthy, kKeys, [&] {
    calls = healthy.calls();
    shrunk += std::exchange(bytes, manifest_bytes(healthy)) > manifest_bytes(healthy);
  });
  BOOST_TEST(shrunk > 0U);
  for (std::size_t call = 1; call < calls; ++call) {
    for (const bool crashes : {true, false}) {
      FaultFileSystem files(call);
      crashes ? files.crash_at(call) : files.fail_at(call, ENOSPC);
      flush_and_crash(files, kKeys, [] {});
    }
  }
}

BOOST_AUTO_TEST_CASE(padding_reaches_its_place_near_the_ends_of_a_block) {
  constexpr std::size_t kBlockBytes = 32768;
  for (std::size_t first = kBlockBytes - 30; first < kBlockBytes + 10; ++first) {
    for (std::size_t other = kBlockBytes - 20; other < kBlockBytes + 30; ++other) {
      std::string log;
      append_record(log, std::string(first, 'a'));
      const auto padding = padding_to(log.size(), other);
      BOOST_REQUIRE(padding.has_value() == (other <= kBlockBytes || other > kBlockBytes + 7));
      if (!padding) continue;
      append_record(log, std::string(*padding, 'b'));
      BOOST_REQUIRE(log.size() % kBlockBytes == other % kBlockBytes);
      BOOST_REQUIRE(
          (records_of(log) == std::vector{std::string(first, 'a'), std::string(*padding, 'b')}));
    }
  }
}

}  // namespace
}  // namespace skald::store::manifest_test
