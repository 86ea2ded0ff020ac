// Tests blob files through the disk engine: when they come and go, and that moving values is safe.
#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <cerrno>
#include <map>
#include <thread>

#include "kv/store/crc32c.h"
#include "kv/store/data_directory.h"
#include "kv/store/disk_engine.h"
#include "tests/kv/store/fault_file_system.h"

namespace skald::store::blobs_test {
namespace {

using Map = std::map<std::string, std::string>;
constexpr std::size_t kValueBytes = 2000;

struct World {
  explicit World(std::uint64_t seed = 1, bool holds = true) : files(seed) {
    options.hold_background = holds;
    open();
  }
  void open() {
    auto opened = open_disk_engine(files, options);
    BOOST_REQUIRE_MESSAGE(opened.ok(), (opened.ok() ? "" : opened.error().message));
    engine = std::move(*opened);
  }
  void crash() {
    files.crash_now();
    engine.reset();
    files.restart();
    open();
  }
  Status put(std::uint64_t number) {
    const std::string key = "key" + std::to_string(number);
    std::string& value = model[key] = std::string(kValueBytes, 'v');
    for (char& byte : value) byte = static_cast<char>(random.below(256));
    return engine->apply({{key, value}});
  }
  Status erase(std::uint64_t number) {
    const std::string key = "key" + std::to_string(number);
    model.erase(key);
    return engine->apply({{key, std::nullopt}});
  }
  /// Leaves every fourth value, so that all files are sparse.
  void thin_out(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) BOOST_REQUIRE(put(i).ok());
    for (std::uint64_t i = 0; i < count; ++i) BOOST_REQUIRE(i % 4 == 0 || erase(i).ok());
    BOOST_REQUIRE(engine->flush().ok());
  }
  Map all(const EngineSnapshot* snapshot = nullptr) const {
    Map found;
    const auto at = std::move(*engine->cursor(snapshot));
    for (at->seek({}); at->valid(); at->next()) found.emplace(at->key(), at->value());
    BOOST_TEST(at->status().ok());
    return found;
  }
  std::size_t blob_bytes() const {
    std::size_t bytes = 0;
    for (const std::string& path : files.paths())
      bytes += path.ends_with(".blob") ? files.content(path).size() : 0;
    return bytes;
  }

