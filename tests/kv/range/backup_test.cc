// Tests the backup file format, and the copies of ranges from which a backup is made.
#include <boost/test/unit_test.hpp>

#include "kv/range/backup_file.h"
#include "kv/range/range_copies.h"
#include "kv/store/memory_engine.h"

namespace skald::range::backup_test {
namespace {

BackupRange sample_range() {
  return {.number = 1, .store = "inbox", .boundary = {"b", "m"}, .stamp_us = 99, .level = 3};
}

std::vector<BackupBlock> sample_blocks() {
  std::string records;
  put_record(records, {"c", std::string(1000, 'x')});
  put_record(records, {"d", ""});
  return {sample_range(),
          BackupRange{.number = 2, .store = "retain", .boundary = {}, .stamp_us = 98, .level = 1},
          BackupRecords{1, records}, BackupRecords{2, {}}};
}

/// Encodes the blocks. Returns one string per block, followed by the end marker.
std::vector<std::string> pieces_of(const std::vector<BackupBlock>& blocks) {
  BackupWriter writer;
  std::vector<std::string> pieces;
  for (const BackupBlock& block : blocks) pieces.push_back(writer.add(block));
  pieces.push_back(writer.end());
  return pieces;
}

std::string join(const std::vector<std::string>& pieces) {
  std::string all;
  for (const std::string& piece : pieces) all += piece;
  return all;
}

Result<std::vector<BackupBlock>> read_all(const std::string& file) {
  std::size_t at = 0;
  BackupReader reader([&](std::size_t bytes) -> Result<std::string> {
    std::string piece = file.substr(at, bytes);
    at += piece.size();
    return piece;
  });
  std::vector<BackupBlock> blocks;
  for (;;) {
    auto block = reader.next();
    if (!block) return block.error();
    if (!*block) return blocks;
    blocks.push_back(std::move(**block));
  }
}

store::KeyValue item(int number) {
  return {"key" + std::to_string(1000 + number), std::string(100, 'v')};
}

BOOST_AUTO_TEST_SUITE(backup)

BOOST_AUTO_TEST_CASE(a_file_has_what_was_written) {
  const auto blocks = read_all(join(pieces_of(sample_blocks())));
  BOOST_REQUIRE(blocks.ok());
  BOOST_CHECK(*blocks == sample_blocks());
  const auto records = read_records(std::get<BackupRecords>((*blocks)[2]).records);
  BOOST_REQUIRE(records.ok());
  BOOST_REQUIRE_EQUAL(records->size(), 2);
  BOOST_TEST((*records)[1].key == "d");
  BOOST_TEST(!read_records("\x05"
                           "ab")
                  .ok());
}

BOOST_AUTO_TEST_CASE(a_file_that_was_cut_or_damaged_is_refused) {
  const std::string file = join(pieces_of(sample_blocks()));
  for (std::size_t size = 0; size < file.size(); ++size) {
    BOOST_TEST(!read_all(file.substr(0, size)).ok());
  }
  BOOST_TEST(!read_all(file + "x").ok());
  for (std::size_t at = 0; at < file.size(); ++at) {
    std::string damaged = file;
    damaged[at] = static_cast<char>(damaged[at] ^ 0x10);
    BOOST_TEST(!read_all(damaged).ok());
  }
}

BOOST_AUTO_TEST_CASE(blocks_have_their_place) {
  const std::vector<std::string> whole = pieces_of(sample_blocks());
  for (std::size_t at = 1; at + 1 < whole.size(); ++at) {
    std::vector<std::string> missing = whole;
    missing.erase(missing.begin() + static_cast<std::ptrdiff_t>(at));
    BOOST_TEST(!read_all(join(missing)).ok());
    std::vector<std::string> doubled = whole;
    doubled.insert(doubled.begin() + static_cast<std::ptrdiff_t>(at), whole[at]);
    BOOST_TEST(!read_all(join(doubled)).ok());
  }
}

BOOST_AUTO_TEST_CASE(files_of_others_are_told_apart) {
  BOOST_TEST(read_all("skald-backup 2\n...").error().message.contains("later release"));
  BOOST_TEST(read_all("PK\x03\x04").error().message.contains("not a Skald backup"));
}

BOOST_AUTO_TEST_CASE(ranges_cover_all_keys_or_not) {
  BOOST_TEST(cover_all_keys({{}}));
  BOOST_TEST(cover_all_keys({{"m", {}}, {"", "c"}, {"c", "m"}}));
  BOOST_TEST(!cover_all_keys({}));
  BOOST_TEST(!cover_all_keys({{"", "c"}, {"m", {}}}));             // a gap
  BOOST_TEST(!cover_all_keys({{"", "m"}, {"c", {}}}));             // an overlap
  BOOST_TEST(!cover_all_keys({{"", "m"}, {"", "m"}, {"m", {}}}));  // a duplicate
  BOOST_TEST(!cover_all_keys({{"", "m"}}));
  BOOST_TEST(!cover_all_keys({{"a", {}}}));
}

BOOST_AUTO_TEST_CASE(a_copy_shows_one_moment_in_pages) {
  auto data = store::DataStore::open(std::make_unique<store::MemoryEngine>());
  BOOST_REQUIRE(data.ok());
  const store::Space space = (*data)->allocate_space();
  store::DataBatch batch;
  batch.replicas.push_back(
      {RangeId{7}, ReplicaId{1}, (*data)->allocate_space(), {{{}, space}}, "config"});
  batch.applied.emplace_back(RangeId{7}, store::Applied{1, 1});
  for (int i = 0; i < 50; ++i) batch.put(space, item(i).key, item(i).value);
  BOOST_REQUIRE((*data)->write(batch).ok());

  RangeCopies copies(**data);
  const RangeCopies::Key key{4711, RangeId{7}};
  BOOST_TEST(copies.find(key) == nullptr);
  BOOST_TEST(!copies.open({4711, RangeId{8}}, {}, 0).ok());
  BOOST_REQUIRE(copies.open(key, sample_range(), 0).ok());
  BOOST_CHECK(*copies.find(key) == sample_range());

  store::DataBatch later;
  for (int i = 0; i < 60; ++i) later.put(space, item(i).key, "changed");
  BOOST_REQUIRE((*data)->write(later).ok());
  int seen = 0;
  std::string from;
  do {
    const auto page = copies.read(key, from, 1000, RangeCopies::kIdleUs);
    BOOST_REQUIRE(page.ok());
    BOOST_TEST(page->records.size() < 2000U);
    const auto records = read_records(page->records);
    BOOST_REQUIRE(records.ok());
    for (const Record& record : *records) {
      BOOST_TEST(record.key == item(seen).key);
      BOOST_TEST(record.value == item(seen++).value);
    }
    from = page->next;
  } while (!from.empty());
  BOOST_TEST(seen == 50);

  copies.close_idle(2 * RangeCopies::kIdleUs);
  BOOST_TEST(copies.size() == 1U);
  copies.close_idle(2 * RangeCopies::kIdleUs + 1);
  BOOST_TEST(copies.size() == 0U);
  BOOST_TEST(!copies.read(key, {}, 1000, 0).ok());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::range::backup_test
