// Tests manual compactions: what DiskEnv does with a failed write, and the room that they need.
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/write_batch.h>

#include <boost/test/unit_test.hpp>
#include <cerrno>
#include <memory>
#include <optional>
#include <string>

#include "kv/store/database.h"
#include "kv/store/disk_engine.h"
#include "kv/store/disk_env.h"
#include "tests/kv/store/fault_file_system.h"

namespace skald::store::write_failure_test {
namespace {

/// Writes "abcdef" in two pieces. Returns false if the Env reports a failure.
bool write_file(DiskEnv& env, const std::string& path) {
  leveldb::WritableFile* file = nullptr;
  if (!env.env().NewWritableFile(path, &file).ok()) return false;
  const std::unique_ptr<leveldb::WritableFile> owned(file);
  return file->Append("abc").ok() && file->Flush().ok() && file->Append("def").ok() &&
         file->Sync().ok() && file->Close().ok();
}

std::string read_file(DiskEnv& env, const std::string& path, std::uint64_t offset, std::size_t n) {
  leveldb::RandomAccessFile* file = nullptr;
  BOOST_REQUIRE(env.env().NewRandomAccessFile(path, &file).ok());
  const std::unique_ptr<leveldb::RandomAccessFile> owned(file);
  std::string scratch(n, '-');
  leveldb::Slice got;
  BOOST_REQUIRE(file->Read(offset, n, &got, scratch.data()).ok());
  return got.ToString();
}

BOOST_AUTO_TEST_CASE(tables_that_leveldb_holds_need_few_descriptors) {
  FaultFileSystem files(1);
  BOOST_REQUIRE(files.make_directory("/db") == 0);
  OpenFiles open_files(files, OpenFiles::kLeast);
  DiskEnv env(files, open_files, {});
  std::vector<std::unique_ptr<leveldb::RandomAccessFile>> held;
  for (int i = 0; i < 200; ++i) {
    const std::string path = "/db/" + std::to_string(i);
    leveldb::RandomAccessFile* file = nullptr;
    BOOST_REQUIRE(write_file(env, path) && env.env().NewRandomAccessFile(path, &file).ok());
    held.emplace_back(file);
  }
  for (const auto& file : held) {
    char scratch[6];
    leveldb::Slice got;
    BOOST_TEST((file->Read(0, sizeof scratch, &got, scratch).ok() && got == "abcdef"));
    BOOST_TEST(files.open_files() <= OpenFiles::kLeast);
  }
  held.clear();
  BOOST_TEST(files.open_files() == 0U);
}

BOOST_AUTO_TEST_CASE(a_failure_during_a_compaction_is_hidden_and_nothing_more_reaches_the_disk) {
  for (std::uint64_t call = 0;; ++call) {
    FaultFileSystem files(call);
    BOOST_REQUIRE(files.make_directory("/db") == 0);
    OpenFiles open_files(files, OpenFiles::kLeast);
    DiskEnv env(files, open_files, {});
    BOOST_REQUIRE(write_file(env, "/db/old"));
    std::optional<DiskEnv::Compaction> compaction(env);
    files.fail_at(files.calls() + 1 + call, ENOSPC);
    BOOST_REQUIRE(write_file(env, "/db/first"));
    if (env.status().ok()) {
      BOOST_TEST(call >= 5U);  // create, two writes, and the syncs of directory and file
      break;
    }
    BOOST_TEST(write_file(env, "/db/second"));
    BOOST_TEST(!env.env().RemoveFile("/db/old").ok());
    BOOST_TEST((files.exists("/db/old") && !files.exists("/db/second")));
    for (const char* path : {"/db/first", "/db/second"}) {
      BOOST_TEST(read_file(env, path, 0, 9) == "abcdef");
      BOOST_TEST(read_file(env, path, 1, 1) + read_file(env, path, 2, 2) == "bcd");
      BOOST_TEST(read_file(env, path, 4, 9) + read_file(env, path, 7, 1) == "ef");
    }
    compaction.reset();
    BOOST_TEST(!write_file(env, "/db/third"));
  }
}

BOOST_AUTO_TEST_CASE(a_compaction_reports_a_failure_at_any_call_and_loses_nothing) {
  const std::string value(1000, 'v');
  for (std::uint64_t call = 1;; ++call) {
    FaultFileSystem files(call);
    auto opened = open_disk_engine(files, {.path = "/data", .hold_background = true});
    BOOST_REQUIRE(opened.ok());
    Engine& engine = **opened;
    for (int key = 0; key < 200; ++key) BOOST_REQUIRE(engine.apply({{std::to_string(key), value}}));
    BOOST_REQUIRE(engine.flush() && engine.apply({{"7", std::nullopt}}) && engine.flush());
    const std::uint64_t failing = files.calls() + call;
    files.fail_at(failing, ENOSPC);
    const bool is_done = engine.compact("0", "a").ok();
    if (files.calls() < failing) {
      BOOST_TEST((is_done && call > 8));
      break;
    }
    BOOST_TEST(engine.status().ok() == is_done);  // only a file that is not removed does no harm
    BOOST_REQUIRE(engine.reopen());
    for (int key = 0; key < 200; ++key) {
      const auto got = engine.get(std::to_string(key));
      BOOST_REQUIRE(got.ok() && (key == 7 ? !*got : *got == value));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_compaction_needs_little_room_and_one_that_fails_returns_it) {
  constexpr int kKeys = 400;
  const std::string value(100'000, 'x');
  const auto key = [](int n) { return "k\xf0" + std::to_string(1000 + n); };
  FaultFileSystem files(1);
  Database database(files, {.path = "/db",
                            .discard_logs = true,
                            .write_buffer_bytes = 1 << 20,
                            .block_bytes = 4096,
                            .file_bytes_max = 1 << 20});
  BOOST_REQUIRE(database.open().ok());
  for (int n = 0; n < kKeys; ++n) {
    leveldb::WriteBatch batch;
    batch.Put(key(n), value);
    BOOST_REQUIRE(database.write(batch, false).ok());
  }
  BOOST_REQUIRE(database.flush().ok());
  files.space(kKeys * value.size() + (12 << 20));
  BOOST_REQUIRE(database.compact("a", "z").ok());
  files.space(kKeys * value.size() + (2 << 20));
  BOOST_REQUIRE(!database.compact("a", "z").ok());
  BOOST_REQUIRE(database.open().ok());
  std::string found;
  for (int n = 0; n < kKeys; ++n) BOOST_TEST(database.db().Get({}, key(n), &found).ok());
}

BOOST_AUTO_TEST_CASE(a_compaction_frees_the_cached_blocks_of_deleted_records) {
  constexpr int kKeys = 30;
  const std::string value(100'000, 'x');
  FaultFileSystem files(1);
  Database database(files, {.path = "/db",
                            .write_buffer_bytes = 1 << 20,
                            .block_bytes = 4096,
                            .cache_bytes = 16 << 20,
                            .file_bytes_max = 1 << 20});
  BOOST_REQUIRE(database.open().ok());
  leveldb::WriteBatch puts, deletes;
  for (int n = 0; n < kKeys; ++n) {
    puts.Put("k" + std::to_string(n), value);
    deletes.Delete("k" + std::to_string(n));
  }
  BOOST_REQUIRE(database.write(puts, false).ok() && database.flush().ok());
  std::string found;
  for (int n = 0; n < kKeys; ++n) database.db().Get({}, "k" + std::to_string(n), &found);
  BOOST_TEST(database.memory_bytes() > kKeys * value.size());
  BOOST_REQUIRE(database.write(deletes, false).ok() && database.compact("a", "z").ok());
  BOOST_TEST(database.memory_bytes() < value.size());
}

}  // namespace
}  // namespace skald::store::write_failure_test