  FaultFileSystem files;
  DiskEngineOptions options{.path = "/data", .write_buffer_bytes = 64 << 10, .blob_file_bytes = 1};
  std::unique_ptr<Engine> engine;
  Random random{1};
  Map model;
};

BOOST_AUTO_TEST_SUITE(blobs)

BOOST_AUTO_TEST_CASE(many_blob_files_need_few_descriptors) {
  World world;
  for (std::uint64_t i = 0; i < 200; ++i) {
    BOOST_REQUIRE(world.put(i).ok());
    BOOST_REQUIRE(world.engine->flush().ok());
  }
  const auto is_blob = [](const std::string& path) { return path.ends_with(".blob"); };
  BOOST_TEST(std::ranges::count_if(world.files.paths(), is_blob) == 200);
  BOOST_TEST((world.all() == world.model));
  BOOST_TEST(world.files.open_files() <= OpenFiles::kLeast + 4);  // its manifest, and a compaction
}

BOOST_AUTO_TEST_CASE(flushes_alone_keep_the_files_level) {
  for (const bool in_order : {true, false}) {
    World world;
    for (std::uint64_t i = 1; i <= 3000; ++i) {
      BOOST_REQUIRE(world.put(in_order ? i % 300 : world.random.below(300)).ok());
      if (i % 20 != 0) continue;
      BOOST_REQUIRE(world.engine->collect_blobs().ok() && world.engine->flush().ok());
      BOOST_REQUIRE_LT(world.blob_bytes(), (in_order ? 320 : 500) * kValueBytes);
    }
    BOOST_TEST(world.engine->approximate_bytes("a", "z") > 290 * kValueBytes);
    BOOST_TEST(world.engine->freed_bytes() > 2500 * kValueBytes);
    BOOST_TEST((world.all() == world.model));
  }
}

BOOST_AUTO_TEST_CASE(indexed_reads_follow_writes_moves_and_starts) {
  World world;
  world.options.indexes_blobs = true;
  world.crash();
  std::vector<std::string> keys;
  for (int i = 0; i < 60; ++i) keys.push_back("key" + std::to_string(i));
  const std::vector<std::string_view> views(keys.begin(), keys.end());
  for (int step = 1; step <= 1000; ++step) {
    const std::uint64_t number = world.random.below(keys.size());
    if (world.random.one_in(4)) {
      const std::string& key = keys[number];
      const std::size_t size = world.random.one_in(2) ? 10 : kValueBytes;  // small, or compressed
      const std::string& value = world.model[key] = std::to_string(step) + std::string(size, 'v');
      BOOST_REQUIRE(world.engine->apply({{key, value}}).ok());
    } else {
      BOOST_REQUIRE((world.random.one_in(3) ? world.erase(number) : world.put(number)).ok());
    }
    if (step % 100 == 0) {
      world.engine->limit_garbage(0);
      BOOST_REQUIRE(world.engine->compact("a", "z").ok() && world.engine->flush().ok());
    }
    if (step % 300 == 0) world.crash();
    Map found;
    world.engine->get_each(
        views, [&](std::size_t i, std::string_view value) { found.emplace(keys[i], value); });
    BOOST_REQUIRE(found == world.model);
  }
}

BOOST_AUTO_TEST_CASE(little_garbage_stays_unless_the_disk_needs_its_room) {
  World world;
  for (std::uint64_t i = 0; i < 100; ++i) BOOST_REQUIRE(world.put(i).ok());
  for (std::uint64_t i = 0; i < 100; i += 10) BOOST_REQUIRE(world.erase(i).ok());
  BOOST_TEST((world.engine->compact("a", "z").ok() && world.blob_bytes() > 99 * kValueBytes));
  world.engine->limit_garbage(0);
  BOOST_TEST((world.engine->compact("a", "z").ok() && world.blob_bytes() < 91 * kValueBytes));
}

BOOST_AUTO_TEST_CASE(after_a_rewrite_no_file_has_a_deleted_value) {
  World world(1, false);
  std::vector<std::string> gone;
  for (std::uint64_t i = 0; i < 8000; ++i) {
    const std::string key = "key" + std::to_string(world.random.below(6000));
    if (world.model.contains(key) && i % 40 < 2) gone.push_back(world.model[key].substr(0, 24));
    std::string& value = world.model[key] = std::string(i % 9 == 0 ? kValueBytes : 900, 'v');
    for (char& byte : value) byte = static_cast<char>(world.random.below(256));
    BOOST_REQUIRE(world.engine->apply({{key, value}}).ok());
  }
  // Under a snapshot, a value and its deletion sink together to the deepest level.
  auto snapshot = world.engine->snapshot();
  for (std::uint64_t i = 0; i < 6000; i += 100) {
    if (const auto one = world.model.find("key" + std::to_string(i)); one != world.model.end())
      gone.push_back(one->second.substr(0, 24));
    BOOST_REQUIRE(world.erase(i).ok());
  }
  BOOST_REQUIRE(world.engine->compact("a", "z").ok());
  snapshot.reset();
  const auto left = [&] {
    std::string all;
    for (const std::string& path : world.files.paths()) all += world.files.content(path);
    return std::ranges::count_if(gone, [&](const auto& one) { return all.find(one) < all.size(); });
  };
  BOOST_TEST(left() > 30);
  for (bool is_first = true; *world.engine->rewrite(is_first);) is_first = false;
  BOOST_TEST(left() == 0);
  BOOST_TEST((world.all() == world.model));
}

BOOST_AUTO_TEST_CASE(a_snapshot_keeps_its_own_files_and_no_later_ones) {
  World world;
  for (std::uint64_t i = 0; i < 40; ++i) BOOST_REQUIRE(world.put(i).ok());
  auto snapshot = world.engine->snapshot();
  const Map then = world.model;
  const std::size_t bytes = world.blob_bytes();
  for (std::uint64_t i = 0; i < 400; ++i) BOOST_REQUIRE(world.put(i % 40).ok());
  for (std::uint64_t i = 0; i < 40; ++i) BOOST_REQUIRE(world.erase(i).ok());
  BOOST_REQUIRE(world.engine->compact("a", "z").ok());
  BOOST_TEST(world.blob_bytes() == bytes);
  BOOST_TEST((world.all(snapshot.get()) == then));
  snapshot.reset();
  BOOST_REQUIRE(world.engine->flush().ok());
  BOOST_TEST(world.blob_bytes() == 0U);
}

BOOST_AUTO_TEST_CASE(values_move_through_a_crash_or_a_full_disk_at_every_call) {
  for (const bool crashes : {true, false}) {
    for (std::uint64_t call = 1;; ++call) {
      World world(call);
      world.thin_out(24);
      BOOST_REQUIRE_GT(world.blob_bytes(), 20 * kValueBytes);
      const std::uint64_t at = world.files.calls() + call;
      crashes ? world.files.crash_at(at) : world.files.fail_at(at, ENOSPC);
      static_cast<void>(world.engine->compact("a", "z"));
      if (world.files.calls() < at) break;
      if (crashes) world.crash();
      BOOST_REQUIRE(world.engine->reopen().ok());
      BOOST_REQUIRE(world.engine->compact("a", "z").ok());
      BOOST_TEST((world.all() == world.model), "call " << call);
      BOOST_TEST(world.blob_bytes() < 8 * kValueBytes, "call " << call);
    }
  }
}

BOOST_AUTO_TEST_CASE(a_move_never_undoes_a_write_of_another_thread) {
  World world(1, false);
  {
    const std::jthread compactor([&](const std::stop_token& stop) {
      while (!stop.stop_requested() && world.engine->compact("a", "z").ok()) {
      }
    });
    for (int i = 0; i < 3000; ++i) {
      const std::uint64_t number = world.random.below(50);
      const std::string key = "key" + std::to_string(number);
      const auto found = world.engine->get(key);
      BOOST_REQUIRE(found.ok() && found->value_or("") == world.model[key]);
      BOOST_REQUIRE((world.random.one_in(3) ? world.erase(number) : world.put(number)).ok());
    }
    BOOST_REQUIRE(world.engine->flush().ok());
    world.files.crash_now();
  }
  world.crash();
  BOOST_TEST((world.all() == world.model));
}

BOOST_AUTO_TEST_CASE(damage_that_a_read_meets_is_remembered) {
  World world;
  BOOST_REQUIRE(world.put(1).ok() && world.engine->flush().ok());
  world.files.set_content("/data/1.blob",
                          world.files.content("/data/1.blob").replace(99, 3, "rot"));
  BOOST_TEST(!world.engine->get("key1").ok());
  BOOST_TEST((world.engine->status().ok() && !world.engine->soundness().ok()));
}

BOOST_AUTO_TEST_CASE(the_format_changes_with_the_first_blob) {
  FaultFileSystem files(1);
  const auto directory = std::move(*DataDirectory::open(files, "/data", NodeId{1}));
  const auto store = std::move(*directory->open_store("inbox", {}));
  for (const bool is_large : {false, true}) {
    DataBatch batch;
    batch.put(store->allocate_space(), "key", std::string(is_large ? 1 << 20 : 1, 'v'));
    BOOST_REQUIRE(store->write(batch).ok() && store->flush().ok());
    BOOST_TEST(files.exists("/data/stores/inbox/1.blob") == is_large);
    BOOST_TEST(files.content("/data/FORMAT").starts_with("skald-data-directory 2") == is_large);
  }
}

BOOST_AUTO_TEST_CASE(long_and_short_inputs_have_the_same_checksum) {
  Random random(1);
  std::string text;
  for (std::uint32_t crc = 0; text.size() < 1200;) {
    text += static_cast<char>(random.below(256));
    crc = crc32c({&text.back(), 1}, crc);
    BOOST_REQUIRE_EQUAL(crc32c(text), crc);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::store::blobs_test
